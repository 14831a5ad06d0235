package group

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// memberTimers are the timers of a modernGroup, by member id.
type memberTimers map[string]*timersOfMember

type timersOfMember struct {
	session   scheduler.Timer // until it expires
	rebalance scheduler.Timer // until it must have revoked
	join      scheduler.Timer // until a classic member must have rejoined
	sync      scheduler.Timer // and requested its assignment
}

// retryFencing is how soon the coordinator retries a removal that it could not append.
const retryFencing = 500 * time.Millisecond

func (all memberTimers) of(id string) *timersOfMember {
	if all[id] == nil {
		all[id] = &timersOfMember{}
	}
	return all[id]
}

func (all memberTimers) stop(id string) {
	if t := all[id]; t != nil {
		stopAll(t.session, t.rebalance, t.join, t.sync)
		delete(all, id)
	}
}

// resetSession starts a member's session again.
func (c *modernGroup[A, X]) resetSession(mb *modernMember[A, X]) {
	var timeout time.Duration
	if mb.isClassic() {
		timeout = millis(mb.classic.sessionTimeout)
	} else {
		timeout = c.typ.timing().Session
	}
	if t := c.timers.of(mb.id); t.session == nil {
		t.session = c.fenceAfter(timeout, mb.id, event.ReasonSessionTimeout)
	} else {
		t.session.Reset(max(timeout, 0))
	}
}

// resetRevocation gives a member that must revoke its rebalance timeout to do so: other members
// wait for what it has. A classic member has the join timer instead.
func (c *modernGroup[A, X]) resetRevocation(mb *modernMember[A, X]) {
	t := c.timers.of(mb.id)
	stopAll(t.rebalance)
	if mb.state != unrevoked || mb.isClassic() {
		return
	}
	id, epoch := mb.id, mb.epoch
	t.rebalance = c.machine.after(millis(mb.rebalanceTimeout), func() {
		if now := c.members[id]; now != nil && now.state == unrevoked && now.epoch == epoch {
			c.fence(id, event.ReasonRebalanceTimeout)
		}
	})
}

func (c *modernGroup[A, X]) fenceAfter(d time.Duration, id string, why event.Reason) scheduler.Timer {
	return c.machine.after(d, func() { c.fence(id, why) })
}

// fence removes a member, and retries if that cannot be appended now.
func (c *modernGroup[A, X]) fence(id string, why event.Reason) {
	mb := c.members[id]
	if mb == nil || c.gone {
		return
	}
	if c.typ.remove([]*modernMember[A, X]{mb}, why, nil) != nil {
		c.timers.of(id).session.Reset(retryFencing)
	}
}

// startTimers gives each member one session to show that it is alive.
func (c *modernGroup[A, X]) startTimers() {
	for _, mb := range c.sorted() {
		c.resetSession(mb)
		c.resetRevocation(mb)
	}
}

// load implements members.
func (c *modernGroup[A, X]) load() { c.startTimers() }

// unload implements members. No request waits in such a group.
func (c *modernGroup[A, X]) unload(error) {
	c.gone = true
	for _, id := range sortedKeys(c.timers) {
		c.timers.stop(id)
	}
}
