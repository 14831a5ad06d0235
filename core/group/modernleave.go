package group

import (
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
)

// leave removes a member that sent a negative epoch. A static member that will be back keeps its
// place until its session ends.
func (c *modernGroup[A, X]) leave(
	mb *modernMember[A, X], epoch int32, committed func(error),
) error {
	if epoch != leaveStaticEpoch {
		return appendError(c.typ.remove([]*modernMember[A, X]{mb}, event.ReasonLeft, committed))
	}
	away := mb.away()
	err := c.machine.log.Append([]coordinator.Record{c.typ.currentRecord(away)}, committed)
	if err == nil {
		c.resetRevocation(away)
		c.report().removed(mb.id, event.ReasonAway)
	}
	return appendError(err)
}

// remove removes members, which makes a new assignment due. answer runs when that is committed.
func (c *modernGroup[A, X]) remove(
	gone []*modernMember[A, X], why event.Reason, answer func(error),
) error {
	if len(gone) == 0 {
		c.machine.whenAssigned(c.group.id, answer) // a successor may have the members
		return nil
	}
	var records []coordinator.Record
	for _, mb := range gone {
		records = append(records, c.memberTombstones(mb.id)...)
	}
	records = append(records, c.typ.removal(gone)...)
	if len(gone) >= len(c.members) {
		// The empty assignment has no time, so the next member waits for no assignment interval.
		records = append(records, c.targetMetadataRecord(c.epoch+1, 0))
	}
	if err := c.machine.log.Append(records, answer); err != nil {
		return err
	}
	r := c.report()
	for _, mb := range gone {
		invariant.Check(c.members[mb.id] == nil, "group %q keeps a removed member", c.group.id)
		r.removed(mb.id, why)
	}
	r.rebalances(gone[0].id, why, c.epoch)
	if c.isEmpty() {
		r.reached(event.GroupEmpty, c.epoch, 0)
	}
	if c.machine.isCostly() {
		c.checkInvariants()
	}
	return nil
}
