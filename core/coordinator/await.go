package coordinator

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Witness names the nodes that must confirm that the broker led after a request arrived. Without
// replica.coordination.enable no response waits for a witness.
type Witness int8

const (
	// NoWitness is for a response that does no harm if the coordinator has a successor.
	NoWitness Witness = iota
	// AnyWitness is the followers in the ISR, or the active controller.
	AnyWitness
	// Followers also shows that no replica in the ISR keeps records that this log lacks.
	Followers
)

// AllApplied is the offset for Await that stands for all records that the machine has applied.
const AllApplied = math.MaxInt64

// deferred is an answer that waits until all below offset is committed, and a round is confirmed.
type deferred struct {
	offset   int64
	witness  Witness
	round    int64 // see replica.Partition.BeginRound; 0: none
	deadline scheduler.Instant
	answer   func(error)
}

// Await calls answer when the records below upTo are committed, and the witness has confirmed that
// this broker still leads. It does not wait for earlier answers, and never runs within the call.
// See Append for the errors.
func (s *Shard) Await(upTo int64, w Witness, answer func(error)) {
	if s.dismisses(answer) {
		return
	}
	d := deferred{offset: min(upTo, s.next), witness: w, deadline: s.deadline(), answer: answer}
	if w != NoWitness {
		d.round = s.partition.BeginRound()
	}
	if s.isDue(&d) {
		s.checkAnswer(d.offset)
		s.Loop().Defer(func() { answer(s.errIfGone()) })
		return
	}
	if w == AnyWitness {
		s.partition.SeekWitness(d.deadline)
	}
	s.enqueue(&s.reading, d)
}

// WhenCommitted is Await for a response that may reveal any of the machine's state.
func (s *Shard) WhenCommitted(answer func(error)) { s.Await(AllApplied, AnyWitness, answer) }

// WhenLoaded calls then when the loading shard of an id is ready, or with an error as Shard.Append
// does. It returns false and does nothing if the broker has Apache Kafka's rules.
func (r *Runtime) WhenLoaded(id string, then func(error)) bool {
	at, found := r.find(r.PartitionFor(id))
	if found = found && r.shards[at].partition.IsCoordinated(); found {
		r.shards[at].Await(0, NoWitness, then)
	}
	return found
}

// awaitWrite needs no witness: the replicas that take a new record still follow this broker.
func (s *Shard) awaitWrite(answer func(error)) {
	if s.dismisses(answer) {
		return
	}
	invariant.Check(s.next > s.HighWatermark(), "a record is committed before it is written")
	s.assert(s.next == s.partition.Log().NextOffset(), "a response does not wait for its records")
	s.enqueue(&s.writing, deferred{offset: s.next, deadline: s.deadline(), answer: answer})
}

// dismisses reports whether an answer cannot wait, because it is nil or the leader epoch has ended.
func (s *Shard) dismisses(answer func(error)) bool {
	if answer != nil && s.gone {
		s.Loop().Defer(func() { answer(kerr.NotCoordinator) })
	}
	return answer == nil || s.gone
}

func (s *Shard) errIfGone() error {
	if s.gone {
		return kerr.NotCoordinator
	}
	return nil
}

func (s *Shard) deadline() scheduler.Instant {
	return s.Loop().Now().Add(s.runtime.cfg.WriteTimeout)
}

func (s *Shard) enqueue(queue *[]deferred, d deferred) {
	if len(s.writing)+len(s.reading) == 0 {
		s.arm(d.deadline)
	}
	*queue = append(*queue, d)
}

func (s *Shard) isDue(d *deferred) bool {
	switch {
	case s.gone || !s.loaded || d.offset > s.HighWatermark():
		return false
	case d.witness == AnyWitness:
		return s.partition.IsConfirmed(d.round)
	}
	return s.partition.HasLedThrough(d.round)
}

// answerDue gives the answers that need not wait any longer. An answer may append more.
func (s *Shard) answerDue() {
	for len(s.writing) > 0 && s.isDue(&s.writing[0]) {
		s.checkAnswer(s.writing[0].offset)
		pop(&s.writing)(nil)
	}
	var due []func(error)
	s.reading = slices.DeleteFunc(s.reading, func(d deferred) bool {
		isDue := s.isDue(&d)
		if isDue {
			s.checkAnswer(d.offset)
			due = append(due, d.answer)
		}
		return isDue
	})
	for _, answer := range due {
		answer(nil)
	}
}

func pop(queue *[]deferred) (answer func(error)) {
	first := &(*queue)[0]
	answer, first.answer = first.answer, nil
	*queue = (*queue)[1:]
	return answer
}

// oldest returns the queue whose first answer has waited longest; nil if both are empty.
func (s *Shard) oldest() *[]deferred {
	switch {
	case len(s.writing) == 0 && len(s.reading) == 0:
		return nil
	case len(s.writing) == 0, len(s.reading) > 0 && s.reading[0].deadline < s.writing[0].deadline:
		return &s.reading
	}
	return &s.writing
}

func (s *Shard) arm(deadline scheduler.Instant) {
	d := deadline.Sub(s.Loop().Now())
	if s.expiry == nil {
		s.expiry = s.Loop().AfterFunc(d, s.onExpiry)
		return
	}
	s.expiry.Reset(d)
}

// onExpiry fails the answers that have waited too long. Deadlines come in order, so one timer does.
func (s *Shard) onExpiry() {
	for q := s.oldest(); q != nil && !s.gone; q = s.oldest() {
		if deadline := (*q)[0].deadline; deadline > s.Loop().Now() {
			s.arm(deadline)
			return
		}
		pop(q)(kerr.CoordinatorNotAvailable)
	}
}
