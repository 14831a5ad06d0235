package run

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/internal/checkers/liveness"
	"github.com/lockstep/lockstep/sim/schedule"
)

func TestMembersThatDieLeaveTheirPartitionsToOthers(t *testing.T) {
	for _, protocol := range []string{"", schedule.NativeProtocol, schedule.BothProtocols} {
		g := schedule.PlainGroup()
		g.Members, g.Deaths, g.Protocol = 3, 2, protocol
		r, seen := notes(calmGroup(g))
		if r.Verdict() != Passed || seen["member-died"] != 2 {
			t.Errorf("%q: %s: %s; %d died\n%s", protocol, r.Verdict(), r.Reason(), seen["member-died"], r.Stack)
		}
	}
}

func TestARequestMayHaveSeveralPartitions(t *testing.T) {
	for _, acks := range []int{-1, 0, 1} {
		for _, version := range []int{9, 13} {
			s := calm()
			s.Options.Topics[0].Partitions = 4
			p := &s.Options.Producers[0]
			p.Acks, p.Idempotent, p.Spread, p.Version = acks, false, 3, version
			if r := Run(s, RunOptions{}); r.Verdict() != Passed || r.Stats.Acked < 3 || r.Stats.Acked != r.Stats.Attempted {
				t.Errorf("acks=%d, version %d: %s: %s; %d of %d acknowledged\n%s", acks, version, r.Verdict(), r.Reason(), r.Stats.Acked, r.Stats.Attempted, r.Stack)
			}
		}
	}
}

func TestProducersWriteAgainWhenAllIsWell(t *testing.T) {
	s := calm()
	before := Run(s, RunOptions{})
	s.Options.Encore = true
	after := Run(s, RunOptions{})
	most := int64(0)
	for _, p := range s.Options.Producers {
		if p.Acks != 0 {
			most += liveness.Rounds * int64(s.Options.Topics[0].Partitions)
		}
	}
	if got := after.Stats.Acked - before.Stats.Acked; after.Verdict() != Passed || got != most {
		t.Errorf("%s: %s; %d more records, not %d\n%s", after.Verdict(), after.Reason(), got, most, after.Stack)
	}
}

func TestAcknowledgementsThatTakeLongAreNotLive(t *testing.T) {
	s := calmStage(t)
	p := s.r.clients.Producers[0]
	const delay = 100 * time.Millisecond
	s.r.cluster.Net.SetDelay(p.Name, s.r.cluster.Leader(p.Lanes[0].Part.ID).Name, delay, delay)
	s.r.latency.Begin()
	if err := s.Run(10 * time.Second); err != nil {
		t.Fatal(err)
	}
	s.r.latency.Check()
	expectBroken(t, s.failure(), "P9 broken: 3 of 4 records of p0 for t0-0 took 10")
}

func TestLatencyNextToOtherWritesIsAGap(t *testing.T) {
	s := mustParse(t, `for 1s
settle 30s
encore true
cluster brokers=3
topic name=t0 partitions=1 rf=3 min.isr=2
producer acks=-1 idempotent=true interval=500ms
producer acks=0 idempotent=false interval=500ms
`)
	r := Run(s, RunOptions{lie: func(r *run) {
		slow, other := r.clients.Producers[0], r.clients.Producers[1]
		const delay = 100 * time.Millisecond
		leader := r.cluster.Leader(slow.Lanes[0].Part.ID)
		var write func()
		write = func() {
			if r.latency.Unfinished() != "" {
				r.cluster.Net.SetDelay(slow.Name, leader.Name, delay, delay)
				other.Lanes[0].Add(1)
				other.Lanes[0].Pump()
			}
			other.Loop.After(2*time.Millisecond, write)
		}
		other.Loop.After(2*time.Millisecond, write)
	}})
	isLatency := func(g Gap) bool { return strings.Contains(g.Reason, "appended other records") }
	if r.Verdict() != Passed || !slices.ContainsFunc(r.Unchecked, isLatency) {
		t.Errorf("%s: %s; unchecked: %+v", r.Verdict(), r.Reason(), r.Unchecked)
	}
}

func TestBrokersKeepAProducerWithinItsQuota(t *testing.T) {
	s := calm()
	s.Options.For = 15 * time.Second
	p := &s.Options.Producers[0]
	p.Interval, p.Records, p.Size = 25*time.Millisecond, 1, 100
	free := Run(s, RunOptions{})
	p.Quota = 1000
	limited := Run(s, RunOptions{})
	if limited.Verdict() != Passed || 2*limited.Stats.Acked > free.Stats.Acked {
		t.Errorf("%s: %s; %d acknowledged, %d without a quota\n%s", limited.Verdict(), limited.Reason(), limited.Stats.Acked, free.Stats.Acked, limited.Stack)
	}
}
