package measure

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

const second = scheduler.Instant(time.Second)

// start is when the clients of a history begin, which is never when the world does.
const start = 7 * second

// watched begins a history of 20 s with one producer and one consumer.
func watched(faults ...schedule.Fault) *Watch {
	o := schedule.Options{For: 20 * time.Second}
	o.Producers = make([]schedule.ProducerOptions, 1)
	o.Consumers = make([]schedule.ConsumerOptions, 1)
	o.Cluster.RequestTimeout = 2 * time.Second
	w := New(&schedule.Schedule{Options: o, Faults: faults})
	w.Began(start)
	return w
}

// away is a fault from 5 s to 15 s.
var away = schedule.Fault{At: 5 * time.Second, For: 10 * time.Second}

func TestAvailabilityIsTheShareThatSucceedsInTime(t *testing.T) {
	w := watched(away)
	for i := range scheduler.Instant(20) { // a write a second; those of 5 s to 9 s wait until 10 s
		began := start + i*second
		ended := began + second/10
		if i >= 5 && i < 10 {
			ended = start + 10*second
		}
		w.Wrote(0, began, ended, true)
		w.Acked(0, 2, ended)
	}
	p := w.Producer(0, &run.Result{Lost: []int64{3}, Duplicates: []int64{2}, Reordered: []int64{1}})
	if p.Availability != 0.6 { // of ten writes, those of 5 to 8 s take longer than 1 s
		t.Errorf("availability %v", p.Availability)
	}
	if p.Unavailable != 5*time.Second { // from the fault's start on
		t.Errorf("unavailable for %s", p.Unavailable)
	}
	if p.P50 != 100*time.Millisecond || p.P99 != 5*time.Second || p.Acked != 40 {
		t.Errorf("latency %s and %s of %d", p.P50, p.P99, p.Acked)
	}
	if p.Lost != 3 || p.Duplicates != 2 || p.Reordered != 1 {
		t.Errorf("%+v", p)
	}
}

func TestWritesThatFailAreNoSuccess(t *testing.T) {
	w := watched(away)
	w.Wrote(0, start+6*second, start+6*second, false)
	w.Wrote(0, start+7*second, start+8*second, true)
	if p := w.Producer(0, &run.Result{}); p.Availability != 0.5 || p.Unavailable != 12*time.Second {
		t.Errorf("%+v", p)
	}
}

func TestWithoutAFaultTheWholeRunIsMeasured(t *testing.T) {
	w := watched()
	w.Wrote(0, start, start+second, true)
	if p := w.Producer(0, &run.Result{}); p.Availability != 1 || p.Unavailable != 19*time.Second {
		t.Errorf("%+v", p)
	}
}

func TestReadsSucceedWithTheNextAnswer(t *testing.T) {
	w := watched(away)
	for i := range scheduler.Instant(20) {
		if i < 5 || i >= 12 {
			w.Fetched(0, 1, start+i*second)
		}
	}
	c := w.Consumer(0)
	if c.Availability != 0.4 { // those begun before 11 s wait over 1 s for the response at 12 s
		t.Errorf("availability %v", c.Availability)
	}
	if c.Unavailable != 7*time.Second {
		t.Errorf("unavailable for %s", c.Unavailable)
	}
}

func TestAReaderIsStaleIfItIsToldThatThereIsNothingNewer(t *testing.T) {
	w := watched()
	w.Wrote(0, start+second, start+second, true)
	w.Read(0, 1, start+second, start+second)
	w.Fetched(0, 0, start+2*second)
	if s := w.Consumer(0).Stale; s != 0 {
		t.Errorf("%s behind the newest record, which it has read", s)
	}
	w.Wrote(0, start+4*second, start+5*second, true)
	w.Fetched(0, 1, start+5*second) // it is reading still
	if s := w.Consumer(0).Stale; s != 0 {
		t.Errorf("%s behind while it reads", s)
	}
	w.Fetched(0, 0, start+6*second)
	if s := w.Consumer(0).Stale; s != 3*time.Second {
		t.Errorf("%s behind, not 3 s", s)
	}
}

func TestAPartitionIsUnownedFromItsFirstReaderOn(t *testing.T) {
	w := watched()
	w.Owned(0, 1, true, start+second)
	w.Owned(1, 1, true, start+2*second) // a zombie reads still
	w.Owned(0, 1, false, start+3*second)
	w.Owned(1, 1, false, start+4*second)
	w.Owned(0, 1, true, start+7*second)
	w.Owned(0, 0, true, start+5*second)
	w.Owned(0, 0, false, start+19*second)
	if d := w.Unowned(); d != 2*time.Second { // 3 s, and 1 s to the clients' end
		t.Errorf("unowned for %s on average", d)
	}
}

func TestBoundsOfRates(t *testing.T) {
	for _, c := range []struct {
		rate      Rate
		low, high float64
		text      string
	}{
		{Rate{0, 300}, 0, 0.01, "0 (at most 1 %)"},
		{Rate{300, 300}, 0.99, 1, "100 % (99 to 100)"},
		{Rate{50, 100}, 0.4038, 0.5962, "50 % (40.4 to 59.6)"},
		{Rate{1, 10}, 0.0179, 0.4042, "10 % (1.79 to 40.4)"},
		{Rate{0, 2}, 0, 1, "0 (at most 100 %)"},
		{Rate{}, 0, 1, "not run"},
	} {
		low, high := c.rate.Bounds()
		if math.Abs(low-c.low)+math.Abs(high-c.high) > 2e-4 || c.rate.String() != c.text {
			t.Errorf("%+v: %.4f to %.4f, %s", c.rate, low, high, c.rate)
		}
	}
}

func TestBoundsOfSamples(t *testing.T) {
	s := Sample{}
	for i := range 100 {
		s = append(s, float64(100-i))
	}
	if median, low, high := s.Median(); median != 50 || low != 41 || high != 60 {
		t.Errorf("median %v, %v to %v", median, low, high)
	}
	if mean, low, high := s.Mean(); mean != 50.5 ||
		math.Abs(low-44.81)+math.Abs(high-56.19) > 0.02 {
		t.Errorf("mean %v, %v to %v", mean, low, high)
	}
	if mean, low, high := (Sample{0, 0, 0}).Mean(); mean != 0 || low != 0 || high != 0 {
		t.Errorf("mean %v, %v to %v", mean, low, high)
	}
	if s[0] != 100 || !slices.IsSortedFunc(s, func(a, b float64) int { return int(b - a) }) {
		t.Error("the sample was sorted in its place")
	}
}

// A run of the real core gives the same measures as its result.
func TestMeasuresOfARun(t *testing.T) {
	o := schedule.Canonical()
	o.For, o.Topics[0].Partitions = 8*time.Second, 1
	o.Cluster.Session, o.Cluster.Heartbeat = 1500*time.Millisecond, 300*time.Millisecond
	o.Cluster.RequestTimeout = time.Second
	kill := schedule.Fault{Label: "kill/0", Kind: schedule.Kill, At: time.Second,
		For: 6 * time.Second}
	kill.Target = "leader:t0/0"
	s := &schedule.Schedule{Scenario: "test", Seed: 1, Options: o, Faults: []schedule.Fault{kill}}
	w := New(s)
	r := run.Run(s, run.RunOptions{Watch: w})
	p, c := w.Producer(0, r), w.Consumer(0)
	if r.Verdict() != run.Passed || p.Acked+w.Producer(1, r).Acked != r.Stats.Acked {
		t.Fatalf("%s %s, %d of %d acknowledged", r.Verdict(), r.Reason(), p.Acked, r.Stats.Acked)
	}
	for _, x := range []Service{p.Service, c.Service} {
		if x.Unavailable < time.Second || x.Unavailable > 6*time.Second || x.Availability < 0.2 ||
			x.Availability > 0.99 {
			t.Errorf("%+v", x)
		}
	}
	if p.Lost+p.Duplicates+p.Reordered != 0 {
		t.Errorf("%+v", p)
	}
}
