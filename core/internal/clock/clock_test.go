package clock

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

const day = 24 * time.Hour

// node is a machine with its clock. The first one of a cluster leads the quorum.
type node struct {
	*Clock
	machine *virtual.Node
	size    int
	kinds   []event.Kind
}

func (n *node) Leads() (leads, isCaughtUp bool) { return n.node == 0, true }
func (n *node) Nodes() int                      { return n.size }
func (n *node) OnConfirmed()                    {}
func (n *node) Emit(e *event.Event)             { n.kinds = append(n.kinds, e.Kind) }

func (n *node) restart() {
	n.machine.Kill()
	n.Clock = New(n.machine, n, n.machine.ID(), 5*time.Minute, n)
	n.Start()
}

// boot starts a node for each error of a clock.
func boot(errors ...time.Duration) (nodes []*node) {
	w := virtual.New(1)
	for i, wrongBy := range errors {
		n := &node{machine: w.Node(int32(i)), size: len(errors)}
		n.machine.SetWallClock(wrongBy)
		n.restart()
		nodes = append(nodes, n)
	}
	return nodes
}

// run lets all nodes but the first fetch from it each second. It returns the number of reports.
func run(seconds int, nodes ...*node) (reports int) {
	for range seconds {
		for _, n := range nodes[1:] {
			if report := n.Report(1); report != nil {
				reports++
				nodes[0].OnReport(report)
				n.OnVerdict(nodes[0].Verdict())
			}
		}
		w := nodes[0].machine.World()
		w.RunUntil(w.Now().Add(time.Second))
	}
	return reports
}

func expect(t *testing.T, wrongBy time.Duration, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		got := time.Duration(n.UnixMilli()-n.machine.World().UnixMilli()) * time.Millisecond
		if got != wrongBy || !n.IsConfirmed() {
			t.Errorf("node %d is wrong by %s, confirmed %t; want %s, confirmed",
				n.node, got, n.IsConfirmed(), wrongBy)
		}
	}
}

func TestNodeThatBootsWithAWrongClockUsesTheMajoritysTime(t *testing.T) {
	for wrong := range 3 {
		for _, by := range []time.Duration{30 * day, -day} {
			errors := make([]time.Duration, 3)
			errors[wrong] = by
			nodes := boot(errors...)
			run(2, nodes...)
			expect(t, 0, nodes...)
			n := nodes[wrong]
			if !slices.Contains(n.kinds, event.ClockWrong) || n.Skew() != by.Milliseconds() {
				t.Errorf("node %d, wrong by %s: events %v, skew %d ms", wrong, by, n.kinds, n.Skew())
			}
		}
	}
}

func TestASmallErrorDoesNotMakeRetentionEarly(t *testing.T) {
	for wrong := range 3 {
		for by, want := range map[time.Duration]time.Duration{
			4 * time.Minute: time.Second, -4 * time.Minute: -4 * time.Minute, day: 0,
		} {
			errors := make([]time.Duration, 3)
			errors[wrong] = by
			nodes := boot(errors...)
			run(12, nodes...)
			n := nodes[wrong]
			got := n.ForRetention().UnixMilli() - n.machine.World().UnixMilli()
			if got != want.Milliseconds() {
				t.Errorf("node %d, wrong by %s, deletes by a time that is wrong by %d ms", wrong, by, got)
			}
		}
	}
}

func TestJumpHasNoEffectUntilTheOtherClocksFollow(t *testing.T) {
	nodes := boot(0, 0, 0)
	if reports := run(20, nodes...); reports != 4 {
		t.Errorf("two nodes with right clocks sent %d reports in 20 s, want 4", reports)
	}
	nodes[0].machine.SetWallClock(day)
	expect(t, 0, nodes...)
	run(60, nodes[0]) // even without the others
	expect(t, 0, nodes...)
	nodes[1].machine.SetWallClock(day)
	nodes[2].machine.SetWallClock(day)
	run(2, nodes...)
	expect(t, day, nodes...)
	if want := []event.Kind{event.ClockWrong, event.ClockRight}; !slices.Equal(nodes[0].kinds, want) {
		t.Errorf("events %v, want %v", nodes[0].kinds, want)
	}
}

func TestTwoStartingNodesThatDisagreeWaitForTheThird(t *testing.T) {
	nodes := boot(day, 0, 0)
	run(60, nodes[:2]...)
	for _, n := range nodes[:2] {
		if n.IsConfirmed() || !slices.Equal(n.kinds, []event.Kind{event.ClockDisputed}) {
			t.Errorf("node %d: confirmed %t, events %v", n.node, n.IsConfirmed(), n.kinds)
		}
	}
	run(2, nodes...)
	expect(t, 0, nodes...)

	nodes[0].restart() // a node that has kept running decides
	run(11, nodes[:2]...)
	expect(t, 0, nodes[:2]...)
}

func TestOwnClockCountsWithoutOthersToCompare(t *testing.T) {
	pair := boot(0, day)
	run(1, pair...)
	expect(t, 0, pair[0])
	expect(t, day, pair[1])

	nodes := boot(day, day, 0)
	nodes[1].Report(1)
	nodes[1].OnVerdict(nil) // the leader is Apache Kafka
	expect(t, day, nodes[1])
	if run(4, nodes[0]); nodes[0].IsConfirmed() {
		t.Error("a leader trusts its clock before the others have had time to report")
	}
	run(3, nodes[0])
	expect(t, day, nodes[0])
}

type loopWithSlowWorkers struct {
	*virtual.Node
	slowJobs int
}

func (l *loopWithSlowWorkers) OffloadSlow(_, _ func()) { l.slowJobs++ }

func TestSlowWorkReachesTheSlowWorkersOfTheWrappedLoop(t *testing.T) {
	loop := &loopWithSlowWorkers{Node: virtual.New(1).Node(0)}
	async.OffloadSlow(New(loop, event.Discard, 0, time.Minute, nil), func() {}, func() {})
	if loop.slowJobs != 1 {
		t.Errorf("the slow workers got %d jobs, want 1", loop.slowJobs)
	}
}
