package group

import (
	"fmt"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/twmb/franz-go/pkg/kerr"
)

// heartbeat is a heartbeat to a modernGroup in progress. All that it decides becomes records, which
// are appended as one batch or not at all; until then the group does not change.
type heartbeat[A assignable[A], X memberMetadata[X]] struct {
	memberRequest
	modern  *modernGroup[A, X] // the machine does not have a new group before commit
	records []coordinator.Record

	was, is  *modernMember[A, X]
	replaces *modernMember[A, X] // the static member whose place it takes, or nil
	isNew    bool                // it is not in the group yet, and replaces no member
	isBehind bool                // it has missed the response with its epoch

	epoch       int32        // of the group, after this heartbeat
	bumped      event.Reason // why epoch rose; zero if it did not
	isDelayed   bool         // the type of group wants no assignment yet
	isThrottled bool         // an assignment is due, but the last one is too recent
	hasAssigned bool
	hasMoved    bool

	extraBytes int64 // of memory that the type of group adds with this heartbeat
}

// heartbeatSteps is what a type of group decides in a heartbeat, in the order of the calls.
type heartbeatSteps[A assignable[A], X memberMetadata[X]] interface {
	// mayBeBehind reports whether the member may use its previous epoch: it reports nothing that it
	// could not have if only the response with the new epoch was lost.
	mayBeBehind() bool
	// update validates the rest of the request, and puts the member's metadata into is.
	update() error
	// maybeBump calls bump if a new assignment is due.
	maybeBump() error
	// assign computes the target assignment of these members.
	assign(members []*modernMember[A, X]) map[string]A
	// reconcile returns the member after one step towards a target; is itself if there is no step.
	reconcile(epoch int32, target A) (*modernMember[A, X], error)
}

// run appends what the heartbeat decides. committed runs when that is committed, unless run fails.
// The caller must then call release.
func (h *heartbeat[A, X]) run(s heartbeatSteps[A, X], committed func(error)) error {
	joins := h.memberEpoch == 0
	if joins {
		if err := h.modern.checkRoom(h.memberID, h.instanceID); err != nil {
			return err
		}
	}
	if err := h.find(joins); err != nil {
		return err
	}
	if err := h.checkEpoch(s); err != nil {
		return err
	}
	if err := h.subscribe(s); err != nil {
		return err
	}
	if err := h.admitMember(); err != nil {
		return err
	}
	if err := h.follow(s); err != nil {
		return err
	}
	if err := h.commit(committed); err != nil {
		return err
	}
	h.modern.resetSession(h.is)
	if h.hasMoved {
		h.modern.resetRevocation(h.is)
	}
	if h.modern.machine.isCostly() {
		h.checkInvariants()
	}
	return nil
}

// release has committed run for a heartbeat that has appended nothing. A response without an
// assignment only repeats the member's epoch, so it waits for no record and no witness.
func (h *heartbeat[A, X]) release(hasAssignment bool, committed func(error)) {
	switch m := h.modern.machine; {
	case len(h.records) > 0:
	case hasAssignment || h.is.epoch != h.memberEpoch:
		m.whenAssigned(h.groupID, committed)
	default:
		m.log.Await(0, coordinator.NoWitness, committed)
	}
}

// find looks up the member. A static member that is back takes over the records of the old one.
func (h *heartbeat[A, X]) find(joins bool) (err error) {
	c := h.modern
	if h.was, h.replaces, err = c.memberFor(&h.memberRequest, joins); err != nil {
		return err
	}
	h.epoch, h.isNew = c.epoch, h.replaces == nil && c.members[h.was.id] == nil
	if old := h.replaces; old != nil {
		h.add(c.memberTombstones(old.id)...)
		h.add(c.typ.memberRecord(h.was), c.typ.targetRecord(h.was.id, c.target[old.id]),
			c.typ.currentRecord(h.was))
	}
	return nil
}

func (h *heartbeat[A, X]) add(records ...coordinator.Record) {
	h.records = append(h.records, records...)
}

// checkEpoch fences a member that sends another epoch than its own. It may send the previous one if
// the response with the new one was lost.
func (h *heartbeat[A, X]) checkEpoch(s heartbeatSteps[A, X]) error {
	got, want := h.memberEpoch, h.was.epoch
	if got == 0 || got == want {
		return nil
	}
	if h.isBehind = got < want && got == h.was.previousEpoch && s.mayBeBehind(); h.isBehind {
		return nil
	}
	return refusal{kerr.FencedMemberEpoch, fmt.Sprintf(
		"the member's epoch is %d, not %d: it must revoke all its partitions and rejoin", want,
		got)}
}

// subscribe stores what the member reports about itself, and bumps the group epoch if an assignment
// is due.
func (h *heartbeat[A, X]) subscribe(s heartbeatSteps[A, X]) error {
	h.is = h.was.updatedBy(&h.memberRequest)
	if err := s.update(); err != nil {
		return err
	}
	if h.isNew || !h.is.sameMetadata(h.was) {
		h.add(h.modern.typ.memberRecord(h.is))
	}
	return s.maybeBump()
}

// bump raises the group epoch by one. record has the new epoch.
func (h *heartbeat[A, X]) bump(why event.Reason, record coordinator.Record) {
	invariant.Check(h.bumped == 0, "a heartbeat bumps the epoch of group %q twice", h.groupID)
	if h.isNew && why == event.ReasonSubscription {
		why = event.ReasonJoined
	}
	h.epoch, h.bumped = h.epoch+1, why
	h.add(record)
}

// topicsMayDiffer reports whether a topic has changed since the group last compared its hash.
func (h *heartbeat[A, X]) topicsMayDiffer() bool {
	return h.modern.checkedAt != h.modern.machine.coordinator.topicsAt
}

// follow computes a new target assignment if one is due, and moves the member a step towards it.
func (h *heartbeat[A, X]) follow(s heartbeatSteps[A, X]) error {
	c := h.modern
	switch {
	case h.isDelayed:
		var none A
		return h.step(s, c.assignmentEpoch, none)
	case c.assignmentEpoch >= h.epoch:
	case c.mayAssign() && !c.waitsForRoom():
		targets, err := h.storeTargets(s)
		if err == nil {
			return h.step(s, h.epoch, targets[h.is.id])
		}
		if h.isNew {
			return err
		}
		h.isThrottled = true // the members keep what they have until there is room
	default:
		h.isThrottled = true
	}
	return h.step(s, c.assignmentEpoch, h.oldTarget(h.is.id))
}

// oldTarget returns a member's target until now. A member that takes a static member's place takes
// its target.
func (h *heartbeat[A, X]) oldTarget(id string) A {
	if h.replaces != nil && id == h.is.id {
		id = h.replaces.id
	}
	return h.modern.target[id]
}

// storeTargets computes the target assignment of the group epoch, and stores what has changed.
func (h *heartbeat[A, X]) storeTargets(s heartbeatSteps[A, X]) (map[string]A, error) {
	c := h.modern
	members := c.membersAfter(h.is, h.replaces)
	targets := s.assign(members)
	invariant.Check(len(targets) <= len(members), "group %q: a target is for no member", h.groupID)
	if err := h.admitTargets(targets); err != nil {
		return nil, err
	}
	for _, mb := range members {
		_, isStored := c.target[mb.id]
		isStored = isStored || h.replaces != nil && mb == h.is // by find
		if !isStored || !h.oldTarget(mb.id).samePartitions(targets[mb.id]) {
			h.add(c.typ.targetRecord(mb.id, targets[mb.id]))
		}
	}
	h.add(c.targetMetadataRecord(h.epoch, c.machine.now()))
	h.hasAssigned = true
	return targets, nil
}

// step moves the member towards a target.
func (h *heartbeat[A, X]) step(s heartbeatSteps[A, X], epoch int32, target A) error {
	next, err := s.reconcile(epoch, target)
	if err != nil || next == h.is {
		return err
	}
	invariant.Check(next.epoch == epoch || next.epoch == h.is.epoch,
		"group %q: a member goes from epoch %d to %d, not %d", h.groupID, h.is.epoch,
		next.epoch, epoch)
	if h.isBehind {
		next.previousEpoch = h.is.previousEpoch // it may miss this response, too
	}
	if !next.samePlace(h.is) || next.previousEpoch != h.is.previousEpoch {
		h.add(h.modern.typ.currentRecord(next))
		h.is, h.hasMoved = next, true
	}
	return nil
}

// commit appends the records. Replaying them creates a new group, so modern may change. Without
// records committed does not run.
func (h *heartbeat[A, X]) commit(committed func(error)) error {
	m := h.modern.machine
	if old := m.classic(h.groupID); old != nil {
		old.interrupt()
	}
	if len(h.records) > 0 {
		if err := m.log.Append(h.records, committed); err != nil {
			return appendError(err)
		}
	}
	stored, ok := membersOf[interface{ modern() *modernGroup[A, X] }](m, h.groupID)
	invariant.Check(ok, "the records of a heartbeat have not created group %q", h.groupID)
	c := stored.modern()
	if c != h.modern && c.size() > 1 {
		c.startTimers() // of the members that a classic group has left to it
	}
	invariant.Check(c.epoch == h.epoch,
		"group %q has epoch %d, not %d", h.groupID, c.epoch, h.epoch)
	invariant.Check(c.members[h.is.id] != nil, "group %q has not stored its member", h.groupID)
	h.modern, c.checkedAt = c, m.coordinator.topicsAt
	h.emitEvents()
	return nil
}

func (h *heartbeat[A, X]) emitEvents() {
	c, r := h.modern, h.modern.report()
	if h.replaces != nil {
		r.joined(h.is.id, h.replaces.id)
	} else if h.isNew {
		r.joined(h.is.id, "")
	}
	if h.bumped != 0 {
		r.rebalances(h.is.id, h.bumped, c.epoch)
	}
	if h.hasAssigned {
		r.reached(event.GroupAssigned, c.epoch, c.size())
	}
	if (h.hasMoved || h.hasAssigned) && c.stableEpoch != c.epoch && c.typ.isStable() {
		c.stableEpoch = c.epoch
		r.reached(event.GroupStable, c.epoch, c.size())
	}
}
