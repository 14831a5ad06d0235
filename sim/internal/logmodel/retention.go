package logmodel

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/inspect"
)

// Retention is how long and how much a log keeps; negative: for ever, any number. The zero value is
// not known.
type Retention struct {
	Ms, Bytes int64
	IsSet     bool // Ms is the topic's own value, and not the default
}

// DefaultRetentionMs is log.retention.hours=168.
const DefaultRetentionMs = 168 * 3_600_000

// Retention returns the topic's retention, with Kafka's defaults.
func (t Topic) Retention() Retention {
	r := Retention{t.RetentionMs, t.RetentionBytes, t.RetentionMs > 0}
	if r.Ms == 0 {
		r.Ms = DefaultRetentionMs
	}
	if r.Bytes == 0 {
		r.Bytes = -1
	}
	return r
}

// Or returns the shorter limits of two retentions.
func (a Retention) Or(b Retention) Retention {
	return Retention{shorter(a.Ms, b.Ms), shorter(a.Bytes, b.Bytes), a.IsSet || b.IsSet}
}

func shorter(a, b int64) int64 {
	if a <= 0 || b > 0 && b < a {
		return b
	}
	return a
}

// Drops reports whether a batch need not be kept that was written at a time and that has size bytes
// after it.
func (a Retention) Drops(maxTimestamp, nowMs, size int64) bool {
	return a.Ms > 0 && nowMs-maxTimestamp > a.Ms || a.Bytes > 0 && size >= a.Bytes
}

// RetainsFromWrite reports whether a retention also counts from the last write.
func (c *Cluster) RetainsFromWrite(keep Retention) bool {
	return c.Promises.HasOwnDefaults && !keep.IsSet
}

// RetainedSince is the earliest time from which a retention may count for a batch that has a
// timestamp and was appended at a time, by a clock that shows nowMs.
func (c *Cluster) RetainedSince(
	keep Retention, timestamp int64, appended scheduler.Instant, nowMs int64,
) int64 {
	if !c.RetainsFromWrite(keep) {
		return timestamp
	}
	return max(timestamp, nowMs-(c.Now.Sub(appended)+c.Promises.ClockAhead).Milliseconds())
}

// LeastRetention is the shortest retention that a replica may apply, or may have applied.
func (c *Cluster) LeastRetention(r *Replica) Retention {
	p := r.Partition
	keep := p.Retention.Or(p.Topic.Retention())
	if img := c.Inspector.Image(r.Node.ID); img != nil {
		keep = keep.Or(c.Configured(img, p.ID.Topic).Retention())
	}
	return keep
}

// HasOutlived reports whether a replica need not keep a batch any more, whatever the log's size.
func (c *Cluster) HasOutlived(r *Replica, timestamp int64, appended scheduler.Instant) bool {
	keep, now := c.LeastRetention(r), inspect.RetentionTime(c.Inspector, r.Node.ID)
	return keep.Drops(c.RetainedSince(keep, timestamp, appended, now), now, 0)
}

// Deleted says that a client asked for everything below an offset to be deleted (DeleteRecords).
func (c *Cluster) Deleted(id event.Partition, offset int64) {
	p := c.Intern(id)
	p.Start = max(p.Start, offset)
}
