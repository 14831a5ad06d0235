package fetchwindow

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/scheduler"
)

// Limits are the constants of a Pacer.
type Limits struct {
	// Window is the most requests in flight. A write waits for up to one such part of a round trip.
	Window int
	// Spacing is the part of a round trip that is worth one more response in flight.
	Spacing time.Duration
	// Bulk is the size of a response, in bytes, from which the next transfer overlaps its write.
	Bulk int
	// Period is how long a measurement and an unused window last.
	Period time.Duration
}

// DefaultLimits returns the limits of lockstepd, unless a simulated run lowers them.
func DefaultLimits(x *buggify.Sites) Limits {
	const window, spacingUs, bulkBytes, periodMs = 16, 1000, 256 << 10, 60_000
	return Limits{
		Window:  x.Threshold("replica/window", window),
		Spacing: time.Duration(x.Threshold("replica/window-spacing-us", spacingUs)) * time.Microsecond,
		Bulk:    x.Threshold("replica/window-bulk-bytes", bulkBytes),
		Period:  time.Duration(x.Threshold("replica/window-period-ms", periodMs)) * time.Millisecond,
	}
}

// leastCycles must be measured before they count. A follower that starts is slow at first.
const leastCycles = 4

// Pacer decides when a leader responds to one follower. A cycle is the time from a response until
// the follower has acknowledged it: a round trip, the transfer, and the follower's write.
//
// The responses are spread over the cycle. If they left as soon as they had a record, a burst would
// use up the window, and the next write would wait for a whole cycle.
type Pacer struct {
	Limits

	unacknowledged []response // oldest first
	bytes          int        // of those
	last           response
	// allowance is the bytes in flight beyond which the responses would only queue on the link,
	// ahead of the next write of an in-sync partition.
	allowance int

	cycle, shortest time.Duration // the last, and the shortest of two periods; 0: none yet
	cycles          int
	periodShortest  time.Duration
	periodEnds      scheduler.Instant
	neededUntil     scheduler.Instant
	isDraining      bool // the period is over, and the next response must be alone
}

type response struct {
	at      scheduler.Instant
	bytes   int
	flight  int  // the bytes in flight, with its own
	isAlone bool // no other response was in flight, so its cycle has no queue of ours
}

// OnResponse takes a response with so many bytes of records.
func (p *Pacer) OnResponse(now scheduler.Instant, bytes int) {
	p.last = response{now, bytes, p.bytes + bytes, len(p.unacknowledged) == 0}
	p.isDraining = p.isDraining && !p.last.isAlone
	p.unacknowledged = append(p.unacknowledged, p.last)
	p.bytes += bytes
	if p.depth() > 1 {
		p.neededUntil = now.Add(p.Period)
	}
}

// OnAcknowledged ends the oldest response, if there is one. maxBytes is that of the follower.
func (p *Pacer) OnAcknowledged(now scheduler.Instant, maxBytes int) {
	if len(p.unacknowledged) == 0 {
		return
	}
	r := p.unacknowledged[0]
	p.unacknowledged = p.unacknowledged[:copy(p.unacknowledged, p.unacknowledged[1:])]
	p.bytes -= r.bytes
	p.measure(now, r)
	// The link has carried r.flight in a cycle, and so carries this much in two without a queue.
	carried := int(int64(r.flight) * 2 * int64(min(p.shortest, time.Second)) / int64(p.cycle))
	if carried > p.allowance || p.cycle > 2*p.shortest {
		p.allowance = carried
	}
	p.allowance = max(min(p.allowance, maxBytes), p.Bulk)
}

// measure ends a period only at a lone response. Otherwise a queue of our own would pass for a
// longer distance, and allow a longer queue. So a busy link pauses for one cycle in each period.
func (p *Pacer) measure(now scheduler.Instant, r response) {
	p.cycle = max(now.Sub(r.at), 1)
	if p.cycles++; p.cycles == 1 {
		p.shortest, p.periodShortest = p.cycle, p.cycle
	}
	p.shortest, p.periodShortest = min(p.shortest, p.cycle), min(p.periodShortest, p.cycle)
	if now < p.periodEnds {
		return
	}
	p.isDraining = !r.isAlone
	if r.isAlone {
		p.shortest, p.periodShortest = p.periodShortest, p.cycle
		p.periodEnds = now.Add(p.Period)
	}
}

// Forget drops the responses of a session that has ended.
func (p *Pacer) Forget() { p.unacknowledged, p.bytes = p.unacknowledged[:0], 0 }

// InFlight counts the responses that the follower has not acknowledged.
func (p *Pacer) InFlight() int { return len(p.unacknowledged) }

// IsNeeded reports whether several responses in flight were of use in the last period.
func (p *Pacer) IsNeeded(now scheduler.Instant) bool { return now < p.neededUntil }

// depth is the most responses in flight. It uses the shortest cycle, because a busy CPU makes the
// others long, and more responses would make it busier.
func (p *Pacer) depth() int {
	least := 1
	if p.last.bytes >= p.Bulk {
		least = 2
	}
	if p.cycles < leastCycles {
		return least
	}
	return min(max(int(p.shortest/p.Spacing), least), p.Window)
}

// NextAt returns the earliest time of the next response.
func (p *Pacer) NextAt() scheduler.Instant {
	if len(p.unacknowledged) == 0 {
		return p.last.at
	}
	return p.last.at.Add(min(p.cycle, 2*p.shortest) / time.Duration(p.depth()))
}

// IsFull reports whether the next response should wait for an acknowledgement.
func (p *Pacer) IsFull() bool {
	n := len(p.unacknowledged)
	return n >= p.depth() || n > 1 && p.bytes >= p.allowance || n > 0 && p.isDraining
}

// Room returns the most bytes of the next response. All responses in flight together stay within
// the follower's maxBytes, and each leaves room for another. A first batch may exceed a room above 0.
func (p *Pacer) Room(maxBytes int) int {
	if p.bytes == 0 {
		return max(maxBytes/2, 1)
	}
	return min(maxBytes-p.bytes, maxBytes/2)
}
