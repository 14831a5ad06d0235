package triage

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/internal/otherseeds"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

const smallCluster = `seed 1
for 4s
settle 90s
cluster brokers=3 voters=1 combined=false session=1.5s heartbeat=300ms lag=1s
topic name=t0 partitions=1 rf=3 min.isr=2
`

func parsed(t *testing.T, lines ...string) *schedule.Schedule {
	t.Helper()
	s, err := schedule.ParseSchedule(smallCluster + strings.Join(lines, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// fragile loses a record with acks=1 only if n1 leads, and dies before a follower has the record.
func fragile(t *testing.T) *schedule.Schedule {
	s := parsed(t, "strict acks-1", "producer acks=1 interval=20ms",
		"fault label=cut kind=isolate-from-nodes at=1s for=30ms target=n1",
		"fault label=kill kind=kill at=1.02s for=3s target=n1")
	for s.Seed = 1; s.Seed < 100; s.Seed++ {
		if run.Run(s, run.RunOptions{}).Verdict() == run.Violated {
			return s
		}
	}
	t.Fatal("no seed value loses a record")
	return nil
}

func failuresOf(s *schedule.Schedule, n int) (failures int) {
	for _, c := range otherseeds.Of(s, n) {
		if run.Run(c, run.RunOptions{}).Verdict() == run.Violated {
			failures++
		}
	}
	return failures
}

func TestShrinkMakesAFragileFailureRobust(t *testing.T) {
	s := fragile(t)
	if n := failuresOf(s, 20); n > 10 {
		t.Fatalf("the given schedule already fails under %d of 20 seed values", n)
	}
	out := Shrink(s, ShrinkOptions{})
	if n := failuresOf(out.Schedule, 20); n < 16 || out.OtherSeedsFailing < 4 {
		t.Errorf("it fails under %d of 20 seed values; %s:\n%s", n, out.Robustness(), out.Schedule)
	}
	if strings.Contains(out.Schedule.String(), "target=n") {
		t.Errorf("a fault has a node id:\n%s", out.Schedule)
	}
	if again := run.Run(out.Schedule, run.RunOptions{}); again.Digest != out.Result.Digest ||
		signatureOf(again) != signatureOf(run.Run(s, run.RunOptions{})) {
		t.Errorf("its own seed value gives: %s", again.Reason())
	}
}

func TestTheFirstPhaseIsNotCutShortByExpensiveRuns(t *testing.T) {
	s := fragile(t)
	k := newShrinker(s, ShrinkOptions{})
	passes := map[string]bool{}
	k.options.Progress = func(s *Shrunk) { k.work, passes[s.Pass] = k.work+climbWork, true }
	r := k.run(s, s.Options.Settle)
	k.target, k.out.Schedule, k.out.Result = signatureOf(r), s, r
	k.aim(r)
	k.reduceRobustly()
	if !passes["faults"] || !passes["options"] {
		t.Errorf("it ran only the passes %v", passes)
	}
}

func TestRobustnessOfTheSmallestScheduleIsMeasured(t *testing.T) {
	o := countedRuns(5)
	o.Smallest = true
	out := Shrink(fragile(t), o)
	if want := failuresOf(out.Schedule, 5); out.OtherSeeds != 5 || out.OtherSeedsFailing != want ||
		want == 5 {
		t.Errorf("%s, but it fails under %d", out.Robustness(), want)
	}
}

func watchOf(s *schedule.Schedule) *watched {
	k := newShrinker(s, ShrinkOptions{})
	k.out.Result = &run.Result{Schedule: s}
	return k.watch(s)
}

func TestATiedFaultFollowsItsEventWhenTheTimingChanges(t *testing.T) {
	s := parsed(t, "property broker.fast.failover.enable=false", "producer interval=100ms",
		"fault label=cut kind=isolate at=200ms for=3s target=leader:t0/0",
		"fault label=kill kind=kill at=2s for=1s target=leader:t0/0")
	before, tied := watchOf(s), s.Clone()
	before.tieAll()(tied)
	if tied.Faults[0].On != "" || tied.Faults[1].On == "" {
		t.Fatalf("only the second fault follows an event:\n%s", tied)
	}
	if began := watchOf(tied).faults[1].began; (began - 2*time.Second).Abs() > 20*time.Millisecond {
		t.Errorf("the tied fault begins at %s:\n%s", began, tied)
	}
	tied.Options.Cluster.Session += time.Second
	if began := watchOf(tied).faults[1].began; began < 2500*time.Millisecond {
		t.Errorf("with a longer session it begins at %s:\n%s", began, tied)
	}
}

func TestAClogBecomesAHeldMessageThatEndsAtAnEvent(t *testing.T) {
	s := parsed(t, "producer interval=100ms",
		"fault label=cut kind=partition at=100ms for=3s target=follower:t0/0 peer=leader:t0/0",
		"fault label=clog kind=clog at=500ms for=1.3s target=leader:t0/0 peer=controller")
	w := watchOf(s)
	// A leader sends the request within the clog only if an earlier one has opened its connection.
	isProposal := func(m seenMessage) bool {
		return m.name == "AlterPartition" && m.at < 1800*time.Millisecond
	}
	for s.Seed < 20 && !slices.ContainsFunc(w.messages, isProposal) {
		s.Seed++
		w = watchOf(s)
	}
	w.holdMessage(1)(s)
	w.endAtEvent(0)(s)
	if f := s.Faults[1]; f.Kind != schedule.HoldMessage || f.Message != "AlterPartition" ||
		s.Faults[0].Until == "" || s.Check() != nil {
		t.Errorf("%v:\n%s", s.Check(), s)
	}
}

func TestACrashPointIsNotTiedToAnEvent(t *testing.T) {
	s := parsed(t, "producer interval=100ms",
		"fault label=p kind=power-loss at=1s on=disk-change nth=2 image=1 for=1s target=leader:t0/0")
	if w := watchOf(s); !w.faults[0].hasBegun || len(w.ties(0)) > 0 {
		t.Errorf("%+v has %d ties", w.faults[0], len(w.ties(0)))
	}
	if s.Become(0, schedule.Kill, 0); s.Check() != nil {
		t.Error(s.Check())
	}
}

func TestTheLastFaultIsNoPartOfACause(t *testing.T) {
	with := run.Violation{Text: "voter 3 resigned", FirstCause: "the last fault (kill) began at 5 s"}
	without := run.Violation{Text: "voter 1 resigned", FirstCause: "no fault began"}
	other := run.Violation{Text: "broker 1 was fenced", FirstCause: "no fault began"}
	if causeOf(&with) != causeOf(&without) || causeOf(&other) == causeOf(&without) {
		t.Errorf("%q, %q and %q", causeOf(&with), causeOf(&without), causeOf(&other))
	}
}
