package replica

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// emptyReadLasts bounds how long a fetch relies on an earlier one. If a repair fills the range, a
// waiting fetch gets those records when its wait ends.
const emptyReadLasts = 100 * time.Millisecond

// emptyRead is the last range of a log in which a read from disk has found no batch. A fetch of
// that range waits, as it does at the log's end.
//
// Counter-example without it: 1. An unclean election truncates a compacted log within a gap.
// 2. A consumer fetches before that gap, and gets an empty response after the disk read. 3. It
// repeats the fetch at once, thousands of times a second.
type emptyRead struct {
	from, upTo  int64
	leaderEpoch int32
	until       scheduler.Instant
}

func (p *Partition) noteEmptyRead(from, upTo int64) {
	p.emptyRead = emptyRead{from, upTo, p.leaderEpoch, p.m.loop.Now().Add(emptyReadLasts)}
}

// wasEmpty reports whether a recent read has found no batch in [from, upTo).
func (p *Partition) wasEmpty(from, upTo int64) bool {
	x := &p.emptyRead
	return from == x.from && upTo == x.upTo && x.leaderEpoch == p.leaderEpoch &&
		p.m.loop.Now() < x.until
}
