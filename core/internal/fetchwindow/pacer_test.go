package fetchwindow

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

const (
	ms       = time.Millisecond
	maxBytes = 10 << 20
)

// link is a follower behind a link of some bandwidth, whose leader always has records.
type link struct {
	Pacer
	roundTrip      time.Duration
	bytesPerSecond int
	now, idleAt    scheduler.Instant
	acks           []scheduler.Instant

	sent                int
	mostInFlight, worst int           // responses; bytes
	longestGap, longest time.Duration // between two responses; of a cycle
}

func newLink(roundTrip time.Duration, bytesPerSecond int) *link {
	l := &link{Pacer: Pacer{Limits: DefaultLimits(nil)}, roundTrip: roundTrip}
	l.bytesPerSecond = bytesPerSecond
	l.run(time.Second, 0)
	return l
}

// run sends responses of some size for a time, and measures the second half of it.
func (l *link) run(length time.Duration, size int) {
	half, end := l.now.Add(length/2), l.now.Add(length)
	l.sent, l.mostInFlight, l.worst, l.longestGap, l.longest = 0, 0, 0, 0, 0
	for l.now < end {
		at, bytes := max(l.NextAt(), l.now), min(size, l.Room(maxBytes))
		if len(l.acks) > 0 && (l.acks[0] <= at || l.IsFull() || bytes < size/2) {
			l.now, l.acks = l.acks[0], l.acks[1:]
			l.OnAcknowledged(l.now, maxBytes)
			continue
		}
		gap := at.Sub(l.last.at)
		l.now = at
		l.OnResponse(at, bytes)
		l.idleAt = max(l.idleAt, at).Add(time.Duration(bytes) * time.Second / time.Duration(l.bytesPerSecond))
		l.acks = append(l.acks, l.idleAt.Add(l.roundTrip))
		if at >= half {
			l.sent += bytes
			l.mostInFlight, l.worst = max(l.mostInFlight, l.InFlight()), max(l.worst, l.bytes)
			l.longestGap, l.longest = max(l.longestGap, gap), max(l.longest, l.cycle)
		}
	}
}

func TestResponsesInFlightFollowTheDistance(t *testing.T) {
	for roundTrip, want := range map[time.Duration]int{ms / 5: 1, ms: 1, 2 * ms: 2, 10 * ms: 10, 60 * ms: 16} {
		l := newLink(roundTrip, 1e9)
		if l.run(time.Second, 100); l.mostInFlight != want || l.IsNeeded(l.now) != (want > 1) {
			t.Errorf("%s: %d responses are in flight, want %d", roundTrip, l.mostInFlight, want)
		}
		if limit := roundTrip / time.Duration(want) * 11 / 10; l.longestGap > limit {
			t.Errorf("%s: a write can wait %s for a response", roundTrip, l.longestGap)
		}
	}
}

func TestLargeResponsesOverlapOnOneSwitchForOnePeriod(t *testing.T) {
	l := newLink(ms/5, 1e9)
	if l.run(time.Second, 1<<20); l.mostInFlight != 2 {
		t.Errorf("%d responses are in flight", l.mostInFlight)
	}
	if l.run(l.Period+time.Second, 100); l.IsNeeded(l.now) {
		t.Error("the window outlasts its use")
	}
}

func TestFastLinkIsFilledWithinTheFollowersLimit(t *testing.T) {
	l := newLink(60*ms, 1e9)
	if l.run(2*time.Second, 1<<20); l.sent < 150e6 || l.worst > maxBytes {
		t.Errorf("%d bytes in a second, and %d in flight", l.sent, l.worst)
	}
}

func TestBacklogBuildsNoLongQueueOnASlowLink(t *testing.T) {
	const rate = 50e6 // 10 MiB take 210 ms
	l := newLink(20*ms, rate)
	if l.run(10*l.Period, 512<<10); l.longest > 70*ms || l.sent < 0.9*rate*300 {
		t.Errorf("a cycle takes %s, and %d bytes were sent", l.longest, l.sent)
	}
}

func TestLongerDistanceIsNoticedWithinTwoPeriods(t *testing.T) {
	for _, before := range []time.Duration{ms, 2 * ms, 10 * ms} {
		l := newLink(before, 1e9)
		l.roundTrip = 60 * ms
		l.run(2*l.Period+time.Second, 100)
		if l.run(time.Second, 100); l.mostInFlight != l.Window || l.longestGap > 5*ms {
			t.Errorf("after %s: %d responses are in flight, up to %s apart",
				before, l.mostInFlight, l.longestGap)
		}
	}
}

func TestShortTagContinuesNoLog(t *testing.T) {
	tag := NewResponse(nil, 16, 3).With(Span{5, 9})
	got := []Span{tag.Span(0), tag.Span(1), tag[:len(tag)-1].Span(0)}
	if !slices.Equal(got, []Span{{5, 9}, {-1, -1}, {-1, -1}}) || tag.Window() != 16 || tag.Ahead() != 3 {
		t.Errorf("%v of %v", got, tag)
	}
}
