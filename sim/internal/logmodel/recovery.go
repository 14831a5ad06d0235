package logmodel

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// crash notes what a log must still have when it is opened again. The disk is as it was before the
// crash.
func (c *Cluster) crash(r *Replica, powerLoss bool) {
	if r.Role != Idle {
		c.noteHad(r)
		c.SampleTier(r)
	}
	if !r.Crashed {
		r.Required, r.RequiredWhy = r.WrittenRecords(), "written"
	}
	switch {
	case c.Ignores(r.Partition):
		r.Required = 0
	case powerLoss:
		c.requireDurable(r) // also of a node that was down already
	}
	r.PowerLoss = powerLoss || r.Crashed && r.PowerLoss
	r.Crashed = true
	r.resetRole()
}

// noteHad remembers how far the log was its leader's, through all crashes in a leader epoch.
func (c *Cluster) noteHad(r *Replica) {
	had := c.commonEnd(r)
	if r.HadEpoch == r.Epoch {
		had = max(had, r.HadEnd)
	}
	r.HadEnd, r.HadEpoch = had, r.Epoch
}

// WrittenRecords is the end of the last batch that is written.
func (r *Replica) WrittenRecords() int64 { return r.endBelow(r.Written) }

// endBelow is the end of the last local batch that ends at an offset or below it; 0 if there is
// none: an empty log may be anywhere.
func (r *Replica) endBelow(offset int64) int64 {
	for i, first := len(r.Slots)-1, r.FirstLocal(); i >= first; i-- {
		if next := r.At(i).Next; next <= offset && !r.Slots[i].Gone {
			return next
		}
	}
	return 0
}

// requireDurable lowers what is required to what the files hold whatever the power loss takes.
func (c *Cluster) requireDurable(r *Replica) {
	if c.Promises.HasJournal && r.Partition.Topic.FlushEveryAppend && r.Partition != c.Metadata {
		// The model does not read journals. The next start must replay all that was acknowledged.
		r.RequiredWhy = "written with flush.messages=1"
		return
	}
	durable, _ := c.ReadLog(r, c.Inspector.Durable)
	end := int64(0)
	for _, b := range durable {
		isOnlyRemote := r.LogStart < r.LocalStart && b.Next <= r.LocalStart // its file is leaving
		if id := r.IDOf(b); id >= 0 && b.Next <= r.Written && !isOnlyRemote {
			end = b.Next
		}
	}
	if r.Partition.Topic.FlushEveryAppend && !r.Crashed && end < r.WrittenRecords() &&
		(r.Partition.Topic.Compact || r.wasRepaired || c.IsMoving(r)) {
		// A cleaner or a repair may have been between two names of a file, or a log between two
		// directories. The next recovery must find all records that were acknowledged.
		r.Required, r.RequiredWhy = r.WrittenRecords(), "written with flush.messages=1"
		return
	}
	call(c.On.PowerLost, r, end)
	r.Required, r.RequiredWhy = end, "synced"
}

// IsMoving reports whether a log is about to have the name of one in another log directory. A
// failed directory may have interrupted that, so an offline log counts if its node has several.
func (c *Cluster) IsMoving(r *Replica) bool {
	log := c.Open(r)
	stored, isStored := log.(interface{ IsOnline() bool })
	if log != nil && (!isStored || stored.IsOnline()) {
		return log.IsMoving()
	}
	dirs, ok := c.Inspector.(logDirs)
	return ok && len(dirs.DurableInLogDirs(r.Node.ID, "meta.properties")) > 1
}

// Recovery is a log that a node has opened, compared with the model of before its crash.
type Recovery struct {
	End   int64
	Found []LogBatch // in the files, below End
	Bad   string     // what ended the walk of the files; empty if their end did
	IDs   []int32    // of Found, up to the first batch that the log never had
	Fates []SlotFate // of the first slots of a compacted log
}

// SlotFate is what the files of a compacted log have of a slot.
type SlotFate struct {
	Found     *LogBatch // nil: the files lack the batch
	IsCleaned bool      // an interrupted compaction has rewritten or removed it
	IsDropped bool      // the files lack it, and have a later batch
}

// onRecovered makes the model what the files have.
func (c *Cluster) onRecovered(r *Replica, e *event.Event) {
	if r.Partition == c.Metadata {
		c.recoverVoters(r, e.Offset)
	}
	c.adoptUncompacted(r)
	found, bad := c.ReadLog(r, c.Inspector.File)
	r.restoreDeletedEpochs(found)
	if r.Damage() != nil && !r.isWhole(found, bad, e.Offset) {
		found, bad = c.expectedBatches(r), ""
	}
	n := 0
	for n < len(found) && found[n].Next <= e.Offset {
		n++
	}
	x := &Recovery{End: e.Offset, Found: found[:n], Bad: bad, IDs: r.identify(found[:n])}
	isCompacted := n > 0 && (r.Partition.Cleaned.To > 0 || len(r.Cleaning.Retained) > 0)
	if isCompacted {
		x.Fates = r.slotFates(x.Found)
	}
	call(c.On.Recovering, r, x)
	if isCompacted {
		r.dropGone(x.Fates)
	}
	c.adopt(r, x.IDs, x.Found, e.Offset)
	c.mark(r, dirtyEpochs|dirtyProducers|dirtyLogStart|dirtyOpened)
}

// identify finds the batches of the files in the model: in the log as it was, or among what it had
// truncated since it was last opened, which comes back if the files had not followed yet.
func (r *Replica) identify(found []LogBatch) []int32 {
	ids := make([]int32, 0, len(found))
	for _, f := range found {
		id := r.IDOf(f)
		if id < 0 {
			id = r.truncatedBefore(f)
		}
		if id < 0 {
			break
		}
		ids = append(ids, id)
	}
	return ids
}

// slotFates compares the slots of a compacted log with its files, as far as both have one history.
func (r *Replica) slotFates(found []LogBatch) (fates []SlotFate) {
	last, n, under := found[len(found)-1].Base, 0, r.UnderWay()
	for i, x := range r.Slots {
		b := r.At(i)
		isThere := n < len(found) && found[n].Base == b.Base
		if n < len(found) && found[n].Base < b.Base || isThere && found[n].Epoch != b.Epoch {
			break // a truncation had not come so far
		}
		interrupted := b.Base < under && b.Next > r.Local()
		isReplaced := !isThere || x.Form != (Form{found[n].CRC, found[n].Size})
		fate := SlotFate{
			IsCleaned: isReplaced && !x.Gone && interrupted,
			IsDropped: !isThere && b.Base < last && (b.Base >= found[0].Base || interrupted),
		}
		if isThere {
			fate.Found = &found[n]
			n++
		}
		fates = append(fates, fate)
	}
	return fates
}

// dropGone takes out of a log the batches that compaction has removed from its files.
func (r *Replica) dropGone(fates []SlotFate) {
	kept := r.Slots[:0]
	for i, fate := range fates {
		x, b := r.Slots[i], r.At(i)
		if fate.IsDropped {
			b.Gone, r.Partition.Cleaned.To = true, max(r.Partition.Cleaned.To, b.Next)
			continue
		}
		if f := fate.Found; f != nil {
			x.Gone, x.Form = false, Form{f.CRC, f.Size}
		}
		kept = append(kept, x)
	}
	r.Slots = append(kept, r.Slots[len(fates):]...)
	r.relink()
}

// truncatedBefore finds a batch among those that left this log by truncation in the incarnation
// that ended.
func (r *Replica) truncatedBefore(f LogBatch) int32 {
	p := r.Partition
	for i := len(p.Removals) - 1; i >= 0; i-- {
		m := &p.Removals[i]
		if m.Node != r.Node.ID ||
			m.Kind != Unmounted && m.Kind != Spoiled &&
				(m.Kind != Truncated || m.incarnation < r.Opened) {
			continue
		}
		at, ok := slices.BinarySearchFunc(m.batches, f.Base, func(id int32, base int64) int {
			return int(min(max(p.Batches[id].Base-base, -1), 1))
		})
		if ok && p.Batches[m.batches[at]].Same(f) {
			return m.batches[at]
		}
	}
	return None
}

// adopt makes the model what was found on the disk.
func (c *Cluster) adopt(r *Replica, ids []int32, found []LogBatch, end int64) {
	logStart, first := min(r.LogStart, end), end
	if len(found) > 0 {
		first = found[0].Base // the files may begin below the log start
	}
	from, same := r.SlotAt(first), 0
	for same < len(ids) && from+same < len(r.Slots) && r.Slots[from+same].Batch == ids[same] {
		same++
	}
	kind := Killed
	switch isDamaged := r.endCuts() || r.Damage() != nil; {
	case isDamaged && r.Partition == c.Metadata:
		kind = Spoiled
	case isDamaged:
		kind = Damaged
	case r.PowerLoss:
		kind = PowerLost
	}
	before, localStart := r.lastBelow(first), r.Local()
	if end < r.restoredAt {
		before = None // the files never had the restored state, and may still have the old epochs
	}
	r.restoredAt = 0
	c.remove(r, from+same, kind, "")
	r.clear(first)
	for i, id := range ids {
		r.push(id)
		x := &r.Slots[len(r.Slots)-1]
		x.Form, x.Horizon, x.Newest = Form{found[i].CRC, found[i].Size}, max(found[i].horizon, 0),
			found[i].newest
	}
	r.Cleaning = Cleaning{}
	r.End, r.Written = end, end
	r.startAt(max(first, logStart))
	c.adoptRemote(r, logStart, localStart, before)
	r.Crashed, r.PowerLoss, r.Required = false, false, 0
	r.Opened, r.OpenedAt, r.OpenedEnd = r.Node.Incarnation, c.Now, end
}
