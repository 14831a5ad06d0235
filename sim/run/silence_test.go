package run

import (
	"fmt"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

const (
	silenceTiming = `
for 16s
cluster session=9s heartbeat=2s request.timeout=1s retransmit=900s
property broker.fast.failover.enable=true
property broker.silence.timeout.ms=2000
`
	combinedNodes = "cluster brokers=3 combined=true\n"
)

// afterSilence runs a schedule with lockstepd's timing. It returns how long after the first fault
// each event that matches came.
func afterSilence(
	t *testing.T, seed uint64, lines string, matches func(node int32, e *event.Event) bool,
) (times []time.Duration) {
	t.Helper()
	s := lightSchedule(t, silenceTiming+lines)
	s.Seed = seed
	var now, began scheduler.Instant
	r := Run(s, RunOptions{
		Turn:  func(w *virtual.World, _ int32) { now = w.Now() },
		Trace: onFault(&began),
		Event: func(node int32, e *event.Event) {
			if began > 0 && matches(node, e) {
				times = append(times, now.Sub(began))
			}
		},
	})
	if r.Verdict() != Passed {
		t.Fatalf("seed %d: %s: %s\n%s", seed, r.Verdict(), r.Reason(), lines)
	}
	return times
}

func ofKind(kind event.Kind) func(int32, *event.Event) bool {
	return func(_ int32, e *event.Event) bool { return e.Kind == kind }
}

func TestSilentMachineIsFencedWithinSeconds(t *testing.T) {
	for seed := range uint64(12) {
		kind := []string{"pause", "power-loss", "isolate"}[seed%3]
		for _, c := range []struct {
			cluster, target string
			within          time.Duration
		}{
			{combinedNodes, "voter", 2100 * time.Millisecond},
			{combinedNodes, "controller", 3600 * time.Millisecond},
			{"cluster brokers=5 combined=true\n", "controller", 3600 * time.Millisecond}, // two observers
		} {
			fault := fmt.Sprintf("fault label=f kind=%s at=%dms for=10s target=%s", kind,
				3000+seed*41, c.target)
			times := afterSilence(t, seed, c.cluster+slowProducer+fault, ofKind(event.BrokerFenced))
			if len(times) == 0 || times[0] > c.within {
				t.Errorf("seed %d: %s%s: fenced after %v", seed, c.cluster, fault, times)
			}
		}
	}
}

func TestStallOfTheControllerOrOfAllDisksFencesNoBroker(t *testing.T) {
	disks := "fault label=t kind=recreate-topic at=3100ms for=1s size=1 target=n1\n"
	for id := 1; id <= 3; id++ {
		disks += fmt.Sprintf("fault label=d%d kind=frozen-disk at=3s for=%dms target=n%d\n", id,
			3000+400*id, id)
	}
	for _, lines := range []string{
		"cluster voters=1\nfault label=f kind=pause at=3s for=5s target=controller size=1",
		"cluster voters=1\nfault label=f kind=isolate at=3s for=3s target=controller",
		"fault label=f kind=pause at=3s for=5s target=controller size=1",
		combinedNodes + disks,
	} {
		for seed := range uint64(3) {
			times := afterSilence(t, seed, slowProducer+lines, ofKind(event.BrokerFencedEarly))
			if len(times) > 0 {
				t.Errorf("seed %d: fenced early after %v:\n%s", seed, times, lines)
			}
		}
	}
}

// longestGap is the longest time between two events before the end.
func longestGap(times []time.Duration, end time.Duration) (longest time.Duration) {
	last := time.Duration(0)
	for _, at := range append(times, end) {
		longest, last = max(longest, min(at, end)-last), min(at, end)
	}
	return longest
}

func TestBrokenConnectionsStopCommitsBriefly(t *testing.T) {
	isCommit := func(node int32, e *event.Event) bool {
		return node == 1 && e.Kind == event.HighWatermark && e.Partition.Topic == "t0"
	}
	for _, fault := range []string{
		"kind=half-open for=10s target=n1 peer=n2",
		"kind=rejecting-firewall for=1s target=n1 peer=n2",
		"kind=isolate-from-nodes for=7s target=n2", // and no second outage when it heals
	} {
		times := afterSilence(t, 1, "producer interval=50ms\nfault label=f at=3s "+fault, isCommit)
		if gap := longestGap(times, 12*time.Second); gap > 2500*time.Millisecond {
			t.Errorf("%s: no commit for %s", fault, gap)
		}
	}
}

func TestMarkersDoNotWaitForASilentLeader(t *testing.T) {
	const lines = "transactions replicas=2,3,4\ntxn interval=100ms hold=0s\n"
	isEnd := ofKind(event.TransactionCompleted)
	for seed := range uint64(8) {
		fault := fmt.Sprintf("fault label=f kind=pause at=%dms for=12s target=n1", 3000+seed*13)
		times := afterSilence(t, seed, lines+fault, isEnd)
		if gap := longestGap(times, 12*time.Second); gap > 6*time.Second {
			t.Errorf("seed %d: no transaction ended for %s", seed, gap)
		}
	}
}
