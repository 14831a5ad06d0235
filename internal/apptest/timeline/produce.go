package timeline

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/words"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// produces is all batches that clients have sent.
type produces struct {
	attempts []*attempt
	waiting  map[replica][]*attempt // a broker may still append them
}

type replica struct {
	node      int32
	partition event.Partition
}

// attempt is one batch of one Produce request.
type attempt struct {
	*call
	content
	partition event.Partition
	failure   string // empty if it was acknowledged, or has acks=0
	offset    int64  // that was acknowledged
	written   *batch // nil if no broker appended it
	isSettled bool   // no append can follow
}

// try is one record of an attempt.
type try struct {
	*attempt
	index int
}

func newProduces() produces { return produces{waiting: map[replica][]*attempt{}} }

func (b *builder) onProduce(c *call) {
	attempts := map[event.Partition]*attempt{}
	for _, t := range c.Produce.Topics {
		for _, p := range t.Partitions {
			if p.Batch == nil || p.Err != nil {
				continue
			}
			a := &attempt{call: c, content: b.logs.contentOf(p.Batch), offset: -1, isSettled: c.isFaked}
			if a.partition = b.logs.name(t.Topic, t.TopicID, p.Index); c.Produce.Acks != 0 {
				a.failure = noResponse
			}
			to := replica{c.conn.broker, a.partition}
			b.produces.attempts = append(b.produces.attempts, a)
			b.produces.waiting[to] = append(b.produces.waiting[to], a)
			attempts[a.partition] = a
		}
	}
	if id := c.Produce.TransactionalID; id != nil {
		b.txns.onUse(*id, c)
	}
	c.done = func() {
		resp, ok := c.response.(*kmsg.ProduceResponse)
		if !ok {
			return
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if a := attempts[b.logs.name(t.Topic, t.TopicID, p.Partition)]; a != nil {
					a.failure, a.offset, a.isSettled = errorName(p.ErrorCode), p.BaseOffset, true
				}
			}
		}
	}
}

// onAppended finds the attempt that a batch came from. Of equal attempts it prefers one whose
// client still waits: the network may have dropped the others.
func (p *produces) onAppended(node int32, t *batch) {
	to := replica{node, t.partition}
	waiting := slices.DeleteFunc(p.waiting[to], func(a *attempt) bool {
		return a.isSettled || a.written != nil
	})
	p.waiting[to] = waiting
	i := slices.IndexFunc(waiting, func(a *attempt) bool {
		return a.ended == 0 && a.equals(&t.content)
	})
	if i < 0 {
		i = slices.IndexFunc(waiting, func(a *attempt) bool { return a.equals(&t.content) })
	}
	if i >= 0 {
		waiting[i].written, t.client, t.isReal = t, waiting[i].client, true
	}
}

// histories returns the tries of each record. A record is a retry if its client id has sent the
// same key and value to the topic before, and has given up waiting for an acknowledgement.
func (p *produces) histories() (all [][]try) {
	type identity struct {
		client, topic string
		print         uint64
	}
	failed := map[identity][]int{} // indexes into all
	for _, a := range p.attempts {
		for i, print := range a.prints {
			id, at := identity{a.client, a.partition.Topic, print}, len(all)
			if queue := failed[id]; len(queue) > 0 && a.follows(last(all[queue[0]]).attempt) {
				at, failed[id] = queue[0], queue[1:]
			} else {
				all = append(all, nil)
			}
			if all[at] = append(all[at], try{a, i}); a.failure != "" {
				failed[id] = append(failed[id], at)
			}
		}
	}
	return all
}

func last[T any](all []T) T { return all[len(all)-1] }

// follows reports whether a can be a retry of an earlier attempt.
func (a *attempt) follows(earlier *attempt) bool {
	hasEnded := earlier.ended != 0 && earlier.ended <= a.sent
	// A client's new connection can arrive before the close of its old one.
	return hasEnded || a.conn != earlier.conn && a.partition == earlier.partition
}

func (b *builder) describeProduces() {
	// A batch is one event, so its records with a like outcome become one entry.
	type outcome struct {
		last *attempt
		text string
	}
	index := map[outcome]int{}
	for _, tries := range b.produces.histories() {
		e, ok := b.describeRecord(tries)
		if !ok {
			continue
		}
		o := outcome{last: last(tries).attempt}
		if e.kind != Produced {
			o.text = e.say(nil, 0)
		}
		if i, ok := index[o]; ok {
			b.entries[i].offsets = append(b.entries[i].offsets, e.offsets...)
			b.entries[i].records++
			continue
		}
		index[o] = len(b.entries)
		b.add(e)
	}
}

// describeRecord says what became of one record.
func (b *builder) describeRecord(tries []try) (e entry, ok bool) {
	first, final := tries[0], last(tries)
	e = entry{at: final.sent, client: final.client, records: 1}
	wasWritten := false
	for _, t := range tries {
		if w := t.written; w != nil {
			wasWritten = true
			// Consumers should not see a copy that was aborted before the retry.
			if w.inLog && (!w.isAborted() || w.marker.at > final.sent) {
				offset := w.first + int64(t.index)
				e.offsets = append(e.offsets, span(w.partition, offset, offset))
			}
		}
	}
	copies := len(e.offsets)
	switch {
	case final.failure == "" && copies == 0 && (wasWritten || final.Produce.Acks == 0):
		return b.describeLost(final, e)
	case copies > 1:
		e.kind, e.weight = Duplicated, harmful
		e.say = func(o offsets, n int) string {
			return fmt.Sprintf("sends %s again after %s, %s: the log has duplicates, %s",
				words.Count(n, "record"), first.failure, whyNotDeduplicated(final.attempt), o)
		}
	case final.failure != "":
		return b.describeFailed(final, e)
	case len(tries) > 1:
		e.kind, e.weight = Retried, background
		result := "written once"
		if final.written == nil {
			e.kind, result = Deduplicated, "the broker deduplicates the retry"
		}
		e.say = func(o offsets, n int) string {
			return fmt.Sprintf("retries %s after %s: %s, %s", words.Count(n, "record"), first.failure,
				result, o)
		}
	case final.written == nil: // the client sent a batch again that had been acknowledged
		offset := final.offset + int64(final.index)
		e.kind, e.weight = Deduplicated, background
		e.offsets = offsets{span(final.partition, offset, offset)}
		e.say = func(o offsets, _ int) string {
			return fmt.Sprintf("repeats %s: the broker deduplicates it", o)
		}
	default:
		e.kind, e.say = Produced, sayProduced
	}
	return e, true
}

func sayProduced(o offsets, n int) string {
	return fmt.Sprintf("produces %s to %s", words.Count(n, "record"), o.partitions())
}

func whyNotDeduplicated(a *attempt) string {
	if a.producer < 0 {
		return "without idempotence"
	}
	return "as a new batch"
}

func (b *builder) describeLost(t try, e entry) (entry, bool) {
	e.kind, e.weight = Lost, harmful
	if t.Produce.Acks == 0 {
		e.say = func(_ offsets, n int) string {
			return fmt.Sprintf("loses %s with acks=0: not in the log of %s", words.Count(n, "record"),
				t.partition)
		}
		return e, !b.isCutOff(t.call)
	}
	if t.written != nil && !b.logs.has(t.written) {
		return e, false // its topic was deleted
	}
	acks := "all"
	if t.Produce.Acks == 1 {
		acks = "1"
	}
	offset := t.offset + int64(t.index)
	e.offsets = offsets{span(t.partition, offset, offset)}
	e.say = func(o offsets, n int) string {
		return fmt.Sprintf("produces %s with acks=%s, acknowledged by %s and lost later: %s",
			words.Count(n, "record"), acks, schedule.NodeName(t.conn.broker), o)
	}
	return e, true
}

// describeFailed describes a record whose last try was not acknowledged.
func (b *builder) describeFailed(t try, e entry) (entry, bool) {
	e.kind, e.weight = ProduceFailed, harmful
	isWritten := len(e.offsets) > 0
	if isWritten {
		e.weight = notable
	}
	e.say = func(o offsets, n int) string {
		result := "not in the log"
		if isWritten {
			result = "written nevertheless, " + o.String()
		}
		return fmt.Sprintf("gets %s for %s to %s, and does not retry: %s", t.failure,
			words.Count(n, "record"), t.partition.Topic, result)
	}
	return e, !b.isCutOff(t.call)
}
