package logmodel

import "github.com/lockstep/lockstep/core/event"

// Retention is how long and how much a log keeps; negative: for ever, any number. The zero value is
// not known.
type Retention struct{ Ms, Bytes int64 }

// DefaultRetentionMs is log.retention.hours=168.
const DefaultRetentionMs = 168 * 3_600_000

// Retention returns the topic's retention, with Kafka's defaults.
func (t Topic) Retention() Retention {
	r := Retention{t.RetentionMs, t.RetentionBytes}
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
	return Retention{shorter(a.Ms, b.Ms), shorter(a.Bytes, b.Bytes)}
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

// Deleted says that a client asked for everything below an offset to be deleted (DeleteRecords).
func (c *Cluster) Deleted(id event.Partition, offset int64) {
	p := c.Intern(id)
	p.Start = max(p.Start, offset)
}
