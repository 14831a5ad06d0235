package verdict

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/schedule"
)

// clients watches the clients of a run.
type clients struct {
	*measure.Watch
	schedule          *schedule.Schedule
	struck, back, end scheduler.Instant
	writes, reads     gap
	before            int64         // records that were acknowledged before the trouble
	commits           *commits      // of a coordinator; nil if none dies
	replaced          time.Duration // see Outcome
}

// gap is the time between the last success before what died was back, and the first one after that.
type gap struct{ last, next scheduler.Instant }

func (g *gap) succeeded(back, now scheduler.Instant) {
	if now <= back {
		g.last = now
	} else if g.next == 0 {
		g.next = now
	}
}

// outage is a client's longest one. It ended only when what died was back if it is that gap.
// After a fast fail-over the longest gap may be an ordinary pause between two writes.
func (c *clients) outage(g gap, longest time.Duration) Outage {
	isOutage := longest >= min(time.Second, c.back.Sub(c.struck))
	return Outage{longest, g.next == 0 || isOutage && g.next.Sub(max(g.last, c.struck)) >= longest}
}

// Began implements run.Watcher.
func (c *clients) Began(t scheduler.Instant) {
	c.Watch.Began(t)
	f := &c.schedule.Faults[0]
	c.struck, c.back, c.end = t.Add(f.At), t.Add(f.At+f.For), t.Add(c.schedule.Options.For)
	if c.commits != nil {
		c.commits.clients = c
	}
}

// Acked implements run.Watcher. The first producer is the one whose outage counts.
func (c *clients) Acked(producer, records int, t scheduler.Instant) {
	c.Watch.Acked(producer, records, t)
	if t <= c.struck && !isCrowd(&c.schedule.Options, producer) {
		c.before += int64(records)
	}
	if producer == 0 {
		c.writes.succeeded(c.back, t)
	}
}

// Fetched implements run.Watcher.
func (c *clients) Fetched(consumer, records int, t scheduler.Instant) {
	c.Watch.Fetched(consumer, records, t)
	c.reads.succeeded(c.back, t)
}
