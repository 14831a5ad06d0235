package availability

import (
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// fetcherOf names the fetcher that copies all of a leader's partitions to a follower.
type fetcherOf struct{ follower, leader int32 }

// afterBacklog is the time that a follower gets to fetch, from the last look that saw its backlog.
const afterBacklog = time.Second

// writes is what a replica had left to write at a look.
type writes struct {
	leader int32
	upTo   int64 // the replica had accepted the records below it
	former formerFetch
}

// formerFetch is the unwritten records of a replica whose leader has changed since their fetch.
type formerFetch struct {
	leader, leaderEpoch int32
	upTo                int64 // 0: none
}

// observeWrites notes the fetchers that wait for a replica's log, if that log has advanced since
// the last look x. A log that hangs has no backlog.
//
// An election does not end the wait:
//  1. B fetches a backlog of t0 from A, and is elected for t0 before it has written that.
//  2. B's fetcher waits for the write, so it does not fetch t1 from A either.
//  3. A drops B from the ISR of t1.
func (a *Checker) observeWrites(p *metadata.Partition, id int32, log *storage.Log, x pace) writes {
	last, end := x.writes, log.LogEndOffset()
	w := writes{leader: p.Leader, upTo: log.NextOffset()}
	if end == w.upTo {
		return w
	}
	switch {
	case end < last.former.upTo:
		w.former = last.former
	case x.seen > 0 && last.leader != p.Leader && last.leader != id:
		w.former = formerFetch{last.leader, x.leaderEpoch, w.upTo}
	}
	if x.seen != a.last || end <= x.end || end >= last.upTo {
		return w
	}
	if id != p.Leader {
		a.backlogs[fetcherOf{id, p.Leader}] = a.now
	}
	if f := w.former; f.upTo > 0 && log.EpochAt(end) <= f.leaderEpoch {
		a.backlogs[fetcherOf{id, f.leader}] = a.now
	}
	return w
}
