package triage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/internal/exchange"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/trace"
)

// collectRequests weighs each request with its response. Repetitions become one line.
func (c *cone) collectRequests() (causes []Cause) {
	type series struct {
		client, server int32
		api            string
	}
	type line struct {
		text         string
		index, count int
	}
	latest := map[series]*line{}
	for _, x := range c.exchanges.All {
		weight, why := c.weighExchange(x)
		if weight <= 0 || x.Entry > c.violationEntry {
			continue
		}
		text := x.Text(run.HostName(c.options, x.Client), c.shownPartition(x), c.names)
		id, e := series{x.Client, x.Server, x.API}, &c.entries[x.Entry]
		if l := latest[id]; l != nil && l.text == text && !c.isLast(x) {
			l.count++
			causes[l.index].What = fmt.Sprintf("%s, %d times until %s", text, l.count, trace.Clock(e.T))
			causes[l.index].until = e.T
			continue
		}
		latest[id] = &line{text, len(causes), 1}
		causes = append(causes, c.causeOf(x.Entry, text+x.Delivery(), weight, why))
	}
	return causes
}

// weighExchange returns 0 for a request that has nothing to do with the violation.
func (c *cone) weighExchange(x *exchange.Exchange) (int, string) {
	asked, answered := x.Request.Find(c.partition), x.Response.Find(c.partition)
	switch {
	case x.IsFetch():
		return c.weighFetch(x, asked, answered)
	case c.isLast(x):
		return 97, "the request that showed it"
	case asked != nil && x.API == "Produce":
		return c.weighProduce(x, asked, answered)
	case c.isOfGroup(x):
		weight, why := weighGroupRequest(x, c.shownPartition(x))
		if c.shownPartition(x) == "" && len(c.partitions) > 0 && len(x.Request.Parts) > 0 {
			weight -= 20 // it is about other partitions
		} else if weight > 0 && (c.hasOffset(x) || x.Matches(c.names) > 1) { // one is the group
			weight += 8
		}
		return weight, why
	case c.transactions[x.Request.TransactionalID]:
		return c.transactionWeight(), "a request of the transaction"
	case asked != nil && x.API == "AlterPartition":
		return 77, "a request to change the ISR"
	}
	return c.weighRelatedRequest(x)
}

func (c *cone) weighProduce(x *exchange.Exchange, asked, answered *exchange.Part) (int, string) {
	switch {
	case slices.Contains(c.batches, asked.Batch):
		return 92, "sent that batch"
	case answered != nil && answered.Error == "" && c.offset >= 0 &&
		slices.Contains(answered.Fields, fmt.Sprint("offset=", c.offset)):
		return 92, "acknowledged that offset"
	case asked.ProducerID >= 0 && slices.Contains(c.producerIDs, asked.ProducerID):
		return 84, "the same producer"
	case c.isNamed(x.Responded):
		return 87, "at the time of the violation"
	case x.Error(c.partition) != "":
		return 60, "an error"
	}
	return 0, ""
}

// weighFetch leaves out idle fetches: those that return no records, no error and no divergence.
func (c *cone) weighFetch(x *exchange.Exchange, asked, answered *exchange.Part) (int, string) {
	switch {
	case asked == nil || x.Response == nil:
		return 0, ""
	case x.Error(c.partition) != "":
		return 58, "an error"
	case answered == nil:
		return 0, ""
	case answered.Diverges:
		return 86, "told the fetcher to truncate"
	case answered.To == 0:
		return 0, ""
	case c.isLast(x):
		return 97, "the request that showed it"
	case c.isCovered(answered):
		return 72, "fetched that offset"
	}
	return 46, "fetched other records"
}

func weighGroupRequest(x *exchange.Exchange, partition string) (int, string) {
	switch {
	case strings.Contains(x.API, "Fetch") && x.API != "OffsetFetch" && x.Error("") == "":
		return 0, ""
	case x.Error(partition) != "":
		return 78, "an error in the group"
	case strings.Contains(x.API, "OffsetCommit"):
		return 86, "a commit"
	case strings.Contains(x.API, "Offset"):
		return 74, "the group's offsets"
	case x.API == "Heartbeat":
		return 50, "a heartbeat"
	}
	return 82, "the group's protocol"
}

// weighCoordinator weighs an event of the violation's group or transactions.
func (c *cone) weighCoordinator(e *trace.Entry, d *detail) (int, string) {
	isOurProducer := d.transactionalID != "" && slices.Contains(c.producerIDs, d.producerID)
	switch {
	case c.isOurGroup(e):
		return 85, "a change of the group"
	case d.endsOurs:
		return c.transactionWeight() + 8, "ended the record's transaction"
	case c.transactions[d.transactionalID] || isOurProducer:
		return c.transactionWeight(), "a change of the transaction"
	case strings.HasPrefix(e.Kind, "coordinator-") && (c.group != "" || c.isAboutTransactions()):
		return 60, "a coordinator moved"
	}
	return 0, ""
}

// transactionWeight is lower if the violation is about a record that merely is in a transaction.
func (c *cone) transactionWeight() int {
	if c.isAboutTransactions() {
		return 80
	}
	return 56
}

func (c *cone) isAboutTransactions() bool {
	return c.violation.Promise == "P6" || strings.Contains(c.violation.Text, "transaction")
}
