package raft

import (
	"testing"
	"time"
)

func TestFormerObserversWaitForTheOldVoter(t *testing.T) {
	for seed := range uint64(10) {
		c := newControllers(t, seed, 3, 0, false)
		for _, m := range c.machines {
			c.controllers = m.id == 0
			m.start(1)
		}
		c.awaitCaughtUp()
		c.machines[1].stop(false)
		c.machines[2].stop(false)
		c.commitMore()
		c.machines[0].stop(false)
		c.controllers = true
		c.machines[1].start(3)
		c.machines[2].start(3)
		if c.run(30 * time.Second); c.leader() != nil {
			c.fail("the former observers have elected a leader")
		}
		c.machines[0].start(3)
		c.awaitCaughtUp()
	}
}

// The operator edits the voters down to one that lags, and does not run a recovery.
func TestRemovedVoterKeepsWhatTheLastOneLacks(t *testing.T) {
	for seed := range uint64(10) {
		c := newControllers(t, seed, 3, 3, false)
		c.awaitCaughtUp()
		c.machines[0].stop(true)
		c.machines[2].stop(true)
		c.machines[1].stop(true)
		c.machines[1].start(3)
		c.machines[2].start(3)
		c.commitMore() // in an epoch that 0 has not heard of
		c.run(time.Second)
		c.machines[1].stop(false)
		c.machines[2].stop(false)
		c.rewind(inspect(t, c.world, c.machines[0].disk).End.EndOffset)
		c.machines[0].start(1)
		c.commitMore()
		c.commitMore()
		c.rewind(c.end)
		c.awaitRefusal(c.machines[1], func() { c.machines[1].start(1) })
	}
}
