package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I31, the responses of group coordinators (P7): an epoch, an assignment or an offset in a response
// was the latest committed one at some time between the request and the response. So was the
// effect of a commit, a deletion or a change of offsets that succeeded.

// GroupResponse is a successful response of a group's coordinator.
type GroupResponse struct {
	state     *State
	log       *coordinatorLog
	id        string
	broker    int32
	sent, now scheduler.Instant
}

// GroupResponse begins to check a response that has come now, to a request that was sent then.
// Home is the group's partition of __consumer_offsets. With a nil State the checks do nothing.
func (s *State) GroupResponse(
	group string, home event.Partition, broker int32, sent, now scheduler.Instant,
) *GroupResponse {
	if s == nil {
		return nil
	}
	s.now = now
	l := s.coordinatorLog(s.intern(home))
	s.followCoordinators()
	return &GroupResponse{s, l, group, broker, sent, now}
}

// IsDeposed reports whether the broker may have had a successor when it handled the request.
func (r *GroupResponse) IsDeposed() bool {
	if r == nil {
		return false
	}
	for i := len(r.log.part.leaders) - 1; i >= 0; i-- {
		if l := r.log.part.leaders[i]; l.node != r.broker || l.t <= r.sent {
			return l.node != r.broker
		}
	}
	return false
}

// check looks for the response's content in a timeline.
func (r *GroupResponse) check(t timeline, matches func(*version) bool, describe func() string) {
	s, p := r.state, r.log.part
	s.compared(judge.I31)
	ever, current := t.find(r.sent, matches)
	switch {
	case current, s.isIncomplete(r.log, r.id):
	case s.exempt(judge.CoordinatorDeposed, ever && r.IsDeposed()):
	case s.excuses.takeIf(OffsetsLost, r.IsDeposed() && !p.committed.isWhole(p)):
	default:
		cause := fmt.Sprintf("broker %d sent the response to a request of %s", r.broker, Seconds(r.sent))
		verdict := "which matches no committed record"
		if ever {
			verdict = "which a committed record had replaced before the request"
		}
		s.violate("P7", "I31", cause, "the coordinator of group %s reports that %s, %s",
			r.id, describe(), verdict)
	}
}

// Epoch checks a response that has a member's epoch and no assignment.
func (r *GroupResponse) Epoch(member string, epoch int32) {
	if r == nil {
		return
	}
	r.check(r.log.group(r.id).assignments[member],
		func(v *version) bool { return v.number == int64(epoch) },
		func() string { return fmt.Sprintf("%s is in epoch %d", member, epoch) })
}

// Assignment checks a member's assignment in an epoch or generation.
func (r *GroupResponse) Assignment(member string, epoch int32, units []coordlog.Unit) {
	if r == nil {
		return
	}
	text := r.state.unitsText(units)
	r.check(r.log.group(r.id).assignments[member],
		func(v *version) bool { return v.number == int64(epoch) && v.text == text },
		func() string { return fmt.Sprintf("%s has [%s] in epoch %d", member, text, epoch) })
}

// Offset checks an offset that was fetched or committed; -1 also one that was deleted.
func (r *GroupResponse) Offset(p event.Partition, offset int64, metadata string) {
	if r == nil {
		return
	}
	r.check(r.log.group(r.id).offsets[p],
		func(v *version) bool { return v.number == offset && v.text == metadata },
		func() string { return fmt.Sprintf("%s has offset %d with metadata %q", p, offset, metadata) })
}

// Deleted checks that the group was deleted with all its offsets.
func (r *GroupResponse) Deleted() {
	if r == nil {
		return
	}
	r.check(r.log.group(r.id).presence,
		func(v *version) bool { return v.number == absent },
		func() string { return "it is deleted" })
}

// Unused checks the response to a request that only a group without members allows.
func (r *GroupResponse) Unused() {
	if r == nil {
		return
	}
	r.check(r.log.group(r.id).presence,
		func(v *version) bool { return v.number <= 0 },
		func() string { return "it has no members" })
}

// Used checks the rejection of a request because the group has members, or one that reads a topic.
// The caller knows that no member has joined without a committed record.
func (r *GroupResponse) Used() {
	if r == nil {
		return
	}
	r.check(r.log.group(r.id).presence,
		func(v *version) bool { return v.number > 0 },
		func() string { return "it has members" })
}

// Rebalanced compares two offsets that were fetched during the one rebalance of a classic group
// that this response ends. No client has committed or deleted an offset between them.
func (r *GroupResponse) Rebalanced(p event.Partition, first, second int64) {
	if r == nil || first == absent {
		return
	}
	s := r.state
	if s.compared(judge.I31); second == absent {
		s.violate("P7", "I31", s.did(r.broker, "deleted it"),
			"offset %d of %s expired while group %s was rebalancing", first, p, r.id)
	}
}

// InUse reports a deletion that succeeded though the client's own member of a classic group, which
// has a session longer than any run, has neither left nor lost its record.
func (r *GroupResponse) InUse(what string) {
	if r == nil {
		return
	}
	s, p := r.state, r.log.part
	lost := r.log.group(r.id).lostAt > 0 || p.committed.valid > 0
	if !s.isIncomplete(r.log, r.id) && !s.excuses.takeIf(OffsetsLost, lost) {
		s.violate("P7", "I31", s.did(r.broker, "deleted it"),
			"%s of group %s was deleted while a member used it", what, r.id)
	}
}

// ShareStart checks that a share-partition was initialized at an offset; -1: that it was deleted.
func (r *GroupResponse) ShareStart(topicID [16]byte, partition int32, start int64) {
	if r == nil {
		return
	}
	s, want := r.state, start+1
	if start < 0 {
		want = absent
	}
	x := s.shareLog(coordlog.ShareKey{Group: r.id, TopicID: string(topicID[:]), Partition: partition})
	matches := func(v *version) bool { return v.number == want }
	if _, current := x.starts.find(r.sent, matches); !current &&
		(s.excuses.takeIf(RecordsLost, len(x.lost) > 0) ||
			s.excuses.takeIf(OffsetsLost, s.hasLostGroup(r.id))) {
		return
	}
	r.check(x.starts, matches, func() string {
		return fmt.Sprintf("its start offset in partition %d is %d", partition, start)
	})
}
