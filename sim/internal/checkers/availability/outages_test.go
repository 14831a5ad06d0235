package availability

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/outage"
	"github.com/lockstep/lockstep/sim/schedule"
)

func TestEachFailureCaseIsOneFailureWithTheGoalOfItsWay(t *testing.T) {
	silent := []string{"power-loss", "pause", "isolate", "isolate-from-nodes", "forget"}
	for _, c := range schedule.FailureCases() {
		want, x := degraded, findSingleFailure(c.Schedule(1))
		if c.Way == "crash" {
			want = crashed
		} else if slices.Contains(silent, c.Way) {
			want = silenced
		}
		if x == nil || x.severity != want {
			t.Fatalf("%s: %+v, want severity %d", c, x, want)
		}
		isLink := strings.ContainsAny(c.Place, "->")
		if c.Way != "forget" && isLink != (x.nodes == nil) {
			t.Errorf("%s is at the nodes %v", c, x.nodes)
		}
	}
}

func TestOtherFaultsAreNoSingleFailure(t *testing.T) {
	for name, change := range map[string]func(f *schedule.Fault){
		"two racks":    func(f *schedule.Fault) { f.Target = "n2" },
		"a role":       func(f *schedule.Fault) { f.Target = schedule.RoleController },
		"a later one":  func(f *schedule.Fault) { f.At += f.For },
		"a repetition": func(f *schedule.Fault) { f.Every = time.Minute },
		"a disk":       func(f *schedule.Fault) { f.Kind = schedule.FrozenDisk },
	} {
		s := schedule.FailureCase{Topology: "combined", Way: "crash", Place: "r1"}.Schedule(1)
		if change(&s.Faults[1]); findSingleFailure(s) != nil {
			t.Errorf("%s counts as one failure", name)
		}
	}
}

func TestWaitBreaksP15IfItIsAnOutageThatEndsAfterTheGoal(t *testing.T) {
	at := func(s time.Duration) scheduler.Instant { return scheduler.Instant(s * time.Second) }
	x := outages{
		singleFailure: &singleFailure{nodes: []string{"n1"}},
		window: outage.Window{
			From: at(10), To: at(100), Goal: 30 * time.Second, Timeout: time.Second,
		},
	}
	for _, c := range []struct {
		op       outage.Operation
		broker   int32
		from, to time.Duration
		want     string
	}{
		{outage.Write, 2, 10, 40, ""},
		{outage.Write, 2, 10, 41, "work again"},
		{outage.Write, 2, 10, 0, "work again"},
		{outage.Write, 2, 50, 51, ""},
		{outage.Write, 2, 50, 52, "keep working"},
		{outage.OffsetFetch, 2, 10, 15, ""},
		{outage.OffsetFetch, 2, 10, 16, "witness"},
		{outage.OffsetFetch, 1, 10, 40, ""},
		{outage.OffsetFetch, 1, 10, 41, "work again"},
	} {
		w := outage.Wait{Operation: c.op, From: at(c.from), To: at(c.to), Brokers: []int32{c.broker}}
		got := x.brokenRule(&w, []int32{1, 2, 3})
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestCoordinatorLacksAWitnessWithoutTheControllerAndOneFollower(t *testing.T) {
	rack := singleFailure{nodes: []string{"n1", "n4"}}
	link := singleFailure{link: [2]string{"n1", "n2"}}
	for _, c := range []struct {
		failure                 *singleFailure
		controller, coordinator int32
		want                    bool
	}{
		{&rack, 3, 1, true}, {&rack, 3, 2, false}, {&rack, 4, 2, true},
		{&singleFailure{nodes: []string{"n4"}}, 4, 2, false},
		{&link, 1, 2, true}, {&link, 3, 2, false}, {&link, 2, 2, false}, {&link, 1, 3, false},
	} {
		x := outages{singleFailure: c.failure, controller: c.controller}
		if x.lacksWitness(c.coordinator, []int32{1, 2, 3}) != c.want {
			t.Errorf("%+v: controller %d, coordinator %d", c.failure, c.controller, c.coordinator)
		}
	}
}
