package check

import (
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// committedTransactions returns the transactions with an acknowledged commit or a visible record.
func (c *checker) committedTransactions() map[string]bool {
	committed := map[string]bool{}
	for _, e := range c.all(history.Committed) {
		committed[e.Txn] = true
	}
	for _, r := range c.stored() {
		if txn := c.txnOf(r.id); txn != "" && c.stateOf(r) == visible {
			committed[txn] = true
		}
	}
	return committed
}

func (c *checker) txnOf(id string) string {
	if s := c.sent[id]; s != nil {
		return s.Txn
	}
	return ""
}

// checkTransactions requires one outcome of each transaction, and a commit only on request.
// A producer requests it after all acknowledgements, so checkDurability finds a missing record.
func (c *checker) checkTransactions() {
	committed, requested := c.committedTransactions(), map[string]bool{}
	for _, e := range c.all(history.EndTxn, history.Read) {
		if e.Kind == history.EndTxn {
			requested[e.Txn] = true
		} else if txn := c.txnOf(e.ID); txn != "" && (!requested[txn] || !committed[txn]) {
			c.fail("isolation", "%s read %v, but %s was open or aborted", e.Client, placeOf(e), txn)
		}
	}
	rolledBack := map[string]bool{}
	for _, r := range c.stored() {
		switch txn, s := c.txnOf(r.id), c.stateOf(r); {
		case s == open:
			c.fail("atomicity", "%s is still open at %v", txn, r.place)
		case s == aborted && (txn == "" || committed[txn]):
			c.fail("atomicity", "%s was committed, but is aborted at %v", r.id, r.place)
		case s == aborted:
			rolledBack[txn] = true
		case txn != "" && !requested[txn]:
			c.fail("atomicity", "%s is committed at %v without a request", txn, r.place)
		}
	}
	c.Counts[txnsCommitted], c.Counts[txnsAborted] = len(committed), len(rolledBack)
}

// checkCopies requires that consume-transform-produce has processed each record exactly once.
func (c *checker) checkCopies() {
	records, copies := c.stored(), map[string]int{}
	for _, r := range records {
		if r.Topic == history.Copies && c.stateOf(r) == visible {
			copies[r.key]++
		}
	}
	for _, r := range records {
		if r.Topic == history.Plain && copies[r.id] != 1 {
			c.fail("exactly-once", "%v has %d committed copies", r.place, copies[r.id])
		}
	}
}
