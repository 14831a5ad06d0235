package run

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// passesWith runs a schedule, which must pass and use the features.
func passesWith(t *testing.T, s *schedule.Schedule, features ...Feature) {
	t.Helper()
	r := Run(s, RunOptions{})
	if r.Verdict() != Passed {
		t.Fatalf("%s: %s\n%s%s", r.Verdict(), r.Reason(), s, r.Stack)
	}
	for _, f := range features {
		if r.Stats.Features[f] == 0 {
			t.Errorf("the run has not used %s:\n%s", f, s)
		}
	}
}

func TestSequencesWrapInAndAfterABatch(t *testing.T) {
	for records, want := range map[int]Feature{1: wrapAfterBatch, 50: wrapInBatch} {
		s := calm()
		p := &s.Options.Producers[0]
		p.Acks, p.Idempotent, p.Records, p.Wrap = -1, true, records, 3
		passesWith(t, s, want)
	}
}

func TestMembersRevokeLateAndCommitForEarlierAssignments(t *testing.T) {
	for _, protocol := range []string{"", schedule.NativeProtocol, schedule.BothProtocols} {
		for _, cooperative := range []bool{false, true} {
			g := schedule.PlainGroup()
			g.Members, g.Protocol, g.Cooperative = 3, protocol, cooperative
			g.Session, g.Rebalance, g.Churn = time.Second, 500*time.Millisecond, 4*time.Second
			g.Revoke, g.Stale = 3*g.Rebalance, true
			s := calmGroup(g)
			s.Options.For, s.Options.Topics[0].Partitions = 40*time.Second, 4
			s.Options.Thin(time.Second)
			passesWith(t, s, lateRevocation, missedRevocation, earlierEpochCommit)
		}
	}
}

func TestThreadsRevokeLateAndCommitForEarlierAssignments(t *testing.T) {
	s := calmGroup(schedule.PlainGroup())
	s.Options.For = 30 * time.Second
	s.Options.Thin(time.Second)
	c := &s.Options.Cluster
	c.Threads, c.ThreadCommits, c.ThreadStale, c.ThreadRevoke = 3, 1, 1, 3*time.Second
	passesWith(t, s, lateRevocation, missedRevocation, earlierEpochCommit, earlierPartitionsCommit)
}
