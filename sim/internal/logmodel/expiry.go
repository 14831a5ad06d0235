package logmodel

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// MayHaveExpired reports whether a node may have forgotten a producer after a batch that has a
// timestamp and was appended at a time. producer.id.expiration.ms must have passed since the
// timestamp, by the node's clock, which may have been ahead for a while. With Lockstep's defaults
// they must really have passed since the append too.
func (c *Cluster) MayHaveExpired(node int32, timestamp int64, appended scheduler.Instant) bool {
	expiry := cmp.Or(c.Promises.ProducerExpiry, 24*time.Hour)
	latest := c.Inspector.UnixMilli(node) + c.Promises.ClockAhead.Milliseconds()
	return timestamp <= latest-expiry.Milliseconds() &&
		(!c.Promises.HasOwnDefaults || c.Now.Sub(appended) >= expiry)
}

// FirstAppendAt is when a leader first appended a batch with an offset; 0 if none has.
func (p *Partition) FirstAppendAt(offset int64) scheduler.Instant {
	i := slices.IndexFunc(p.Batches, func(b Batch) bool { return b.Base <= offset && offset < b.Next })
	if i < 0 {
		return 0
	}
	return p.Batches[i].AppendedAt
}
