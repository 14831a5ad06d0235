package dlq

import (
	"errors"
	"slices"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// destination is a partition of a dead-letter topic.
type destination struct {
	topic [16]byte
	index int32
}

// queue is the letters for one destination. They are written in batches, one at a time and with
// sequence numbers (KIP-98): a batch whose answer was lost is not written twice.
type queue struct {
	w          *Writer
	to         destination
	topic      string
	producerID int64 // -1: it has none
	sequence   int32 // of the next record
	letters    []*pending
	busy       bool // with the first of them
	sent       sent
}

// sent is the batch under way, until its fate is known.
type sent struct {
	batch   record.Batch
	letters []*pending
	reached []int64 // the first offset of each letter that is not in the batch
	tries   int
}

// next begins with the next batch.
func (q *queue) next() {
	if q.busy {
		return
	}
	q.letters = slices.DeleteFunc(q.letters, func(x *pending) bool {
		if x.IsMine() {
			return false
		}
		x.done(ErrNotMine)
		return true
	})
	if len(q.letters) == 0 {
		return
	}
	q.busy = true
	room := q.w.env.Buggify.Threshold("dlq/bytes", gatheredBytes)
	if q.producerID >= 0 {
		q.gather(nil, room)
		return
	}
	q.w.needs.NewProducerID(func(id int64, err error) {
		if err != nil {
			q.postAgain(err)
			return
		}
		q.producerID, q.sequence = id, 0
		q.gather(nil, room)
	})
}

// compose makes a batch of what was gathered, off the loop, and sends it.
func (q *queue) compose(parts []part) {
	c := composer{
		maxBytes: q.w.needs.MaxBytes(q.topic), now: q.w.env.Loop.UnixMilli(),
		options: record.BatchOptions{ProducerID: q.producerID, BaseSequence: q.sequence, LeaderEpoch: -1},
	}
	var s sent
	async.OffloadSlow(q.w.env.Loop, func() { s.batch, s.reached = c.compose(parts) }, func() {
		for i := range parts {
			s.letters = append(s.letters, parts[i].letter)
		}
		if q.sent = s; s.batch == nil { // there is no record at those offsets
			q.written()
			return
		}
		q.send()
	})
}

// send sends the batch, perhaps not for the first time.
func (q *queue) send() {
	b := q.sent.batch // the leader would take another sequence for a duplicate, and drop the letters
	invariant.Check(
		q.producerID < 0 || b.ProducerID() == q.producerID && b.BaseSequence() == q.sequence,
		"dead letters for %s have sequence %d, not %d", q.topic, b.BaseSequence(), q.sequence)
	leader := int32(-1)
	if t := q.w.needs.Image().TopicByID(q.to.topic); t == nil {
		q.postAgain(kerr.UnknownTopicID)
		return
	} else if p := t.Partitions[q.to.index]; p != nil {
		leader = p.Leader
	}
	if leader < 0 {
		q.answered(kerr.LeaderNotAvailable)
		return
	}
	q.w.needs.Send(leader, q.request(), func(resp kmsg.Response, err error) {
		if err == nil {
			err = verdict(resp.(*kmsg.ProduceResponse))
		}
		q.count(err)
		q.answered(err)
	})
}

// writeTimeout is how long the leader waits for the other replicas, in ms.
const writeTimeout = 10_000

func (q *queue) request() *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, writeTimeout
	t, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	p.Partition, p.Records = q.to.index, q.sent.batch
	t.Topic, t.TopicID, t.Partitions = q.topic, q.to.topic, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return req
}

func verdict(resp *kmsg.ProduceResponse) error {
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return kerr.UnknownServerError
	}
	err := kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
	if err == kerr.DuplicateSequenceNumber { // an earlier answer was lost
		return nil
	}
	return err
}

// answered goes on when a leader has answered, or none could be asked.
func (q *queue) answered(err error) {
	q.sent.tries++
	for _, x := range q.sent.letters {
		x.tries++
	}
	switch {
	case err == nil:
		q.written()
	case err == kerr.OutOfOrderSequenceNumber, err == kerr.UnknownProducerID,
		err == kerr.InvalidProducerEpoch, isRejection(err):
		q.postAgain(err) // by another producer, in smaller batches, or later
	case mayRetry(err):
		q.w.remind(q.sent.letters[0], err)
		q.w.env.Loop.AfterFunc(backoff(q.sent.tries), q.sendAgain)
	default:
		q.giveUp(err)
	}
}

// isRejection reports whether a batch does not suit the topic's settings. Another batch may.
func isRejection(err error) bool {
	return err == kerr.MessageTooLarge || err == kerr.RecordListTooLarge ||
		err == kerr.InvalidTimestamp
}

// mayRetry reports whether an error may be over soon. One that is none of Kafka's is a connection's.
func mayRetry(err error) bool {
	var known *kerr.Error
	return !errors.As(err, &known) || known.Retriable || known == kerr.BrokerNotAvailable
}

// sendAgain sends the same batch, if one of its letters is still to be written here.
// An operator ends the retries by giving a group another dead-letter topic, or none.
func (q *queue) sendAgain() {
	if slices.ContainsFunc(q.letters, q.isRedirected) {
		q.postAgain(errRedirected)
		return
	}
	if slices.ContainsFunc(q.sent.letters, func(x *pending) bool { return x.IsMine() }) {
		q.send()
		return
	}
	q.producerID, q.busy = -1, false // whether the batch is written stays unknown
	q.next()
}

var errRedirected = errors.New("a group has changed its dead-letter topic")

func (q *queue) isRedirected(x *pending) bool {
	return q.w.needs.GroupConfig(x.Group, TopicName) != q.topic
}

// written goes on behind the batch.
func (q *queue) written() {
	now, s := q.w.env.Loop.Now(), q.sent
	if s.batch != nil {
		q.sequence = record.IncrementSequence(q.sequence, s.batch.Count())
	}
	var whole []*pending
	for i, x := range s.letters {
		if x.next < s.reached[i] {
			if s.batch != nil {
				q.w.meter(x.Group).Records += s.reached[i] - x.next
			}
			x.advance(s.reached[i], now)
		}
		if x.next > x.Last {
			whole = append(whole, x)
		}
	}
	q.end(whole)
	for _, x := range whole {
		x.done(nil)
	}
	q.next()
}

// giveUp fails the letters of the batch. Whether it is written may be unknown, so that the next batch
// is another producer's.
func (q *queue) giveUp(err error) {
	failed := q.sent.letters
	q.producerID = -1
	q.end(failed)
	for _, x := range failed {
		q.w.fail(x, err)
	}
	q.next()
}

// end takes letters out of the queue, which is done with its batch.
func (q *queue) end(letters []*pending) {
	q.letters = slices.DeleteFunc(q.letters, func(x *pending) bool { return slices.Contains(letters, x) })
	q.sent, q.busy = sent{}, false
}

// postAgain empties the queue: its letters look for their topic anew.
func (q *queue) postAgain(err error) {
	all := q.letters
	delete(q.w.queues, q.to)
	for _, x := range all {
		q.w.postLater(x, err)
	}
}
