package run

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// afterFault runs three combined nodes with Kafka's timeouts, fast fail-over and one fault. It
// returns how long after the fault each kind of event came first.
func afterFault(t *testing.T, seed uint64, f schedule.Fault) map[event.Kind]time.Duration {
	t.Helper()
	f.Label, f.At = "fault/0", 3*time.Second
	s := calm(f)
	s.Seed, s.Options.For = seed, 15*time.Second
	s.Options.Producers[0].Interval = 500 * time.Millisecond
	c := &s.Options.Cluster
	c.Brokers, c.Voters, c.Combined, c.Session, c.Heartbeat = 3, 3, true, 9*time.Second, 2*time.Second
	s.Options.Properties = []string{schedule.FastFailover}
	first := map[event.Kind]time.Duration{}
	var now, began scheduler.Instant
	r := Run(s, RunOptions{
		Turn:  func(w *virtual.World, _ int32) { now = w.Now() },
		Trace: onFault(&began),
		Event: func(_ int32, e *event.Event) {
			if _, seen := first[e.Kind]; !seen && began > 0 {
				first[e.Kind] = max(now.Sub(began), time.Nanosecond)
			}
		},
	})
	if r.Verdict() != Passed {
		t.Fatalf("seed %d, %s: %s: %s", seed, f.Kind, r.Verdict(), r.Reason())
	}
	return first
}

func onFault(began *scheduler.Instant) trace.Tracer {
	return trace.TracerFunc(func(e *trace.Entry) {
		if e.Kind == "fault" && *began == 0 {
			*began = e.T
		}
	})
}

func TestKilledControllerIsReplacedAndFencedWithinHalfASecond(t *testing.T) {
	for seed := range uint64(10) {
		first := afterFault(t, seed, schedule.Fault{Kind: schedule.Kill, Target: "controller", For: 5 * time.Second})
		if d := first[event.BrokerFenced]; d == 0 || d > 500*time.Millisecond {
			t.Errorf("seed %d: fenced after %s", seed, d)
		}
	}
}

func TestControllerThatRestartsAtOnceDoesNotWaitForItsSession(t *testing.T) {
	for seed := range uint64(10) {
		away := time.Duration(1+seed*seed*3) * time.Millisecond
		first := afterFault(t, seed, schedule.Fault{Kind: schedule.Kill, Target: "controller", For: away})
		if d := first[event.BrokerUnfenced]; d == 0 || d > time.Second {
			t.Errorf("seed %d: away for %s, unfenced after %s", seed, away, d)
		}
	}
}

func TestSilentFailureKeepsTheTimeout(t *testing.T) {
	for _, kind := range []schedule.Kind{schedule.PowerLoss, schedule.Pause, schedule.Isolate} {
		first := afterFault(t, 1, schedule.Fault{Kind: kind, Target: "voter", For: 11 * time.Second})
		if d := first[event.BrokerFenced]; d < 6*time.Second {
			t.Errorf("%s: fenced after %s", kind, d)
		}
	}
}

func TestOneRejectedVoterStartsNoElection(t *testing.T) {
	for seed := range uint64(5) {
		first := afterFault(t, seed, schedule.Fault{
			Kind: schedule.RejectingFirewall, Target: "voter", Peer: "controller", For: time.Second,
		})
		if first[event.RaftVoted] != 0 || first[event.BrokerProvedAlive] == 0 {
			t.Errorf("seed %d: a vote after %s, the proof of life after %s",
				seed, first[event.RaftVoted], first[event.BrokerProvedAlive])
		}
	}
}

func TestBrokerThatCanStillConnectIsNotFenced(t *testing.T) {
	for _, f := range []schedule.Fault{
		{Kind: schedule.RejectingFirewall, Size: schedule.RejectInbound},
		{Kind: schedule.ResettingProxy, Size: 40},
	} {
		f.Target, f.Peer, f.For = "voter", "controller", 3*time.Second
		if first := afterFault(t, 1, f); first[event.BrokerFenced] != 0 {
			t.Errorf("%s: fenced after %s", f.Kind, first[event.BrokerFenced])
		}
	}
}
