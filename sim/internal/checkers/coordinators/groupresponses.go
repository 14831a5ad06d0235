package coordinators

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I31, the responses of group coordinators (P7): an epoch, an assignment or an offset in a response
// was the latest committed one at some time between the request and the response. So was the
// effect of a commit, a deletion or a change of offsets that succeeded. A request to shut a
// streams application down reaches its members.

// GroupResponse is a successful response of a group's coordinator. The checks of nil do nothing.
type GroupResponse struct {
	checker   *Checker
	log       *CoordinatorLog
	id        string
	broker    int32
	sent, now scheduler.Instant
}

// GroupResponse begins to check a response that has come now, to a request that was sent then.
// Home is the group's partition of __consumer_offsets.
func (c *Checker) GroupResponse(
	group string, home event.Partition, broker int32, sent, now scheduler.Instant,
) *GroupResponse {
	c.Now = now
	l := c.CoordinatorLog(c.Intern(home))
	c.FollowCoordinators()
	r := &GroupResponse{c, l, group, broker, sent, now}
	if c.ledger.IsCoordinated() {
		r.checkLoaded()
	}
	return r
}

// checkLoaded requires that the broker has loaded the group.
func (r *GroupResponse) checkLoaded() {
	c, p := r.checker, r.log.Partition
	check, cause := c.ledger.Compare(judge.I31), c.Did(r.broker, "sent the response")
	own := c.Find(r.broker, p)
	if own != nil && own.Role == logmodel.Leading && own.Since < r.sent &&
		r.log.loaded[r.broker] < own.Since && !check.Waives(judge.CoordinatorLoading, true) {
		check.Fail("P7", cause, "broker %d accepted a request of group %s while it loaded %s",
			r.broker, r.id, p.ID)
	}
}

// checkAuthority requires that the broker had no successor at work.
func (r *GroupResponse) checkAuthority() {
	c, p := r.checker, r.log.Partition
	check, cause := c.ledger.Compare(judge.I31), c.Did(r.broker, "sent the response")
	epoch := int32(logmodel.None)
	for _, l := range p.Leaders {
		if l.Node == r.broker {
			epoch = max(epoch, l.Epoch)
		}
	}
	for _, l := range p.Leaders {
		isSuccessor := l.Epoch > epoch && l.T < r.sent
		if isSuccessor && !check.Waives(judge.CoordinatorDeposed, true) {
			check.Fail("P7", cause, "broker %d accepted a request of group %s that was sent at %s, "+
				"though broker %d has led %s from %s on", r.broker, r.id, judge.Seconds(r.sent),
				l.Node, p.ID, judge.Seconds(l.T))
			return
		}
	}
}

// IsDeposed reports whether the broker may have had a successor when it handled the request.
func (r *GroupResponse) IsDeposed() bool {
	if r == nil {
		return false
	}
	for i := len(r.log.Partition.Leaders) - 1; i >= 0; i-- {
		if l := r.log.Partition.Leaders[i]; l.Node != r.broker || l.T <= r.sent {
			return l.Node != r.broker
		}
	}
	return false
}

// stateSince returns the earliest time whose state the response may show.
func (r *GroupResponse) stateSince() scheduler.Instant {
	if r.IsDeposed() {
		return 0
	}
	return r.sent
}

// check is for content that needs a confirmation of the coordinator's leadership.
func (r *GroupResponse) check(t timeline, matches func(*version) bool, describe func() string) {
	if r.checker.ledger.IsCoordinated() {
		r.checkAuthority()
	}
	r.checkContent(t, matches, describe)
}

// checkContent looks for the response's content in a timeline.
func (r *GroupResponse) checkContent(
	t timeline, matches func(*version) bool, describe func() string,
) {
	c, p := r.checker, r.log.Partition
	check := c.ledger.Compare(judge.I31)
	ever, current := t.find(r.sent, matches)
	switch {
	case current, c.IsIncomplete(judge.I31, r.log, r.id, r.stateSince()):
	case check.Waives(judge.CoordinatorDeposed, ever && r.IsDeposed()):
	case check.Waives(judge.OffsetsLost, r.IsDeposed() && !p.Committed.IsWhole(p)):
	default:
		cause := fmt.Sprintf("broker %d sent the response to a request of %s", r.broker,
			judge.Seconds(r.sent))
		verdict := "which matches no committed record"
		if ever {
			verdict = "which a committed record had replaced before the request"
		}
		check.Fail("P7", cause, "the coordinator of group %s reports that %s, %s",
			r.id, describe(), verdict)
	}
}

// Epoch checks a response that has a member's epoch and no assignment. P7 lets a deposed
// coordinator repeat an epoch that the member once had.
func (r *GroupResponse) Epoch(member string, epoch int32) {
	if r == nil {
		return
	}
	t := r.log.Group(r.id).assignments[member]
	matches := func(v *version) bool { return v.number == int64(epoch) }
	if ever, _ := t.find(r.sent, matches); ever && r.IsDeposed() {
		return
	}
	r.checkContent(t, matches,
		func() string { return fmt.Sprintf("%s is in epoch %d", member, epoch) })
}

// Assignment checks a member's assignment in an epoch or generation.
func (r *GroupResponse) Assignment(member string, epoch int32, units []coordlog.Unit) {
	if r == nil {
		return
	}
	text := r.checker.unitsText(units)
	r.check(r.log.Group(r.id).assignments[member],
		func(v *version) bool { return v.number == int64(epoch) && v.text == text },
		func() string { return fmt.Sprintf("%s has [%s] in epoch %d", member, text, epoch) })
}

// Offset checks an offset that was fetched or committed; -1 also one that was deleted.
func (r *GroupResponse) Offset(p event.Partition, offset int64, metadata string) {
	if r == nil {
		return
	}
	r.check(r.log.Group(r.id).offsets[p], func(v *version) bool {
		return v.number == offset && v.text == metadata
	}, func() string {
		return fmt.Sprintf("%s has offset %d with metadata %q", p, offset, metadata)
	})
}

// Deleted checks that the group was deleted with all its offsets.
func (r *GroupResponse) Deleted() {
	if r == nil {
		return
	}
	r.check(r.log.Group(r.id).presence,
		func(v *version) bool { return v.number == absent },
		func() string { return "it is deleted" })
}

// Unused checks the response to a request that only a group without members allows.
func (r *GroupResponse) Unused() {
	if r == nil {
		return
	}
	r.check(r.log.Group(r.id).presence,
		func(v *version) bool { return v.number <= 0 },
		func() string { return "it has no members" })
}

// Used checks the rejection of a request because the group has members, or one that reads a topic.
// The caller knows that no member has joined without a committed record.
func (r *GroupResponse) Used() {
	if r == nil {
		return
	}
	r.check(r.log.Group(r.id).presence,
		func(v *version) bool { return v.number > 0 },
		func() string { return "it has members" })
}

// Rebalanced compares two offsets that were fetched during the one rebalance of a classic group
// that this response ends. No client has committed or deleted an offset between them.
//
// The group may have expired just before its member joined. The first fetch still returns the
// offset if that deletion is not committed yet. Offset rejects that fetch if it was committed.
func (r *GroupResponse) Rebalanced(p event.Partition, first, second int64) {
	if r == nil || first == absent || r.wasDeletedWithGroup(p) {
		return
	}
	c := r.checker
	if check := c.ledger.Compare(judge.I31); second == absent {
		check.Fail("P7", c.Did(r.broker, "deleted it"),
			"offset %d of %s expired while group %s was rebalancing", first, p, r.id)
	}
}

// Shutdown checks the heartbeat response of a streams member that has been in its group since
// before a request to shut the application down, which was sent to a broker at a time. No record
// has that request, so it binds the coordinator only until the next load.
func (r *GroupResponse) Shutdown(broker int32, requested scheduler.Instant, hasStatus bool) {
	if r == nil || r.broker != broker || r.log.loadedAt >= requested {
		return
	}
	c := r.checker
	if check := c.ledger.Compare(judge.I31); !hasStatus {
		check.Fail("P7", c.Did(r.broker, "responded without SHUTDOWN_APPLICATION"),
			"a member of group %s keeps running after the shutdown request of %s", r.id,
			judge.Seconds(requested))
	}
}

// InUse reports a deletion that succeeded though the client's own member of a classic group, which
// has a session longer than any run, has neither left nor lost its record.
func (r *GroupResponse) InUse(what string) {
	if r == nil {
		return
	}
	c, p := r.checker, r.log.Partition
	lost := r.log.mayHaveLost(r.log.Group(r.id)) || p.Committed.Valid > 0 && r.IsDeposed()
	if !c.IsIncomplete(judge.I31, r.log, r.id, r.stateSince()) &&
		!c.ledger.Waives(judge.I31, judge.OffsetsLost, lost) {
		c.ledger.Compare(judge.I31).Fail("P7", c.Did(r.broker, "deleted it"),
			"%s of group %s was deleted while a member used it", what, r.id)
	}
}

// ShareStart checks that a share-partition was initialized at an offset; -1: that it was deleted.
func (r *GroupResponse) ShareStart(topicID [16]byte, partition int32, start int64) {
	if r == nil {
		return
	}
	c, want := r.checker, start+1
	if start < 0 {
		want = absent
	}
	x := c.ShareLog(coordlog.ShareKey{
		Group: r.id, TopicID: string(topicID[:]), Partition: partition,
	})
	matches := func(v *version) bool { return v.number == want }
	if _, current := x.starts.find(r.sent, matches); !current &&
		(c.ledger.Waives(judge.I31, judge.RecordsLost, len(x.lost) > 0) ||
			c.ledger.Waives(judge.I31, judge.OffsetsLost, c.hasLostGroup(r.id))) {
		return
	}
	r.check(x.starts, matches, func() string {
		return fmt.Sprintf("its start offset in partition %d is %d", partition, start)
	})
}
