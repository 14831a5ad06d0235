package measure

import (
	"math"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// stalled is the availability of a producer that writes every 10 ms, and whose writes from 5 s to
// 11 s all wait until 11 s.
func stalled(w *Watch) float64 {
	for t := start; t < start+20*second; t += second / 100 {
		ended := t
		if t >= start+5*second && t < start+11*second {
			ended = start + 11*second
		}
		w.Wrote(0, t, ended, true)
	}
	return w.Producer(0, &run.Result{}).Availability
}

func TestAvailabilityOfAProducerThatWaitsSixSeconds(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		faults []schedule.Fault
		want   float64 // the writes of five of the six seconds miss the deadline
	}{
		"of eight":         {[]schedule.Fault{{At: 5 * s, For: 8 * s}}, 3.0 / 8},
		"permanent fault":  {[]schedule.Fault{{At: 5 * s, Permanent: true}}, 10.0 / 15},
		"fault ended soon": {[]schedule.Fault{{At: 5 * s, For: time.Hour, Ended: 8 * s}}, 3.0 / 8},
		"healthy time between two faults": {
			[]schedule.Fault{{At: 5 * s, For: 8 * s}, {At: 18 * s, For: 2 * s}}, 5.0 / 10},
		"overlapping faults": {
			[]schedule.Fault{{At: 5 * s, For: 8 * s}, {At: 6 * s, For: 2 * s}}, 3.0 / 8},
	} {
		for _, timeout := range []time.Duration{2 * s, 30 * s} {
			w := watched(c.faults...)
			w.schedule.Options.Cluster.RequestTimeout = timeout
			if got := stalled(w); math.Abs(got-c.want) > 0.005 {
				t.Errorf("%s, request timeout %s: %.3f, want %.3f", name, timeout, got, c.want)
			}
		}
	}
}

func TestLongPollsOfAnIdleConsumerAreAvailable(t *testing.T) {
	w := watched(away)
	w.schedule.Options.Consumers[0].Wait = 3 * time.Second
	for at := start; at < start+20*second; at += 3 * second {
		w.Fetched(0, 0, at)
	}
	if got := w.Consumer(0).Availability; got != 1 {
		t.Errorf("availability %v", got)
	}
}

func TestAReadIsStaleIfItMissesARecordOlderThanTheDeadline(t *testing.T) {
	w := watched(away)
	w.Wrote(0, start+6*second, start+6*second, true)
	w.Fetched(0, 0, start+6*second+second/2) // the record is younger than the deadline
	w.Fetched(0, 0, start+8*second)          // stale
	w.Read(0, 1, start+6*second, start+9*second)
	w.Fetched(0, 1, start+9*second)
	w.Fetched(0, 0, start+10*second)
	w.Wrote(0, start+15*second, start+15*second, true)
	w.Fetched(0, 0, start+18*second) // after the fault
	if got := w.Consumer(0).StaleReads; got != 0.25 {
		t.Errorf("stale reads: %v, want one of four", got)
	}
}

func TestHealthyLatencyEndsAtTheFirstFault(t *testing.T) {
	for want, w := range map[time.Duration]*Watch{
		10 * time.Millisecond: watched(schedule.Fault{At: 5 * time.Second, For: time.Second}),
		time.Second:           watched(),
	} {
		w.Wrote(0, start, start+second/100, true)
		w.Wrote(0, start+9*second/2, start+11*second/2, true)
		w.Wrote(0, start+7*second, start+8*second, true)
		if got := w.HealthyLatency(0); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
