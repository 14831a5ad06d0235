package client

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

func (a *Clients) txnRead(number int32, in origin) {
	if h := a.history; h != nil {
		h.Consumed(number, in.ordinal, in.producer, in.counter)
	}
}

func (a *Clients) committingInTxn(x *offsetsOfTxn, c *saved) check.Commit {
	if g := a.groups; g != nil {
		return g.Sent(x.member.group, c.share.Ordinal, c.offset, x.generation, x.member.owner(), c.share.since, a.world.Now())
	}
	return check.Commit{Metadata: x.member.unchecked(c.share.Ordinal, x.generation)}
}

// takenInTxn says that the coordinator has the offsets of a transaction. once: it was asked no more than once, so nothing of that comes later. It had
// them before it said so.
func (a *Clients) takenInTxn(x *offsetsOfTxn, once bool) {
	if g := a.groups; g != nil && once {
		for i := range x.all {
			g.Taken(x.member.group, x.all[i].commit, a.world.Now()-1)
		}
	}
}

func (a *Clients) Attempted(p *Producer, b *Batch) {
	a.Counts.Attempted += int64(b.Count)
	if h := a.history; h != nil {
		h.Sent(p.index, b.Lane.Ordinal, b.First, b.Count, a.world.Now())
	}
}

// Acked is also called, without an offset, for what was sent without asking for an acknowledgement.
func (a *Clients) Acked(p *Producer, b *Batch, offset int64) {
	a.Counts.Acked += int64(b.Count)
	a.Watching.Acked(p.index, b.Count, a.world.Now())
	a.Watching.Wrote(p.index, b.made, a.world.Now(), true)
	if offset >= 0 {
		a.Watching.Placed(b.broker, b.Lane.Part.ID, offset, b.Count, a.world.Now())
		a.prompt(b)
		if a.onAcked != nil {
			a.onAcked(p.index, b.broker, b.Lane.Part.ID, offset, b.Count)
		}
	}
	if offset >= 0 && a.state != nil {
		a.checkStored(p, b, offset)
	}
	if h := a.history; h != nil {
		h.Acked(p.index, b.Lane.Ordinal, b.First, b.Count, offset, a.world.Now())
	}
}

// NeverAnswered is the time that a batch took whose producer has given up on knowing: it began a new session, for example.
const NeverAnswered time.Duration = -1

func (a *Clients) gaveUp(p *Producer, b *Batch) {
	a.Counts.Unknown += int64(b.Count)
	a.Watching.Wrote(p.index, b.made, a.world.Now(), false)
	if h := a.history; h != nil {
		h.GaveUp(p.index, b.Lane.Ordinal, b.First, b.Count, a.world.Now())
	}
	if a.onPrompt != nil {
		a.onPrompt(b, NeverAnswered)
	}
}

// awaited is the leadership of a broker that must take a batch.
func (a *Clients) awaited(broker int32, l *Lane, b *Batch) awaited {
	if a.state == nil {
		return awaited{}
	}
	epoch, yes := a.state.Awaits(broker, l.Part.ID, l.id, l.epoch, b.sequence)
	return awaited{yes, broker, epoch}
}

// refused is told that a batch that a broker had to take was refused.
func (a *Clients) refused(l *Lane, b *Batch, err error) {
	a.Report(a.state.Refused(b.awaited.broker, l.Part.ID, b.sequence, err.Error()))
}

// historyOf is where a consumer's reads go; nil for a member of a group, which reads what it is given.
func (a *Clients) historyOf(c *consumer) *check.History {
	if c.index < 0 {
		return nil
	}
	return a.history
}

// reset is told where the log starts, from which the consumer reads.
func (a *Clients) reset(c *consumer, p *Position, offset int64) {
	if h := a.historyOf(c); h != nil {
		h.Reset(c.index, p.Ordinal, offset, a.world.Now())
	}
}

// polled begins what one answer has for a partition.
func (a *Clients) polled(c *consumer, p *Position) {
	if h := a.historyOf(c); h != nil {
		h.Polled(c.index, p.Ordinal)
	}
}

// passed is told where a consumer is behind what it was answered.
func (a *Clients) passed(c *consumer, p *Position) {
	if h := a.historyOf(c); h != nil {
		h.Passed(c.index, p.Ordinal, p.Offset)
	}
}

func (a *Clients) moved(c *consumer, p *Position, offset int64) {
	if h := a.historyOf(c); h != nil {
		h.Moved(c.index, p.Ordinal, offset, a.world.Now())
	}
}

func (a *Clients) corrupted(c *consumer, p *Position) {
	cause := fmt.Sprintf("broker %d served them at %s", p.part.Leader, check.Seconds(a.world.Now()))
	a.checks.Compare(judge.Client).Fail("P8", cause,
		"%s was served corrupt bytes at %s@%d", c.Name, p.part.ID, p.Offset)
}

func (a *Clients) read(c *consumer, p *Position, offset int64, producer int, counter int64) {
	a.checks.Compare(judge.Client)
	a.Counts.Read++
	if h := a.historyOf(c); h != nil {
		h.Read(c.index, p.Ordinal, offset, producer, counter, 0, a.world.Now())
	}
}

func (a *Clients) committing(
	m *member, ordinal int, offset int64, generation int32, since scheduler.Instant,
) check.Commit {
	if g := a.groups; g != nil {
		return g.Sent(m.group, ordinal, offset, generation, m.owner(), since, a.world.Now())
	}
	return check.Commit{Metadata: m.unchecked(ordinal, generation)}
}

func (a *Clients) committed(m *member, c check.Commit, f check.Fate) {
	if g := a.groups; g != nil {
		a.reportAll(g.Answered(m.group, c, f, a.world.Now()))
	}
}

func (a *Clients) reportAll(found []check.Violation) {
	for _, v := range found {
		v.Seq = a.world.Cause()
		a.Report(v)
	}
}

// unexpected is an error that a correct broker does not answer.
func (a *Clients) unexpected(client string, p *partition, err error) {
	cause := fmt.Sprintf("broker %d returned %v at %s", p.Leader, err, check.Seconds(a.world.Now())) // as far as the client knows
	a.checks.Compare(judge.Client).Fail("P3", cause, "%s received %v for %s", client, err, p.ID)
}

func (a *Clients) txnInitialized(t *transactor) {
	a.controller.ProducerID(t.Name, t.who.id, a.world.Now())
	if h := a.history; h != nil {
		h.Initialized(t.index, t.who.id, t.who.epoch, a.world.Now())
	}
}

func (a *Clients) txnBegun(t *transactor) int32 {
	a.Counts.Transactions.Begun++
	if h := a.history; h != nil {
		id := h.BeginAs(t.index, t.suspect && !t.v2, a.world.Now())
		h.BeganIn(id, t.who.id, t.who.epoch)
		return id
	}
	return 0
}

func (a *Clients) txnWrote(t *transactor, b *txnBatch) {
	a.Counts.Attempted += int64(b.count)
	if h := a.history; h != nil {
		h.Sent(t.index, b.lane.ordinal, b.first, b.count, a.world.Now())
		for i := range b.origins {
			o := &b.origins[i]
			h.CopiedAt(t.current.number, t.index, b.lane.ordinal, b.first+int64(i),
				o.producer, o.ordinal, o.counter, o.offset)
		}
	}
}

func (a *Clients) txnAcked(t *transactor, b *txnBatch, offset int64) {
	a.Counts.Acked += int64(b.count)
	if h := a.history; h != nil {
		h.Acked(t.index, b.lane.ordinal, b.first, b.count, offset, a.world.Now())
	}
}

func (a *Clients) txnGaveUp(t *transactor, b *txnBatch) {
	a.Counts.Unknown += int64(b.count)
	if h := a.history; h != nil {
		h.GaveUp(t.index, b.lane.ordinal, b.first, b.count, a.world.Now())
	}
}

func (a *Clients) txnEnding(t *transactor, commit bool) {
	if h := a.history; h != nil {
		h.Ending(t.current.number, commit, a.world.Now())
	}
}

func (a *Clients) txnEnded(t *transactor, number int32, o check.Outcome) {
	a.Counts.Transactions.ended(o)
	if h := a.history; h != nil {
		h.End(number, o == check.Committed, o == check.Aborted, a.world.Now())
	}
}

func (a *Clients) unexpectedInTxn(t *transactor, err error) {
	cause := "it received the response at " + check.Seconds(a.world.Now())
	a.checks.Compare(judge.Client).Fail("P6", cause,
		"%s was answered %s while it was %s", t.Name, errorName(err), txnStates[t.state])
}

// TxnCounts are how many transactions there were, and how they ended for their producers.
type TxnCounts struct {
	Begun     int64 `json:"begun"`
	Committed int64 `json:"committed"`
	Aborted   int64 `json:"aborted"`
	Unknown   int64 `json:"unknown"`
}

func (c *TxnCounts) ended(o check.Outcome) {
	switch o {
	case check.Committed:
		c.Committed++
	case check.Aborted:
		c.Aborted++
	default:
		c.Unknown++
	}
}

func (c *TxnCounts) Add(o *TxnCounts) {
	c.Begun += o.Begun
	c.Committed += o.Committed
	c.Aborted += o.Aborted
	c.Unknown += o.Unknown
}

// prompt tells how long the answer to a batch has taken.
func (a *Clients) prompt(b *Batch) {
	if a.onPrompt != nil {
		a.onPrompt(b, a.world.Now().Sub(b.sent))
	}
}
