package sim

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"pgregory.net/rapid"
)

func TestScheduleSurvivesItsText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := schedule.Draw(rapid.Uint64().Draw(t, "seed"))
		again, err := schedule.ParseSchedule(s.String())
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(s, again) {
			t.Fatalf("wrote\n%s\nread\n%s", s, again)
		}
	})
}

func TestScheduleNamesTheLineThatIsWrong(t *testing.T) {
	drawn := schedule.Draw(7)
	good := drawn.String()
	onBrokers := fmt.Sprintf("topic x: 9 replicas on %d brokers", drawn.Options.Cluster.Brokers)
	for _, c := range []struct{ name, line, want string }{
		{"unknown line", "frobnicate 3", `unknown line "frobnicate"`},
		{"unknown key", "cluster brokres=3", `unknown key "brokres"`},
		{"unknown fault", "fault label=x kind=earthquake target=n1", `no fault kind "earthquake"`},
		{"unknown host", "fault label=x kind=kill target=n77", `no host "n77"`},
		{"impossible topic", "topic name=x partitions=1 rf=9 min.isr=1", onBrokers},
		{"topic without a partition", "topic name=x partitions=0 rf=1 min.isr=1", `topic x: 0 partitions; all topics have 1 to 10000`},
		{"topic that no broker creates", "topic name=x/y partitions=1 rf=1 min.isr=1", `topic "x/y": the topic name contains a character other than`},
	} {
		_, err := schedule.ParseSchedule(good + c.line + "\n")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

// Whatever is in a schedule's line for a fault is settled: no other line is needed to play it.
func TestFaultsAreDrawnOneByOne(t *testing.T) {
	for seed := range uint64(50) {
		o := schedule.DrawOptions(seed)
		p := schedule.DrawPlan(virtual.Rand(seed, "faults/plan"), &o)
		p.FocusOnGroup(virtual.Rand(seed, "faults/offsets"))
		p.FocusOnTransaction(virtual.Rand(seed, "faults/transactions"))
		p.DrawGroups(virtual.Rand(seed, "faults/groups"))
		before := p.DrawFar(virtual.Rand(seed, "faults/far"))
		for i := range p.Count {
			f := p.Draw(virtual.Rand(seed, "fault/"+strconv.Itoa(i)), i, before)
			if !slices.Contains(schedule.DrawFaults(seed, o), f) {
				t.Fatalf("seed %d: %+v is not among the faults", seed, f)
			}
			before = append(before, f)
		}
	}
}

func TestMostFaultsFollowAnotherOrAnEvent(t *testing.T) {
	all, on, soon := 0, 0, 0
	for seed := range uint64(200) {
		faults := schedule.Variant{Kind: "large"}.Draw(seed).Faults
		for i, f := range faults {
			all++
			if f.On != "" {
				on++
			}
			if i > 0 && f.At-faults[i-1].At < 200*time.Millisecond {
				soon++
			}
		}
	}
	if all < 2000 || on < all/8 || soon < all/4 {
		t.Errorf("of %d faults %d follow an event and %d come within 200 ms of another", all, on, soon)
	}
}

func TestScheduleOrdersFaultsByTime(t *testing.T) {
	for seed := range uint64(50) {
		faults := schedule.Draw(seed).Faults
		if !slices.IsSortedFunc(faults, func(a, b schedule.Fault) int { return int(a.At - b.At) }) {
			t.Fatalf("seed %d: %v", seed, faults)
		}
	}
}

// What no run could do, or what would be a run of something else than its writer meant, is refused with a word on why.
func TestScheduleThatCannotBeRunIsRefused(t *testing.T) {
	const good = "seed 4\nfor 2s\nsettle 1s\ncluster brokers=3\ntopic name=t0 partitions=2 rf=3 min.isr=2\nproducer acks=-1\nconsumer wait=50ms\nfault label=kill/0 kind=kill at=1s for=1s target=n2\n"
	if _, err := schedule.ParseSchedule(good); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, new, want string }{
		{"kind=kill ", "", "it has no kind"},
		{"at=1s", "at=-1s", "negative time"},
		{"target=n2", "target=n2 size=-1", "negative size"},
		{"target=n2", "", `no host ""`},
		{"target=n2", "target=p0", "it applies to nodes, not to the client p0"},
		{"target=n2", "target=leader:t9/0", "no partition t9-0"},
		{"target=n2", "target=leader:t0/2", "no partition t0-2"},
		{"target=n2", "target=n1 on=became-leader@leader:t9/0", "no partition t9-0"},
		{"kind=kill", "kind=reassign", "it needs a partition, as in leader:t0/0, not n2"},
		{"kind=kill", "kind=partition", "partition needs a peer"},
		{"target=n2", "target=n2 on=became-leder", "similar events: became-"},
		{"kind=kill", "kind=clock-drift size=-1000001", "runs backwards"},
		{"fault ", "fault label=kill/0 kind=pause target=n1\nfault ", `two faults have the label "kill/0"`},
		{"for 2s", "for 0s", "for must be above 0"},
		{"settle 1s", "settle -1s", "settle is negative"},
		{"brokers=3", "brokers=3 session=0s", "session must be at least 1ms"},
		{"brokers=3", "brokers=3 rebalance=300ms", "rebalance must be at least 1s"},
		{"brokers=3", "brokers=3 disk.sync=-1s", "disk.sync=-1s is negative"},
		{"topic name=t0 partitions=2 rf=3 min.isr=2\n", "", "there are clients, but no topic"},
		{" min.isr=2", "", "min.isr must be above 0"},
		{"min.isr=2", "min.isr=2 replicas=1,2,3", "the topic has 2 partitions, but replicas are listed for 1"},
		{"min.isr=2", "min.isr=2 replicas=1,2,2/1,2,3", `"2" is not a broker, or is listed twice`},
		{"producer ", "topic name=t0 partitions=1 rf=1 min.isr=1\nproducer ", "two topics have the name t0"},
		{"acks=-1", "acks=7", "acks=7 is not -1, 0 or 1"},
		{"acks=-1", "acks=1 idempotent=true", "idempotent needs acks=-1"},
		{"acks=-1", "interval=0s", "interval must be above 0"},
		{"acks=-1", "records=0", "records must be above 0"},
		{"acks=-1", "version=99", "version=99: Produce has versions 3 to 13"},
		{"wait=50ms", "version=3", "version=3: Fetch has versions 4 to 18"},
	} {
		_, err := schedule.ParseSchedule(strings.Replace(good, c.old, c.new, 1))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q for %q: got %v, want %q", c.new, c.old, err, c.want)
		}
	}
}

// What is drawn can be run: from seeds here, by rapid in sim/property.
func TestDrawnSchedulesCanBeRun(t *testing.T) {
	for seed := range uint64(3000) {
		if err := schedule.Draw(seed).Check(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// frame is the n-th frame from one host to another.
type frame struct {
	from, to int32
	n        int64
}

// journey is when a frame was sent and how long it was on its way.
type journey struct{ sent, took scheduler.Instant }

func journeys(s *schedule.Schedule) map[frame]journey {
	sent, arrived := map[frame]scheduler.Instant{}, map[frame]journey{}
	run.Run(s, run.RunOptions{Messages: true, Trace: trace.TracerFunc(func(e *trace.Entry) {
		switch e.Kind {
		case trace.Sent:
			sent[frame{e.Node, e.Peer, e.Offset}] = e.T
		case trace.Arrived:
			f := frame{e.Peer, e.Node, e.Offset}
			arrived[f] = journey{sent[f], e.T - sent[f]}
		}
	})})
	return arrived
}

// Two runs part for good when one of them loses a fault, and yet the n-th frame of a link takes as long as it did, but for those
// that other faults are about or that wait for one before them.
func TestFaultThatIsTakenAwayLeavesTheLuckOfLinks(t *testing.T) {
	s := &schedule.Schedule{Seed: 8, Options: schedule.Canonical()}
	s.Options.For = 5 * time.Second
	s.Faults = []schedule.Fault{
		{Label: "reset/0", Kind: schedule.Reset, At: 500 * time.Millisecond, Target: "n1", Peer: "n2"},
		{Label: "reset/1", Kind: schedule.Reset, At: 2 * time.Second, Target: "n2", Peer: "n3"},
	}
	without := s.Clone()
	without.Faults = slices.Delete(without.Faults, 0, 1)
	less := journeys(without)
	parted, same := 0, 0
	for f, a := range journeys(s) { // order: sums
		if b, ok := less[f]; ok && a.sent != b.sent {
			parted++
			if a.took == b.took {
				same++
			}
		}
	}
	if parted < 1000 || same < parted*3/4 {
		t.Errorf("%d frames were sent at another time, %d of them took as long", parted, same)
	}
}
