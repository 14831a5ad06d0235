package availability

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
)

// delays follows the buggify sites that hold something up.
type delays struct {
	hits     schedule.SiteCounts
	hasFired bool
	until    scheduler.Instant // when the last delay is over
}

// observe reports whether a site may still hold something up.
func (d *delays) observe(s *stretch, now scheduler.Instant) bool {
	for _, armed := range s.Schedule.Options.Buggify {
		hits := s.Model.BuggifyHits(armed.Site)
		if hits == d.hits[armed.Site] {
			continue
		}
		d.hits[armed.Site] = hits
		if delay := s.bounds.delayOf(armed.Site); delay > 0 {
			d.hasFired, d.until = true, max(d.until, now.Add(delay))
		}
	}
	return now < d.until
}

// delayOf is the longest time for which one hit of a site holds something up. It is 0 for a site
// that only changes how a log is stored or read.
func (b bounds) delayOf(site buggify.Site) time.Duration {
	switch site {
	case buggify.RecentMiss, buggify.ForgetRecent, buggify.IndexDense, buggify.IndexSparse,
		buggify.IndexEvicted, buggify.RecoverAll, buggify.DistrustClean, buggify.DistrustEpochs,
		buggify.CheckpointSkip, buggify.RetentionNow, buggify.CleanNow, buggify.CleanMapFull,
		buggify.CleanAbandon, buggify.EarlyEmpty, buggify.SessionReset, buggify.ISRCheckEarly,
		buggify.RaftEmptyEarly, buggify.DeliverOne, buggify.RebalanceNow, buggify.SessionEvicted,
		buggify.SessionRefused, buggify.ColdWindow, buggify.CleanChunk, buggify.WriteBack,
		buggify.UpkeepLate, buggify.SnapshotNow, buggify.SnapshotLate, buggify.TxnEpochLeap,
		buggify.CheckAgain:
		return 0
	case buggify.ShortRead, buggify.TinySegment, buggify.ScanChunk, buggify.EarlyFlush,
		buggify.WriteAlone, buggify.OnePartition, buggify.OneBatch, buggify.FollowerHWLate,
		buggify.SnapshotChunk, buggify.RaftOneBatch, buggify.RaftTakeOne, buggify.StallEarly,
		buggify.ElectionEarly, buggify.PreVoteAgain, buggify.ResignEarly, buggify.ForwardTwice,
		buggify.FollowerRewinds:
		return b.step() // one more round trip or fsync
	case buggify.ScanLate, buggify.DelayedSync, buggify.DelayedWrite, buggify.SwapLate,
		buggify.HWLate, buggify.AnswerLate, buggify.IdleClose:
		return 100 * time.Millisecond
	case buggify.CommitLate, buggify.Mute, buggify.TinySlices:
		return 200 * time.Millisecond
	case buggify.TxnMarkersLate, buggify.TxnMarkersTwice, buggify.TxnCompleteLate,
		buggify.TxnVerifyLate, buggify.TxnMarkerError, buggify.RaftBackoff, buggify.ForwardLate:
		return 500 * time.Millisecond
	case buggify.AlterLate, buggify.AlterLost, buggify.CoordinatorLoadLate,
		buggify.CoordinatorReadLate:
		return time.Second
	case buggify.FollowerBackoff:
		return b.node.ReplicaFetchBackoff
	case buggify.VoteLate:
		return b.node.ElectionTimeout
	case buggify.HeartbeatLate:
		return b.node.HeartbeatInterval
	}
	return longestBuggify
}
