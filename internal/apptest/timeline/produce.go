package timeline

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// produces is all batches that clients have sent.
type produces struct {
	attempts []*attempt
	waiting  map[replica][]*attempt // a broker may still append them
	// sequenced has the appended batches of idempotent producers, by time.
	sequenced map[sequenceID][]*batch
}

// sequenceID is what a broker recognizes a retry by. It does not compare the records.
type sequenceID struct {
	partition event.Partition
	producer  int64
	epoch     int16
	sequence  int32
}

func (c *content) sequenceID(p event.Partition) sequenceID {
	return sequenceID{p, c.producer, c.producerEpoch, c.sequence}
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

func newProduces() produces {
	return produces{waiting: map[replica][]*attempt{}, sequenced: map[sequenceID][]*batch{}}
}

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
					b.correctWriter(a)
				}
			}
		}
	}
}

// onAppended finds the attempt that a batch came from. Of equal attempts it prefers one whose
// client still waits: the network may have dropped the others.
func (p *produces) onAppended(node int32, t *batch) {
	if t.producer >= 0 && !t.isMarker {
		id := t.sequenceID(t.partition)
		p.sequenced[id] = append(p.sequenced[id], t)
	}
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
		waiting[i].wrote(t)
	}
}

// wrote links an attempt and its batch, which may be nil.
func (a *attempt) wrote(t *batch) {
	if a.written = t; t != nil {
		t.writer, t.client = a, a.client
	}
}

// correctWriter gives an attempt without idempotence the batch at its acknowledged offset.
// onAppended can only guess between equal attempts.
func (b *builder) correctWriter(a *attempt) {
	if a.failure != "" || a.producer >= 0 || a.written != nil && a.written.first == a.offset {
		return
	}
	log := b.logs.of(a.partition).replicas[a.conn.broker]
	i := slices.IndexFunc(log, func(t *batch) bool { return t.first == a.offset })
	if i < 0 || log[i].writer == nil || !a.equals(&log[i].content) {
		return
	}
	other, to := log[i].writer, replica{a.conn.broker, a.partition}
	other.wrote(a.written)
	a.wrote(log[i])
	b.produces.waiting[to] = append(b.produces.waiting[to], other)
}

// original returns the batch that an attempt repeats by its sequence number, or nil. If the attempt
// was acknowledged, that is the batch at the acknowledged offset, whose records may be others.
func (p *produces) original(a *attempt) *batch {
	if a.written != nil {
		return nil
	}
	for _, t := range slices.Backward(p.sequenced[a.sequenceID(a.partition)]) {
		if a.offset < 0 || a.failure != "" {
			if t.inLog && t.equals(&a.content) {
				return t
			}
		} else if t.first == a.offset && t.at <= a.ended {
			return t
		}
	}
	return nil
}

// isIn reports whether a batch, which may be nil, has the record at the same index.
func (t try) isIn(other *batch) bool {
	return other != nil && t.index < len(other.exact) && other.exact[t.index] == t.exact[t.index]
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
	isSameBatch := a.producer >= 0 && a != earlier && a.equals(&earlier.content)
	// A client's new connection can arrive before the close of its old one.
	return hasEnded || a.partition == earlier.partition && (a.conn != earlier.conn || isSameBatch)
}
