package logmodel

import (
	"fmt"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// CommittedLog is the batches below the highest high watermark that a leader had, in order.
type CommittedLog struct {
	Batches []int32
	End     int64
	// a leader's log began there, after the last of Batches: what lay between is unknown
	Unknown int64
	holes   []OffsetRange // such ranges, with batches after them
	runs    []CommitRun   // by from
	// leaderEpoch is the epoch of the last leader that was compared. After a loss that the
	// configuration allows, what older leaders commit means nothing.
	leaderEpoch int32
	Valid       int32 // commits of older epochs are ignored
	cut         int64 // from where on, and why
	cutReason   judge.Waiver
	Lost        LostRecords
}

// CommitRun says that the batches from a place on were committed in an epoch, by at least MinISR
// replicas.
type CommitRun struct {
	from   int
	Epoch  int32
	MinISR int
}

// After is the place of the first committed batch that does not lie below offset.
func (c *CommittedLog) After(p *Partition, offset int64) int {
	return sort.Search(len(c.Batches), func(i int) bool {
		return p.Batches[c.Batches[i]].Next > offset
	})
}

// committedBefore is how many of the batches were committed in epochs below epoch.
func (c *CommittedLog) committedBefore(epoch int32) int {
	i := sort.Search(len(c.runs), func(i int) bool { return c.runs[i].Epoch >= epoch })
	if i == len(c.runs) {
		return len(c.Batches)
	}
	return c.runs[i].from
}

// EndBefore is up to where was committed in epochs below epoch.
func (c *CommittedLog) EndBefore(p *Partition, epoch int32) int64 {
	return c.OffsetOf(p, c.committedBefore(epoch))
}

func (c *CommittedLog) add(id int32, next int64, epoch int32, minISR int) {
	if n := len(c.runs); n == 0 || c.runs[n-1].Epoch < epoch || c.runs[n-1].MinISR != minISR {
		c.runs = append(c.runs, CommitRun{len(c.Batches), epoch, minISR})
	}
	c.Batches = append(c.Batches, id)
	c.End = next
}

// Agree compares the replica's log, from its start on, with the committed one as far as both go. It
// reports whether they are the same so far.
func (r *Replica) Agree() bool {
	c := &r.Partition.Committed
	if r.Agreed <= r.First { // it may begin late, or earlier than before a restart
		from := r.End
		if r.First < len(r.Slots) {
			from = r.At(r.First).Base
		}
		r.Agreed, r.AgreedCommit = r.First, c.After(r.Partition, from)
	}
	for r.Agreed < len(r.Slots) && r.AgreedCommit < len(c.Batches) {
		id, own := c.Batches[r.AgreedCommit], r.At(r.Agreed)
		switch {
		case r.Slots[r.Agreed].Batch == id:
			r.Agreed++
			r.AgreedCommit++
		case r.Partition.Batches[id].Gone: // compaction may have taken it before it came here
			r.AgreedCommit++
		case own.Next <= r.Partition.Batches[id].Base && (own.Gone || c.IsHole(own.Base)):
			// so it may have this, from an elected leader
			r.Agreed++
		default:
			return false
		}
	}
	return true
}

// AgreedEnd is up to where the log is known to be the committed one. Compaction may have taken what
// lies before its next batch, or its end; or what it has there, from the leader.
func (r *Replica) AgreedEnd() int64 {
	end, next := r.LogStart, r.End
	c, n := &r.Partition.Committed, r.Agreed
	for r.AgreedCommit == len(c.Batches) && n < len(r.Slots) && r.At(n).Gone &&
		r.At(n).Next <= c.End {
		n++
	}
	if n > 0 {
		end = r.At(n - 1).Next
	}
	if r.AgreedCommit == len(c.Batches) {
		end = max(end, min(r.End, c.Unknown))
	}
	if n < len(r.Slots) {
		next = r.At(n).Base
	}
	if next > end && r.Partition.AreGone(end, next) {
		return next
	}
	return end
}

// IsEpochSuperseded reports whether a leader epoch is from before an unclean election. Its leader
// may not know that yet, and commit records that the new leader will never have.
func (p *Partition) IsEpochSuperseded(epoch int32) bool { return epoch < p.Committed.Valid }

// commit takes a leader's high watermark: its log up to there is committed from now on.
func (c *Cluster) commit(r *Replica, hw int64, epoch int32) {
	p := r.Partition
	committed := &p.Committed
	if p.IsEpochSuperseded(epoch) || epoch == None {
		p.Losses = extendLoss(p.Losses, LossRange{committed.cut, hw, committed.cutReason, c.Now})
		p.Committed.Lost.At = c.Now
		c.noteSupersededCommit(r, hw)
		return
	}
	if !r.Agree() {
		if at := committed.OffsetOf(p, r.AgreedCommit); at < hw {
			call(c.On.Disagreeing, r, at)
		}
		return
	}
	for r.Agreed < len(r.Slots) && r.AgreedCommit == len(committed.Batches) &&
		r.At(r.Agreed).Next <= hw {
		id := r.Slots[r.Agreed].Batch
		if n := len(committed.Batches); n > 0 &&
			p.Batches[committed.Batches[n-1]].Next < r.LogStart &&
			r.At(r.Agreed).Next > r.LogStart {
			committed.holes = append(committed.holes, OffsetRange{
				p.Batches[committed.Batches[n-1]].Next, r.LogStart,
			})
		}
		committed.add(id, r.At(r.Agreed).Next, max(epoch, committed.lastEpoch()), p.leastISR)
		switch {
		case p.Batches[id].Transactional:
			c.onTxnCommitted(p, id)
		case p.decided != nil:
			c.onDecided(p, id)
		}
		r.Agreed++
		r.AgreedCommit++
	}
	if n := len(committed.Batches); n == 0 || p.Batches[committed.Batches[n-1]].Next < r.LogStart {
		committed.Unknown = max(committed.Unknown, min(hw, r.LogStart))
	}
	committed.End = max(committed.End, hw)
}

// IsHole reports whether the model does not know what was committed at an offset.
func (c *CommittedLog) IsHole(offset int64) bool {
	return slices.ContainsFunc(c.holes, func(h OffsetRange) bool {
		return h.From <= offset && offset < h.To
	})
}

func (c *CommittedLog) lastEpoch() int32 {
	if len(c.runs) == 0 {
		return None
	}
	return c.runs[len(c.runs)-1].Epoch
}

// OffsetOf is where a committed batch begins, or the end of all.
func (c *CommittedLog) OffsetOf(p *Partition, i int) int64 {
	if i == len(c.Batches) {
		return c.End
	}
	return p.Batches[c.Batches[i]].Base
}

// RunOf says how a batch was committed.
func (c *CommittedLog) RunOf(at int) CommitRun {
	i := sort.Search(len(c.runs), func(i int) bool { return c.runs[i].from > at })
	return c.runs[max(i-1, 0)]
}

// KnownAs says how a record came to be promised.
func (c *Cluster) KnownAs(p *Partition, b *Batch) string {
	if c.Describe != nil {
		for offset := b.Base; offset < b.Next; offset++ {
			if text := c.Describe(p.ID, offset); text != "" {
				return text
			}
		}
	}
	return fmt.Sprintf("committed in epoch %d", b.Epoch)
}

// IsWhole reports whether nothing that was committed was lost, as the configuration may allow: then
// End is the highest that there was.
func (c *CommittedLog) IsWhole(p *Partition) bool { return len(p.Losses) == 0 && c.Valid <= 0 }

// CommittedEnd is where what is committed ends, if nothing was lost that was.
func (c *Cluster) CommittedEnd(id event.Partition) (end int64, known bool) {
	p := c.Intern(id)
	return p.Committed.End, p.Committed.IsWhole(p)
}

// At is the committed batch that holds offset, or None. Most often it is one of the last.
func (c *CommittedLog) At(p *Partition, offset int64) int32 {
	for i := len(c.Batches) - 1; i >= max(0, len(c.Batches)-8); i-- {
		if b := &p.Batches[c.Batches[i]]; b.Base <= offset && offset < b.Next {
			return c.Batches[i]
		}
	}
	i := c.After(p, offset)
	if i < len(c.Batches) && p.Batches[c.Batches[i]].Base <= offset {
		return c.Batches[i]
	}
	return None
}
