package replica

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
)

// A follower mends here what a log cannot tell from its own files. It does so only outside of the
// ISR, where a replica is after each restart unless it has the last copy.

// isOutOfSync reports whether no election counts on the replica's records.
func (p *Partition) isOutOfSync() bool {
	self := p.m.cfg.NodeID
	return !slices.Contains(p.reg.ISR, self) && !slices.Contains(p.reg.ELR, self)
}

// checkStart precedes the first fetch of a log that may have lost its oldest segments. If the
// leader's log starts earlier, or the log's files are from different moments, the follower fetches
// all of it again. A broker that starts with such a log registers as unclean, so its replica is out
// of sync before it follows.
//
// Counter-example without it: an operator removes all old files of B's log, with the manifest. B
// joins the ISR and leads. Its followers take its log start, and delete the last copies.
func (f *following) checkStart() {
	p := f.p
	if f.fetcher == nil {
		return
	}
	if !p.log.IsStartInDoubt() {
		f.checkEnd()
		return
	}
	f.state = resetting
	f.ask(earliestTimestamp, func(start int64) {
		why := startInDoubt
		if p.log.IsMixed() {
			why = filesMixed
		}
		if (why == filesMixed || start < p.log.LocalStartOffset()) && p.isOutOfSync() {
			at := logOffset(start) // all records are unsaved: the leader's copy may be corrupt
			if f.restart(restart{why: why, at: at, unsaved: at}) != nil {
				f.delay(p.m.cfg.FetchBackoff)
				return
			}
		}
		p.log.AcceptStart()
		f.resume()
	})
}

// checkEnd precedes the first fetch of a log with a batch that recovery could not confirm. The
// follower truncates before that batch if the leader has another one there, or none yet. It does
// not truncate unasked: the batch is nearly always right, and this may be its last copy.
//
// Counter-examples without it:
//  1. A flipped bit raises B's last batch from offset 8 to 12 in a compacted log. B fetches from
//     13 on, and joins the ISR without the records 9 to 12.
//  2. A flipped bit gives B's last batch the next epoch. The leader of that epoch appends its first
//     batch at that offset before B's first fetch, and the logs seem equal.
func (f *following) checkEnd() {
	own := f.p.log.Unconfirmed()
	if own == nil || f.isEndChecked || !f.p.isOutOfSync() {
		return
	}
	f.state = resetting
	f.ask(latestTimestamp, func(end int64) {
		if end <= own.From {
			f.endCheck(own, true)
			return
		}
		f.compareEnd(own)
	})
}

func (f *following) compareEnd(own *storage.UnconfirmedBatch) {
	p, fetcher, epoch := f.p, f.fetcher, f.p.leaderEpoch
	req := p.repairFetch(own.From, false)
	part := &req.Topics[0].Partitions[0]
	part.CurrentLeaderEpoch, part.PartitionMaxBytes = epoch, 1
	lane := p.m.peers.Lane("list-offsets")
	lane.Send(fetcher.addr, req, p.m.cfg.FetchTimeout, func(r *wire.Response, err error) {
		isAnswered, differs := err == nil && !isFromOtherRole(r), false
		if isAnswered { // without a batch, the next fetch finds out where the logs diverge
			b, _, bad := record.Parse(fetchedCopy(r).Batches)
			differs = bad == nil && !own.Allows(b)
		}
		r.Release()
		if f.fetcher != fetcher || f.state != resetting || p.leaderEpoch != epoch || !p.isOnline() {
			return
		}
		if !isAnswered {
			f.delay(p.m.cfg.FetchBackoff)
			return
		}
		f.endCheck(own, differs)
	})
}

func (f *following) endCheck(own *storage.UnconfirmedBatch, differs bool) {
	p := f.p
	from := max(own.From, p.log.LogStartOffset())
	differs = differs && p.log.Unconfirmed() == own && p.isOutOfSync()
	if differs && !f.mayDrop(from) {
		f.delay(p.m.cfg.FetchBackoff)
		return
	}
	if f.isEndChecked = true; differs {
		p.emit(event.Diverged, p.leaderID, from, "")
		f.truncateTo(from)
	}
	f.resume()
}

// isFromOtherRole reports whether a response's sender does not lead in the fetch's epoch.
func isFromOtherRole(r *wire.Response) bool {
	topics := r.Body.(*kmsg.FetchResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return false
	}
	code := topics[0].Partitions[0].ErrorCode
	return code == kerr.UnknownLeaderEpoch.Code || code == kerr.FencedLeaderEpoch.Code ||
		code == kerr.NotLeaderForPartition.Code || code == kerr.UnknownTopicID.Code ||
		code == kerr.UnknownTopicOrPartition.Code
}

// dropLastEpoch truncates a last epoch that recovery could not check, and reports whether it
// does. The leader would reject each fetch after a raised epoch, or the log each response.
func (f *following) dropLastEpoch() bool {
	log := f.p.log
	start, isUnchecked := log.UncheckedEpoch()
	if !isUnchecked || !f.p.isOutOfSync() {
		return false
	}
	if at := logOffset(log.LogStartOffset()); logOffset(start) < at { // a truncation would keep it
		_ = f.restart(restart{why: epochUnchecked, at: at, unsaved: at}) // the error comes again
	} else if f.mayDrop(start) {
		f.truncateTo(start)
	}
	return true
}
