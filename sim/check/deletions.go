package check

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
)

// I35, DeleteRecords: the log start offset moves exactly to a requested offset, the followers have
// moved theirs before the response, and neither a running broker nor a clean restart moves it back.
// I14 reports whole batches that leave a log without a request.

// UpToHighWatermark is the offset with which DeleteRecords deletes all committed records.
const UpToHighWatermark = -1

// deletions is what I35 knows. It is nil in a run without DeleteRecords.
type deletions struct {
	soundDisks bool // no fault keeps a broker from writing its checkpoints, or takes them away
	// requested has the offsets of the requests that have no response yet, or never got one.
	requested map[*partition][]int64
	last      map[*replica]int64 // the last log start since the log was opened or truncated
	atStop    map[*replica]int64 // the log start at the broker's clean shutdown
}

// ExpectDeletions turns I35 on.
func (s *State) ExpectDeletions(soundDisks bool) {
	s.deletions = &deletions{soundDisks: soundDisks, requested: map[*partition][]int64{},
		last: map[*replica]int64{}, atStop: map[*replica]int64{}}
}

// Deletion is a DeleteRecords request for one partition, with the logs as they were when the
// client sent it.
type Deletion struct {
	part      *partition
	offset    int64
	leader    *replica
	before    extent
	followers map[*replica]int32 // in sync, with their nodes' incarnations
}

// Deleting notes that a client sends DeleteRecords to a broker.
func (s *State) Deleting(broker int32, id event.Partition, offset int64) *Deletion {
	p := s.intern(id)
	s.deletions.requested[p] = append(s.deletions.requested[p], offset)
	d := &Deletion{part: p, offset: offset, leader: s.find(broker, p), followers: map[*replica]int32{}}
	if d.before = s.extentOf(d.leader, false); !d.before.known || offset <= p.start {
		return d // a follower may have reported such a log start in an earlier incarnation
	}
	for _, r := range p.replicas {
		if r.role == following && r.epoch == d.before.epoch && slices.Contains(d.leader.isr, r.node.id) {
			d.followers[r] = r.node.incarnation
		}
	}
	return d
}

// DeletionAnswered checks the response. steady reports whether the leader has counted a broker as
// unfenced since the request was sent.
func (s *State) DeletionAnswered(
	d *Deletion, err error, lowWatermark int64, steady func(broker int32) bool, now scheduler.Instant,
) {
	s.now = now
	open := s.deletions.requested[d.part]
	at := slices.Index(open, d.offset)
	s.deletions.requested[d.part] = slices.Delete(open, at, at+1)
	before, after := d.before, s.extentOf(d.leader, false)
	if s.exempt(judge.LeaderChanged, !before.known || !after.known || before.epoch != after.epoch ||
		before.incarnation != after.incarnation) {
		return
	}
	s.compared(judge.I35)
	wrong := d.judge(err, lowWatermark, &after)
	for _, r := range d.part.replicas {
		if incarnation, was := d.followers[r]; was && err == nil && wrong == "" &&
			r.node.incarnation == incarnation && r.role == following && r.epoch == after.epoch &&
			steady(r.node.id) && r.logStart < d.offset {
			wrong = fmt.Sprintf("succeeded, but the log of follower %d starts at %d", r.node.id, r.logStart)
		}
	}
	if wrong != "" {
		s.violate("P3", "I35", fmt.Sprintf("leader %d responded before %s", d.leader.node.id, Seconds(now)),
			"DeleteRecords of %s below offset %d %s", d.part.id, d.offset, wrong)
	}
}

// judge returns what is wrong with a response, given the leader's log; empty if nothing is.
func (d *Deletion) judge(err error, lowWatermark int64, after *extent) string {
	least := d.offset
	if least == UpToHighWatermark {
		least = d.before.end
	}
	switch {
	case err == kerr.OffsetOutOfRange && least <= d.before.end:
		return fmt.Sprintf("was out of range, but the high watermark was %d", d.before.end)
	case err != nil:
	case least > after.end:
		return fmt.Sprintf("succeeded, but the high watermark is %d", after.end)
	case after.start < least:
		return fmt.Sprintf("succeeded, but the leader's log starts at %d", after.start)
	case lowWatermark < least || lowWatermark > after.start:
		return fmt.Sprintf("returned the low watermark %d, but the leader's log starts at %d",
			lowWatermark, after.start)
	}
	return ""
}

// observeDeletions takes an event before the other checkers do.
func (s *State) observeDeletions(n *node, e *event.Event) {
	switch e.Kind {
	case event.LogStartMoved:
		s.checkStartMove(s.replica(n, s.partitionOf(n, e)), e)
	case event.Truncated, event.Recovered, event.ReplicaRemoved:
		delete(s.deletions.last, s.replica(n, s.partitionOf(n, e)))
	case event.NodeStopped:
		for _, r := range n.replicas {
			if r == nil || !s.deletions.soundDisks {
				continue
			}
			if start, moved := s.deletions.last[r]; moved && r.opened == n.incarnation {
				s.deletions.atStop[r] = start
			}
		}
	}
}

func (s *State) checkStartMove(r *replica, e *event.Event) {
	p, start := r.part, e.Offset
	requested, isDeletedFrom := s.deletions.requested[p]
	if !isDeletedFrom {
		return
	}
	last := s.deletions.last[r]
	if s.deletions.last[r] = start; e.Note != "" {
		return // a follower dropped its whole log
	}
	s.compared(judge.I35)
	cause := s.did(r.node.id, fmt.Sprintf("moved its log start offset to %d", start))
	isRequested := slices.Contains(requested, start) || s.outside.allowsStart(p.id, start) ||
		start == r.trusted && slices.Contains(requested, UpToHighWatermark)
	switch i := r.slotAt(start); {
	case start < last:
		s.violate("P3", "I35", cause, "the log start offset of %s on broker %d went back from %d to %d",
			p.id, r.node.id, last, start)
	case r.role == leading && isRequested:
		p.start = max(p.start, start)
	case start > p.start && i < len(r.slots) && r.at(i).base < start:
		s.violate(p.topic.promise(), "I35", cause,
			"record %s was deleted by broker %d, though no client requested that",
			recordName(p.id, start-1), r.node.id)
	}
}

// checkStartKept checks a log that its broker has opened again after a clean shutdown.
func (s *State) checkStartKept(r *replica, log Replica) {
	if s.deletions == nil {
		return
	}
	start, stopped := s.deletions.atStop[r]
	if !stopped {
		return
	}
	delete(s.deletions.atStop, r)
	s.compared(judge.I35)
	if log.LogStartOffset() < min(start, r.logStart) {
		s.violate("P3", "I35", s.did(r.node.id, "opened it"),
			"the log start offset of %s on broker %d went back from %d to %d in a clean restart",
			r.part.id, r.node.id, start, log.LogStartOffset())
	}
}
