package raft

import (
	"testing"
	"time"
)

// newControllers is a quorum of static voters on real files, of which the first so many are up.
func newControllers(t failer, seed uint64, voters, up int, areFormatted bool) *cluster {
	c := newClusterOn(t, seed, 0, 0, true)
	c.controllers = true
	for i := range voters {
		c.addMachine(seed, int32(i))
		if m := c.machines[i]; areFormatted {
			m.node.Post(func() { WriteFormatted(m.disk, func(error) {}) })
		}
	}
	c.run(time.Second)
	for _, m := range c.machines[:up] {
		m.start(voters)
	}
	return c
}

// wipe is the loss of a voter's disk, or of its volume's mount.
func (m *machine) wipe() {
	m.stop(true)
	m.disk.Wipe()
}

func TestNewClusterOfEmptyVotersElectsALeader(t *testing.T) {
	for seed := range uint64(20) {
		c := newControllers(t, seed, 3, 3, false)
		c.await("leader", func() bool { return c.leader() != nil })
		if now := time.Duration(c.world.Now()); now > 5*time.Second {
			c.fail("the first election took %v", now)
		}
		c.awaitCaughtUp()
	}
}

// electNobodyAfter has records committed by 0 and 1 while 2 is down, does harm to 1 once 0 has lost its power, and fails if 1 and 2 elect
// a leader. Then it starts 0, with which 1 gets back what it had.
func electNobodyAfter(t *testing.T, seed uint64, harm func(m *machine)) *cluster {
	c := newControllers(t, seed, 3, 3, false)
	c.awaitCaughtUp()
	c.machines[2].stop(false)
	c.awaitLeader()
	before := c.end
	c.await("record on 0 and 1", func() bool { c.append(); return c.end > before+10 })
	c.run(3 * time.Second)
	epochs := len(c.leaders)
	c.machines[0].stop(true)
	harm(c.machines[1])
	c.machines[1].start(3)
	c.machines[2].start(3)
	c.run(time.Minute)
	if len(c.leaders) != epochs {
		c.fail("a voter that has lost records has helped to elect a leader")
	}
	c.machines[0].start(3)
	c.awaitCaughtUp()
	c.await("end of the probation", func() bool { return !c.machines[1].proc.raft.onProbation() })
	return c
}

// A topic is committed by 0 and 1 while 2 is down. The power fails, and 1 comes back without its volume: 1 and 2 must not elect a
// leader that has never heard of the topic.
func TestVoterWithAnEmptyDiskDoesNotHelpToElect(t *testing.T) {
	for seed := range uint64(20) {
		c := electNobodyAfter(t, seed, (*machine).wipe)
		c.machines[0].stop(true) // the one that was wiped counts again
		c.await("successor", func() bool { return c.leader() != nil })
	}
}

// Only the operator can tell a new cluster from one that has lost two disks. Unless the operator
// has formatted the directories, the cluster waits for its last voter.
func TestNewClusterWaitsForItsLastVoterUnlessFormatted(t *testing.T) {
	c := newControllers(t, 1, 3, 2, false)
	c.run(time.Minute)
	if len(c.leaders) > 0 {
		c.fail("two empty voters of three have elected a leader")
	}
	c.machines[2].start(3)
	c.awaitCaughtUp()

	c = newControllers(t, 1, 3, 2, true)
	c.await("leader of two formatted voters", func() bool { return c.leader() != nil })
	c.machines[2].start(3)
	c.awaitCaughtUp()
}

// An operator who replaces a disk says that it is gone, and not that the others may forget what was on it.
func TestReplacedDiskDoesNotHelpToElectEither(t *testing.T) {
	c := newControllers(t, 1, 3, 3, true)
	c.awaitCaughtUp()
	c.machines[2].stop(false)
	before := c.end
	c.await("record on 0 and 1", func() bool { c.append(); return c.end > before+10 })
	epochs := len(c.leaders)
	c.machines[0].stop(true)
	m := c.machines[1]
	m.wipe()
	m.node.Post(func() { WriteFormatted(m.disk, func(error) {}) })
	c.run(time.Second)
	m.start(3)
	c.machines[2].start(3)
	c.run(time.Minute)
	if len(c.leaders) != epochs {
		c.fail("a replaced disk has helped to elect a leader")
	}
	c.machines[0].start(3)
	c.awaitCaughtUp()
}

// The leader goes silent while a voter of four is on probation. The two others need its pre-vote.
func TestVoterOnProbationGrantsAPreVoteAfterTheFetchTimeout(t *testing.T) {
	c := newControllers(t, 1, 4, 4, true)
	c.awaitCaughtUp()
	old := c.awaitLeader().m
	m := c.machines[(old.id+1)%4]
	m.wipe()
	c.cutOff(m.id) // the others cannot end its probation
	delete(c.cut, [2]int32{m.id, old.id})
	delete(c.cut, [2]int32{old.id, m.id})
	m.start(4)
	c.await("first fetch", func() bool {
		if m.proc == nil || m.proc.raft == nil {
			return false
		}
		s, ok := m.proc.raft.state.(*follower)
		return ok && s.fetched
	})
	c.cutOff(m.id)
	before := c.end
	c.await("records that it lacks", func() bool { c.append(); return c.end > before+10 })
	c.heal()
	c.cutOff(old.id)
	if c.run(time.Second); !m.proc.raft.onProbation() {
		t.Fatal("the probation has ended too early for this test")
	}
	c.await("successor", func() bool { p := c.leader(); return p != nil && p.m != old })
}

// The two other voters have reported their logs in an election that they could not finish. A vote
// from a mount point would leave no trace on the volume.
func TestVoterOnProbationLeavesAnElectionToThoseThatRemember(t *testing.T) {
	for seed := range uint64(10) {
		c := newControllers(t, seed, 3, 3, false)
		c.awaitCaughtUp()
		m := c.leader().m
		a, b := (m.id+1)%3, (m.id+2)%3
		c.cut[[2]int32{a, b}], c.cut[[2]int32{b, a}] = true, true
		m.wipe()
		m.start(3)
		epochs := len(c.leaders)
		c.run(time.Minute)
		if told := m.proc.raft.probation.told; len(told) != 2 || len(c.leaders) != epochs {
			c.fail("%d new leaders after the reports %v", len(c.leaders)-epochs, told)
		}
		c.heal()
		c.awaitCaughtUp()
	}
}

// The files still list three static voters, but the log has made two of them dynamic.
func TestVoterThatLostTheLogOfAnUpgradeHelpsToElect(t *testing.T) {
	c := newUpgradable(t, 15, true)
	c.awaitCaughtUp()
	c.run(time.Second)
	c.upgrade()
	c.mustChange(false, 2)
	c.run(5 * time.Second)
	for _, m := range c.machines {
		m.stop(false)
	}
	c.machines[0].disk.Lose(metadataDir)
	for _, m := range c.machines[:2] {
		m.start(c.upgradable)
	}
	c.awaitLeader()
}

// Two disks of three are gone for good. The voter that has its own leads on, with the votes of the two others.
func TestLastDiskOfThreeIsElected(t *testing.T) {
	for seed := range uint64(10) {
		c := newControllers(t, seed, 3, 3, false)
		c.awaitCaughtUp()
		for _, m := range c.machines {
			m.stop(true)
		}
		c.machines[1].disk.Wipe()
		c.machines[2].disk.Wipe()
		for _, m := range c.machines {
			m.start(3)
		}
		c.awaitCaughtUp()
		if c.leader().m.id != 0 {
			c.fail("%d leads, which has lost its disk", c.leader().m.id)
		}
	}
}

// Voters lose their disks, one at a time, among all other trouble. The cluster's own checks see to it that none votes twice in an
// epoch, and that no leader lacks what is committed.
func TestLostDisksOfOneVoterAtATimeLoseNothing(t *testing.T) {
	for seed := range uint64(30) {
		voters := 3 + 2*int(seed%2)
		c := newControllers(t, seed, voters, voters, seed%3 == 0)
		c.awaitLeader()
		for range 40 {
			m := c.machines[c.rand.IntN(voters)]
			switch c.rand.IntN(6) {
			case 0:
				m.stop(true)
			case 1:
				m.stop(false)
			case 2:
				c.cutOff(m.id)
			case 3:
				if c.isWhole() {
					m.wipe()
				}
			}
			for range 1 + c.rand.IntN(20) {
				c.append()
				c.run(time.Duration(c.rand.Int64N(int64(200 * time.Millisecond))))
			}
			if c.rand.IntN(2) == 0 {
				c.heal()
			}
			for _, m := range c.machines {
				if c.rand.IntN(2) == 0 {
					m.start(voters)
				}
			}
		}
		c.heal()
		for _, m := range c.machines {
			m.start(voters)
		}
		c.awaitCaughtUp()
	}
}

// isWhole reports whether no voter is without what it once had.
func (c *cluster) isWhole() bool {
	for _, m := range c.machines {
		if m.proc == nil || m.proc.raft == nil || m.proc.raft.onProbation() {
			return false
		}
	}
	return true
}
