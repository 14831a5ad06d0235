package raft

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// restartReason runs the check on a machine, and returns as soon as it has a result.
func (m *machine) restartReason() string {
	var result *string
	m.node.Post(func() { m.proc.raft.WouldLoseQuorum(func(reason string) { result = &reason }) })
	for range 2000 {
		if m.c.run(time.Millisecond); result != nil {
			return *result
		}
	}
	m.c.fail("node %d has no result after 2 seconds", m.id)
	return ""
}

// replaceDisk restarts a dynamic voter at once, with an empty directory of another id.
func (m *machine) replaceDisk() {
	m.wipe()
	m.platter, m.store = platter{}, electionState{leader: none, voted: none}
	cfg := m.dynamicConfig()
	cfg.DirectoryID = [16]byte{99}
	m.startWith(cfg.withDefaults())
}

// threeVoters returns a machine that asks and a follower to harm. The seed decides whether the
// first one leads, and how far the long polls have run.
func threeVoters(t *testing.T, seed uint64) (asker, follower *machine) {
	c := newDynamicCluster(t, seed, 3, 0, false)
	leader := c.awaitLeader().m.id
	c.awaitCaughtUp()
	asker, follower = c.machines[(leader+int32(seed%2))%3], c.machines[(leader+2)%3]
	if reason := asker.restartReason(); reason != "" {
		c.fail("a healthy quorum: %s", reason)
	}
	c.run(time.Duration(seed) * 25 * time.Millisecond)
	return asker, follower
}

func TestRestartIsUnsafeRightAfterAnotherVoterIsLost(t *testing.T) {
	for name, lose := range map[string]func(*machine){
		"stopped":  func(m *machine) { m.stop(false) },
		"new disk": (*machine).replaceDisk,
	} {
		for seed := range uint64(20) {
			asker, follower := threeVoters(t, seed)
			lose(follower)
			asker.c.run(5 * time.Millisecond) // its last fetch may still be on the network
			want := fmt.Sprintf("down or lagging: %d", follower.id)
			if reason := asker.restartReason(); !strings.HasSuffix(reason, want) {
				t.Errorf("%s, seed %d: the reason is %q, want %q", name, seed, reason, want)
			}
		}
	}
}

func TestRestartIsUnsafeUntilANewDiskHasJoined(t *testing.T) {
	for seed := range uint64(20) {
		asker, follower := threeVoters(t, seed)
		c := asker.c
		c.autoJoin = true // only for the node that restarts
		follower.replaceDisk()
		c.run(5 * time.Millisecond)
		c.await("a safe restart", func() bool { return asker.restartReason() == "" })
		if !follower.proc.raft.isVoter {
			c.fail("the restart is safe with the voters %v", asker.proc.raft.Voters())
		}
		asker.stop(false)
		c.awaitLeader()
	}
}

func TestRestartIsSafeWithTwoVotersIfTheThirdIsGoneForGood(t *testing.T) {
	asker, follower := threeVoters(t, 1)
	follower.replaceDisk() // it stays an observer
	asker.c.mustChange(false, follower.id)
	asker.c.run(rejoinWait)
	if reason := asker.restartReason(); reason != "" {
		t.Error(reason)
	}
}
