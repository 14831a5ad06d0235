package verdict

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim/run"
)

// zones is three nodes whose files name their racks.
func zones(rtt, clientRack string) Question {
	const node = combined + "default.replication.factor=3\n"
	return Question{RackRTT: rtt, ClientRack: clientRack, Files: files(
		node+"node.id=1\nbroker.rack=east", node+"node.id=2\nbroker.rack=west",
		node+"node.id=3\nbroker.rack=north")}
}

func TestEachPairOfRacksGetsItsRoundTrip(t *testing.T) {
	const ms = time.Millisecond
	s := read(t, zones("60ms, west:east=2ms", "north")).Setup
	want := []Distance{{1, 2, 2 * ms}, {1, 3, 60 * ms}, {2, 3, 60 * ms}}
	if !slices.Equal(s.Distances, want) || s.ClientRack != 3 {
		t.Errorf("%v, clients in rack %d", s.Distances, s.ClientRack)
	}
}

func TestRunsPlaceEveryHostAndHaveNoNameOfARack(t *testing.T) {
	s := read(t, zones("east:west=2ms,60ms", "west")).Setup
	for trouble, want := range map[Trouble]string{
		Host:    "rack name=r2 hosts=n2,p0,p1,c0\nrack name=r3 hosts=n3\n",
		Process: "distance from=r1 to=r2 rtt=2ms\ndistance from=r1 to=r3 rtt=60ms\n",
		Disk:    "rack name=r1 hosts=n101,n1\n",
		Offsets: "rack name=r2 hosts=n2,p0,c0,m0\n",
	} {
		x := s.Schedule(trouble, time.Minute, 1)
		text := x.String()
		if err := x.Check(); err != nil || !strings.Contains(text, want) ||
			strings.Contains(text, "west") {
			t.Errorf("%s: %v\n%s", trouble, err, text)
		}
	}
}

func TestWithoutDistancesOnlyALostRackHasRacks(t *testing.T) {
	s := read(t, zones("", "")).Setup
	hasRacks := func(trouble Trouble) bool {
		return strings.Contains(s.Schedule(trouble, time.Minute, 1).String(), "racks=")
	}
	if !hasRacks(Rack) || hasRacks(Host) {
		t.Errorf("racks for a rack: %t, for a machine: %t", hasRacks(Rack), hasRacks(Host))
	}
	if s.RacksAreKnown = false; hasRacks(Rack) {
		t.Error("the brokers have a broker.rack that no file gives them")
	}
}

// latency is that of five runs with one round-trip time between all racks.
func latency(t *testing.T, rtt, model string) *Latency {
	t.Helper()
	q := zones(rtt, "")
	q.ElectionRule = model
	p := NewPlan(read(t, q), 5)
	for _, j := range p.Next() {
		if j.variant == 0 && j.trouble == Rack {
			p.Add(j, Play(p.Schedule(j), run.RunOptions{}))
		}
	}
	r := p.Report()
	if len(r.Failures) > 0 {
		t.Fatalf("%+v", r.Failures)
	}
	return r.Latency
}

// A shorter timeout changes how many writes a failure delays, but not how long a write takes.
func TestAdviceComparesTheLatencyBeforeTheFailure(t *testing.T) {
	p := NewPlan(read(t, zones("50ms", "")), 5)
	for _, j := range p.Next() {
		p.Add(j, &Outcome{Latency: time.Minute, HealthyLatency: time.Second})
	}
	if got := p.latency(0); got != time.Second {
		t.Errorf("got %s, want 1s", got)
	}
}

// A write takes one round trip for the followers, and another if the leader is in another rack.
func TestLatencyIsOneOrTwoRoundTrips(t *testing.T) {
	l := latency(t, "50ms", electionrule.Lockstepd)
	if l.Least < 0.050 || l.Least > 0.056 || l.Most < 0.100 || l.Most > 0.106 {
		t.Errorf("%+v", l)
	}
}

func TestKafkasFollowersAddHalfARoundTrip(t *testing.T) {
	if l := latency(t, "50ms", ""); l.Least < 0.065 || l.Least > 0.085 {
		t.Errorf("%+v", l)
	}
}

// The followers' last fetch may be under way, which adds up to one more round trip.
func TestWritesDoNotQueueOverLongDistances(t *testing.T) {
	if l := latency(t, "300ms", ""); l.Least < 0.3 || l.Most > 0.9 {
		t.Errorf("%+v", l)
	}
}

func TestWrongDistancesAreRejected(t *testing.T) {
	for want, q := range map[string]Question{
		`no rack "south"; there are "east", "west", "north"`: zones("east:south=1ms", ""),
		`--client-rack: no rack "r1"`:                        zones("1ms", "r1"),
		`no time for the racks "east" and "north"`:           zones("east:west=1ms", ""),
		`"2ms": the same racks already have 1ms`:             zones("1ms,2ms", ""),
		"the same racks already have 0s":                     zones("east:west=0,west:east=1s", ""),
		`"-1ms": a round trip must take 0 to 1s`:             zones("-1ms", ""),
		`"20s": a round trip must take 0 to 1s`:              zones("20s", ""),
		`"20": expected a time with its unit`:                zones("20", ""),
		"expected two racks and a time":                      zones("east=1ms", ""),
		"the racks must differ":                              zones("east:east=1ms", ""),
		"--client-rack has no effect without --rack-rtt":     zones("", "east"),
		"needs 2 to 9 racks, and the cluster has 0 racks":    {RackRTT: "1ms"},
		`no rack "r3"; there are "r1", "r2"`:                 {Racks: 2, RackRTT: "r1:r3=1ms"},
	} {
		if _, err := Read(&q); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
