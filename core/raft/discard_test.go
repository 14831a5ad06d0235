package raft

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
)

func TestVoterDiscardsUnusableFilesAndDoesNotHelpToElect(t *testing.T) {
	raiseLastEpoch := func(m *machine) {
		name := m.lastFile(segmentSuffix)
		log := slices.Clone(m.disk.Peek(name))
		var last record.Batch
		for rest := log; len(rest) > 0; {
			last, rest, _ = record.Parse(rest)
		}
		last.SetLeaderEpoch(last.LeaderEpoch() | 1<<20)
		m.disk.Overwrite(name, log)
	}
	for name, harm := range map[string]func(m *machine){
		"snapshot":   func(m *machine) { fileDamages["bit"](m, m.lastFile(checkpointSuffix)) },
		"unreadable": func(m *machine) { fileDamages["unreadable"](m, m.lastFile(segmentSuffix)) },
		"epoch":      raiseLastEpoch,
	} {
		t.Run(name, func(t *testing.T) {
			c := electNobodyAfter(t, 1, func(m *machine) {
				if name == "snapshot" {
					m.node.Post(m.proc.takeSnapshot)
					m.c.run(time.Second)
				}
				m.stop(true)
				m.disk.Lose(committedFile) // the probation must not depend on it
				harm(m)
			})
			if len(c.machines[1].disk.NamesIn(metadataDir+"/damaged-1/")) == 0 {
				c.fail("the node has kept no copy")
			}
		})
	}
}

func TestVoterWithACorruptQuorumStateBeginsOnProbation(t *testing.T) {
	for _, voters := range []int{1, 3} {
		c := newControllers(t, 1, voters, voters, false)
		c.awaitCaughtUp()
		m := c.machines[0]
		m.stop(false)
		fileDamages["cut"](m, quorumStateName)
		c.cutOff(m.id)
		m.start(voters)
		if c.run(5 * time.Second); errors.Is(m.refused, ErrQuorumState) != (voters == 1) {
			c.fail("of %d voters, the corrupt one starts with %v", voters, m.refused)
		}
		if voters == 1 {
			continue
		}
		if !m.proc.raft.onProbation() {
			c.fail("the voter has guessed its votes")
		}
		c.heal()
		c.await("end of the probation", m.proc.raft.MayVote)
		c.run(time.Second)
		if _, err := parseQuorumState(m.disk.PeekDurable(quorumStateName)); err != nil {
			c.fail("%v", err)
		}
	}
}

func TestOnlyVoterDiscardsNothing(t *testing.T) {
	for _, damage := range []string{"bit", "unreadable"} {
		c := newControllers(t, 1, 1, 1, false)
		m := c.awaitLeader().m
		c.commitSome(true)
		m.stop(false)
		fileDamages[damage](m, m.lastFile(checkpointSuffix))
		before := slices.Clone(m.disk.Names())
		m.start(1)
		if c.run(time.Second); m.refused == nil || !slices.Equal(before, m.disk.Names()) {
			c.fail("%s: the start ends with %v and the files %v", damage, m.refused, m.disk.Names())
		}
	}
}

// The log that is left names only the first voter, which was the leader.
func TestFirstVoterOfAGrownQuorumFetchesItsCorruptLog(t *testing.T) {
	c := newDynamicCluster(t, 1, 1, 2, true)
	m := c.awaitLeader().m
	c.commitSome(false)
	for id := int32(1); id <= 2; id++ {
		c.change(true, id, func(int16) {})
		c.run(5 * time.Second)
	}
	if len(m.proc.raft.voters) != 3 {
		c.fail("the quorum has not grown")
	}
	m.stop(false)
	m.damageLog()
	c.cutOff(m.id)
	m.start(0)
	c.run(10 * time.Second)
	c.heal()
	c.awaitCaughtUp()
	c.await("end of the probation", m.proc.raft.MayVote)
}

func TestNoBitChangesTheElectionStateUnnoticed(t *testing.T) {
	for version, e := range []electionState{
		{epoch: 14, leader: 2, voted: 1, memory: forgotten},
		{epoch: 14, leader: none, voted: 1, votedDir: [16]byte{7}},
	} {
		file := appendQuorumState(nil, e, quorum{version: int16(version)})
		for bit := range 8 * len(file) {
			b := slices.Clone(file)
			b[bit/8] ^= 1 << (bit % 8)
			if got, err := parseQuorumState(b); err == nil && got != e {
				t.Errorf("%s passes for valid", b)
			}
		}
	}
}

func TestNodeStopsOnlyIfItsOwnClusterIDIsCorrupt(t *testing.T) {
	for _, voters := range []int{1, 3} {
		c := newClusterOn(t, 1, voters, 1, true)
		c.awaitCaughtUp()
		m := c.machines[0]
		cfg := m.proc.raft.cfg
		cfg.ClusterID = "tesu"
		m.stop(false)
		m.startWith(cfg)
		if c.run(20 * time.Second); errors.Is(m.refused, ErrClusterID) != (voters == 3) {
			c.fail("of %d voters, the corrupt one ends with %v", voters, m.refused)
		}
	}
}
