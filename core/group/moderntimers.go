package group

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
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
// wait for what it has. Each change of the member's place calls it.
func (c *modernGroup[A, X]) resetRevocation(mb *modernMember[A, X]) {
	t := c.timers.of(mb.id)
	stopAll(t.rebalance)
	// A classic member has the join timer instead. A static member that is away has revoked.
	if mb.state == unrevoked && !mb.isClassic() && mb.epoch != leaveStaticEpoch {
		t.rebalance = c.fenceAfter(millis(mb.rebalanceTimeout), mb.id, event.ReasonRebalanceTimeout)
	}
}

// fenceAfter returns a timer that removes a member. If the removal cannot be appended, the same
// timer retries, so only what would have stopped it in time still saves the member.
//
// Counter-example if the session timer retried: a member does not revoke, and its removal fails.
// Its next heartbeat resets the session, and other members wait for its partitions for ever.
func (c *modernGroup[A, X]) fenceAfter(
	d time.Duration, id string, why event.Reason,
) (timer scheduler.Timer) {
	return c.machine.after(d, func() {
		if c.gone {
			return
		}
		mb := c.members[id]
		invariant.Check(mb != nil, "a timer outlived member %q of group %q", id, c.group.id)
		if c.typ.remove([]*modernMember[A, X]{mb}, why, nil) != nil {
			timer.Reset(retryFencing)
		}
	})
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
