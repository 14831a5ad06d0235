// Package dlq writes to dead-letter topics what share groups have given up (KIP-1191). It runs where
// the share partition's leader is, and produces as any client does: to the broker that leads the
// partition of the dead-letter topic.
package dlq

import (
	"errors"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Letter is consecutive offsets that a group has given up for one reason. Each record among them
// becomes a record of the dead-letter topic.
type Letter struct {
	Group       string
	Source      event.Partition
	First, Last int64
	Deliveries  int16
	Rejected    bool // by a member; else the records have reached the limit of deliveries
	// IsMine reports whether this broker still has to write the letter. After a change of the source's
	// leader the next one does.
	IsMine func() bool
}

// Needs is what a writer needs of its broker.
type Needs struct {
	Image    func() *metadata.Image
	Replicas *replica.Manager // they have the records
	// GroupConfig, TopicConfig and BrokerConfig find a setting by its key.
	GroupConfig, TopicConfig func(name, key string) string
	BrokerConfig             func(key string) string
	MaxBytes                 func(topic string) int // of a batch
	// Create has a dead-letter topic created. The writer looks for it later.
	Create        func(topic string)
	NewProducerID func(done func(int64, error))
	// Send sends a request to a broker, this one perhaps, and gives its answer in a later turn.
	Send func(broker int32, req kmsg.Request, done func(kmsg.Response, error))
}

// Writer has the letters that are not written yet.
type Writer struct {
	env    *env.Env
	needs  Needs
	queues map[destination]*queue
	meters map[string]*usedMeter
	swept  scheduler.Instant // when expireMeters last ran

	remindAt scheduler.Instant // no log line about a waiting letter before then
}

// NewWriter makes a writer.
func NewWriter(e *env.Env, n Needs) *Writer {
	return &Writer{
		env: e, needs: n, queues: map[destination]*queue{}, meters: map[string]*usedMeter{},
	}
}

// A letter outlasts any outage. It fails only if the settings forbid it, or if its topic has
// rejected it so often and for so long.
const (
	leastTries    = 5
	leastPatience = 30 * time.Second
	firstBackoff  = 100 * time.Millisecond
	lastBackoff   = 5 * time.Second
)

// ErrNotMine ends a letter that another broker has to write.
var ErrNotMine = errors.New("dlq: the partition has another leader")

// pending is a letter until it is written.
type pending struct {
	Letter
	next  int64 // the first offset that is not written
	tries int   // since something was written
	// rejections counts those tries whose batch did not suit the topic's settings.
	rejections    int
	firstRejected scheduler.Instant
	remindAt      scheduler.Instant // from then on the wait is worth a log line
	done          func(error)
}

// advance notes that the offsets below next are written.
func (x *pending) advance(next int64, now scheduler.Instant) {
	x.next, x.tries, x.rejections, x.remindAt = next, 0, 0, now.Add(leastPatience)
}

// Write writes a letter. done runs in a later turn. ErrNotMine leaves the letter to another broker. After
// any other error the records have no dead letter, or none of which the broker knows; the writer has said
// why.
func (w *Writer) Write(l Letter, done func(error)) {
	x := &pending{Letter: l, next: l.First, done: done}
	x.advance(l.First, w.env.Loop.Now())
	w.env.Loop.Defer(func() { w.post(x) })
}

// post puts a letter into the queue of the partition that it goes to.
func (w *Writer) post(x *pending) {
	if !x.IsMine() {
		x.done(ErrNotMine)
		return
	}
	name, err := w.topicOf(x.Group)
	if err != nil {
		w.fail(x, err)
		return
	}
	t := w.needs.Image().Topic(name)
	if t == nil {
		w.needs.Create(name)
		w.postLater(x, errNoTopic)
		return
	}
	to := destination{t.ID, x.Source.Index % int32(len(t.Partitions))}
	q := w.queues[to]
	if q == nil {
		q = &queue{w: w, to: to, topic: name, producerID: -1}
		w.queues[to] = q
	}
	q.letters = append(q.letters, x)
	q.next()
}

// postLater posts a letter again, unless that is hopeless by now.
func (w *Writer) postLater(x *pending, err error) {
	if x.tries++; isRejection(err) && w.isHopeless(x) {
		w.fail(x, err)
		return
	}
	w.remind(x, err)
	w.env.Loop.AfterFunc(backoff(x.tries), func() { w.post(x) })
}

// isHopeless counts a rejection, and reports whether it is the last.
func (w *Writer) isHopeless(x *pending) bool {
	now := w.env.Loop.Now()
	if x.rejections++; x.rejections == 1 {
		x.firstRejected = now
	}
	return x.rejections >= leastTries && now.Sub(x.firstRejected) >= leastPatience
}

func backoff(tries int) time.Duration { return min(firstBackoff<<min(tries-1, 10), lastBackoff) }

// reminderPeriod is the least time between two log lines about waiting letters.
const reminderPeriod = time.Minute

// remind tells the operator of a letter that has waited for long, and may hold up its group.
func (w *Writer) remind(x *pending, err error) {
	if now := w.env.Loop.Now(); now >= max(x.remindAt, w.remindAt) {
		w.remindAt = now.Add(reminderPeriod)
		w.emit(event.DeadLettersWaiting, x, err)
	}
}

// fail tells the operator of records that have no dead letter.
func (w *Writer) fail(x *pending, err error) {
	w.emit(event.DeadLettersLost, x, err)
	x.done(err)
}

func (w *Writer) emit(kind event.Kind, x *pending, err error) {
	w.env.Event.Emit(&event.Event{
		Kind: kind, Partition: x.Source, Peer: -1, Epoch: -1,
		Offset: x.next, Len: x.Last + 1 - x.next, Note: "group " + x.Group + ": " + err.Error(),
	})
}
