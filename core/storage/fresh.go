package storage

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// freshSeconds is for how long consumers get appended batches by sendfile, unchecked. Those bytes
// are in the page cache, and are nearly all that consumers read. Older ones may come from a device.
const freshSeconds = 30

// freshness knows, to within half that time, from which offset on a log's batches are fresh.
type freshness struct {
	age   time.Duration
	marks [2]freshMark // the older one first
}

// freshMark says that the batches from an offset on are fresh until some instant.
type freshMark struct {
	offset int64
	until  scheduler.Instant
}

func (f *freshness) onAppend(offset int64, now scheduler.Instant) {
	if f.marks[1].until.Sub(now) <= f.age/2 {
		f.marks = [2]freshMark{f.marks[1], {offset, now.Add(f.age)}}
	}
}

func (f *freshness) has(offset int64, now scheduler.Instant) bool {
	older, newer := f.marks[0], f.marks[1]
	return offset >= older.offset && now < older.until || offset >= newer.offset && now < newer.until
}
