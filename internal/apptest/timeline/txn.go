package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/words"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// txns is what the transaction log does not have, by transactional id.
type txns struct {
	uses   map[string][]*call // in order
	aborts map[string][]abort

	aborted     map[string][]*transaction // by client id; describeTransactions finds them
	failedInits []*call                   // also of producers without transactions
}

// abort is a coordinator's decision, which a failover can undo.
type abort struct {
	node   int32
	at     scheduler.Instant
	reason event.Reason
}

// transaction is one transaction of the final transaction log.
type transaction struct {
	id       string
	producer int64
	began    scheduler.Instant
	decision *batch // nil if it is still open
	isAbort  bool
	batches  []*batch // of the application's topics
}

func newTxns() txns {
	return txns{
		uses: map[string][]*call{}, aborts: map[string][]abort{}, aborted: map[string][]*transaction{},
	}
}

func (t *txns) onUse(id string, c *call) { t.uses[id] = append(t.uses[id], c) }

func (t *txns) onAborted(node int32, e *event.Event, now scheduler.Instant) {
	t.aborts[e.TransactionalID] = append(t.aborts[e.TransactionalID], abort{node, now, e.Reason})
}

func (b *builder) onTxnRequest(c *call) {
	var id string
	switch req := c.Body.(type) {
	case *kmsg.InitProducerIDRequest:
		if req.TransactionalID == nil {
			c.done = func() { b.onTxnResponse(c, "its producer") }
			return
		}
		id = *req.TransactionalID
	case *kmsg.AddPartitionsToTxnRequest:
		id = req.TransactionalID
	case *kmsg.AddOffsetsToTxnRequest:
		id = req.TransactionalID
	case *kmsg.EndTxnRequest:
		id = req.TransactionalID
	default:
		return
	}
	b.txns.onUse(id, c)
	c.done = func() { b.onTxnResponse(c, "transactional id "+id) }
}

func (b *builder) onTxnResponse(c *call, subject string) {
	switch resp := c.response.(type) {
	case *kmsg.InitProducerIDResponse:
		if resp.ErrorCode != 0 && !isRoutineError(errorName(resp.ErrorCode)) &&
			resp.ErrorCode != kerr.CoordinatorNotAvailable.Code {
			b.txns.failedInits = append(b.txns.failedInits, c)
		}
		b.onError(c, resp.ErrorCode, subject)
	case *kmsg.AddOffsetsToTxnResponse:
		b.onError(c, resp.ErrorCode, subject)
	case *kmsg.AddPartitionsToTxnResponse:
		if len(resp.Topics) > 0 && len(resp.Topics[0].Partitions) > 0 {
			b.onError(c, resp.Topics[0].Partitions[0].ErrorCode, subject)
		}
	case *kmsg.EndTxnResponse:
		b.onError(c, resp.ErrorCode, subject)
	case nil:
		if c.Key == kmsg.InitProducerID.Int16() {
			b.txns.failedInits = append(b.txns.failedInits, c)
		}
		if c.Key == kmsg.EndTxn.Int16() && !b.isCutOff(c) {
			b.add(entry{
				at: c.sent, client: c.client, kind: Error, weight: notable,
				say: text("gets no response for EndTxn of " + subject),
			})
		}
	}
}

// lastUse is the last InitProducerId, or the last other request, with a transactional id up to some
// time. It is nil if there is none.
func (t *txns) lastUse(id string, until scheduler.Instant, isInit bool) *call {
	uses := t.uses[id]
	end, _ := slices.BinarySearchFunc(uses, until+1, func(c *call, at scheduler.Instant) int {
		return cmp.Compare(c.sent, at)
	})
	for _, c := range slices.Backward(uses[:end]) {
		if (c.Key == kmsg.InitProducerID.Int16()) == isInit && !c.isFaked {
			return c
		}
	}
	return nil
}

// transactions reads the final transaction log, and finds the batches of each transaction.
func (l *logs) transactions() (all []*transaction) {
	names := slices.SortedFunc(maps.Keys(l.partitions), event.Partition.Compare)
	byProducer := map[int64][]*transaction{}
	for _, name := range names {
		if name.Topic == config.TransactionState {
			all = append(all, l.readTransactions(l.of(name))...)
		}
	}
	for _, txn := range all {
		byProducer[txn.producer] = append(byProducer[txn.producer], txn)
	}
	for _, name := range names {
		for _, t := range l.of(name).final() {
			if !t.isTransactional || t.isMarker || config.IsInternal(name.Topic) {
				continue
			}
			// A producer's next transaction begins only after all markers of this one.
			own := byProducer[t.producer]
			i, _ := slices.BinarySearchFunc(own, t.at+1,
				func(txn *transaction, at scheduler.Instant) int {
					return cmp.Compare(txn.began, at)
				})
			if i > 0 {
				own[i-1].batches = append(own[i-1].batches, t)
			}
		}
	}
	return all
}

func (l *logs) readTransactions(p *partition) (all []*transaction) {
	open := map[string]*transaction{}
	for _, t := range p.final() {
		if !l.isReplicated(t) {
			break
		}
		_ = t.raw.Each(&l.scratch, func(r record.Record) error { // the coordinator has built the batch
			var key kmsg.TxnMetadataKey
			var value kmsg.TxnMetadataValue
			if key.ReadFrom(r.Key) != nil || value.ReadFrom(r.Value) != nil {
				return nil // a tombstone
			}
			id, isAbort := key.TransactionalID, value.State == kmsg.TransactionStatePrepareAbort
			switch txn := open[id]; {
			case txn == nil && value.State == kmsg.TransactionStateOngoing:
				open[id] = &transaction{id: id, producer: value.ProducerID, began: t.at}
				all = append(all, open[id])
			case txn != nil && (isAbort || value.State == kmsg.TransactionStatePrepareCommit):
				txn.decision, txn.isAbort = t, isAbort
				delete(open, id)
			}
			return nil
		})
	}
	return all
}

func (b *builder) describeTransactions() {
	for _, txn := range b.logs.transactions() {
		if b.txns.uses[txn.id] == nil {
			continue // a simulated client's
		}
		e := entry{at: txn.began}
		if c := b.txns.lastUse(txn.id, txn.began, false); c != nil {
			e.client = c.client
		}
		for _, t := range txn.batches {
			e.client, e.records = t.client, e.records+len(t.prints)
			e.offsets = append(e.offsets, t.span())
		}
		switch {
		case txn.decision == nil && b.now().Sub(txn.began) < 5*time.Second:
			continue // the recording ends in the middle of it
		case txn.decision == nil:
			e.kind, e.weight = TxnOpen, notable
			e.say = text(fmt.Sprintf("begins a transaction (%s) that is still open at the end", txn.id))
		case txn.isAbort:
			e = b.describeAbort(txn, e)
			b.txns.aborted[e.client] = append(b.txns.aborted[e.client], txn)
		default:
			e.at, e.kind = txn.decision.at, TxnCommitted
			e.say = func(_ offsets, n int) string {
				return fmt.Sprintf("commits a transaction (%s), %s in all", txn.id,
					words.Count(n, "record"))
			}
		}
		b.add(e)
	}
}

type topicRecord struct {
	topic string
	print uint64
}

func (b *builder) describeAbort(txn *transaction, e entry) entry {
	e.at, e.kind, e.weight, e.records = txn.decision.at, TxnAborted, notable, 0
	sequel := ", written again later"
	for _, t := range txn.batches {
		for _, print := range t.prints {
			same := b.logs.copies()[topicRecord{t.partition.Topic, print}]
			isCommitted := func(p placed) bool { return p.at >= txn.began && p.isDecided() }
			switch {
			case len(same) == 0 || last(same).at < txn.began:
				e.weight = harmful
				e.records++
			case !slices.ContainsFunc(same, isCommitted):
				sequel = ", written again in a transaction that is still open at the end"
			case last(same).at < t.at:
				sequel = ", and the log has equal records from an earlier write"
			}
		}
	}
	cause, isHarmful := b.abortCause(txn), e.weight == harmful
	e.say = func(o offsets, missing int) string {
		switch {
		case len(txn.batches) == 0:
			return cause
		case isHarmful:
			return fmt.Sprintf("%s; it wrote %s, of which %s never written again", cause, o,
				were(missing))
		}
		return fmt.Sprintf("%s; it wrote %s%s", cause, o, sequel)
	}
	return e
}

func (b *builder) abortCause(txn *transaction) string {
	var reason event.Reason
	for _, a := range b.txns.aborts[txn.id] {
		if a.node == txn.decision.node && txn.began <= a.at && a.at <= txn.decision.at {
			reason = a.reason
		}
	}
	switch reason {
	case event.ReasonRequested:
		return fmt.Sprintf("aborts its transaction (%s)", txn.id)
	case event.ReasonTransactionTimeout:
		return fmt.Sprintf("its transaction (%s) is aborted by timeout", txn.id)
	case event.ReasonFenced:
		if c := b.txns.lastUse(txn.id, txn.decision.at, true); c != nil {
			deed := "started a new producer"
			if c.Version >= 3 && c.Body.(*kmsg.InitProducerIDRequest).ProducerID >= 0 { // KIP-360
				deed = "bumped its producer epoch"
			}
			return fmt.Sprintf("its transaction (%s) is aborted by fencing: %s has %s", txn.id,
				clientName(c.client), deed)
		}
	}
	return fmt.Sprintf("its transaction (%s) is aborted", txn.id)
}

func were(records int) string {
	if records == 1 {
		return "1 record is"
	}
	return words.Count(records, "record") + " are"
}

// abortedBetween returns the client id's last transaction that was aborted in a period, or nil.
func (t *txns) abortedBetween(client string, from, to scheduler.Instant) (found *transaction) {
	for _, txn := range t.aborted[client] {
		if at := txn.decision.at; from < at && at < to && (found == nil || at > found.decision.at) {
			found = txn
		}
	}
	return found
}
