package logmodel

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// While a log has a damaged file, the model keeps the log that the node should have. Checkers
// compare its responses and the other nodes with that log as ever. They do not compare its own
// files and caches, until the node has had its time to repair them.

// Damage returns the damaged file that the log has or depends on, or nil.
func (r *Replica) Damage() *harm.Harm { return r.Harm(harm.Damages, harm.Now) }

// IsSpared reports whether a checker passes over the files and caches of a log.
func (r *Replica) IsSpared(l *judge.Ledger, id judge.ID) bool {
	return l.WaivesFor(id, judge.FileDamaged, r.Damage())
}

// UnlessSpared returns a function for a hook, which calls check unless the log IsSpared.
func UnlessSpared[D any](l *judge.Ledger, id judge.ID, check func(*Replica, D)) func(*Replica, D) {
	return func(r *Replica, detail D) {
		if !r.IsSpared(l, id) {
			check(r, detail)
		}
	}
}

// Unrepaired describes a log whose files on a node lack records or have wrong ones, or returns "".
func (c *Cluster) Unrepaired(n *Node) string {
	for _, r := range n.Replicas {
		if r == nil || r.Partition.Deleted {
			continue
		}
		p := r.Partition
		if p != c.Metadata && r.LogStart > p.Start {
			return fmt.Sprintf("%s, which starts at %d instead of %d", p.ID, r.LogStart, p.Start)
		}
		// The log has no epochs below its start, and so cannot notice a wrong one there.
		found, bad := c.ReadLog(r, c.Inspector.File)
		found = slices.DeleteFunc(found, func(b LogBatch) bool { return b.Next <= r.LogStart })
		if !r.isWhole(found, bad, r.Written) {
			return fmt.Sprintf("%s: %s", p.ID, cmp.Or(bad, "a batch is missing or foreign"))
		}
	}
	return ""
}

// HasTwins reports whether a log is durably in two log directories of its node.
func (c *Cluster) HasTwins(r *Replica) bool {
	dirs, ok := c.Inspector.(logDirs)
	if !ok || r.Partition == c.Metadata {
		return false
	}
	files := dirs.DurableInLogDirs(r.Node.ID, r.Partition.Dir+storage.TopicIDFile)
	return len(slices.DeleteFunc(files, func(b []byte) bool {
		id, _ := storage.ParseTopicID(b)
		return id != r.Partition.TopicID
	})) > 1
}

// isWhole reports whether ReadLog has found all batches below an offset, and no foreign one.
func (r *Replica) isWhole(found []LogBatch, bad string, end int64) bool {
	ids := r.identify(found)
	isMissing := func(x Slot) bool {
		b := &r.Partition.Batches[x.Batch]
		return !x.Gone && b.Base >= r.UnderWay() && b.Next <= end && !slices.Contains(ids, x.Batch)
	}
	return bad == "" && len(ids) == len(found) &&
		!slices.ContainsFunc(r.Slots[r.FirstLocal():], isMissing)
}

// restoreDeletedEpochs gives the batches below the log start the epochs that they had before a
// damage. Unrepaired accepts a wrong epoch there, so any later start may find it.
func (r *Replica) restoreDeletedEpochs(found []LogBatch) {
	if r.Harm(harm.DamagedFile, harm.Ever) == nil {
		return
	}
	for i, f := range found {
		if at := r.SlotAt(f.Base); f.Next <= r.LogStart && at < len(r.Slots) {
			if f.Epoch = r.At(at).Epoch; r.At(at).Same(f) {
				found[i] = f
			}
		}
	}
}

// expectedBatches returns what ReadLog would return without a damage. That includes the batches
// below the log start whose segments are still there, because the next start finds them again.
func (c *Cluster) expectedBatches(r *Replica) (all []LogBatch) {
	first := r.FirstLocal()
	if bases := c.SegmentBases(r); len(bases) > 0 {
		first = min(first, r.FirstAt(bases[0]))
	}
	for _, x := range r.Slots[first:] {
		if b := &r.Partition.Batches[x.Batch]; !x.Gone {
			all = append(all,
				LogBatch{b.Base, b.Next, b.Epoch, x.Form.CRC, x.Form.Size, x.Horizon, x.Newest})
		}
	}
	return all
}

// adoptRepair takes the batches between two offsets as a repair has copied them. Their source may
// be compacted more, or less, than this log was. The new segment still has its temporary name.
func (c *Cluster) adoptRepair(r *Replica, from, to int64) {
	for i := r.FirstAt(from); i < r.FirstAt(to); i++ {
		r.Slots[i].Gone = r.At(i).Gone
	}
	c.adoptCommitted(r, ".log.swap", from, to)
}

// adoptUncompacted takes the batches that a log's segments of an earlier time have brought back.
// Such a log is compacted less than it was, as another replica may be.
func (c *Cluster) adoptUncompacted(r *Replica) {
	h := r.Damage()
	if h != nil && r.Partition.Cleaned.To > 0 && r.Harm(harm.Reverted, h.Began) != nil {
		c.adoptCommitted(r, ".log", r.Local(), min(r.Partition.Cleaned.To, r.End))
	}
}

// adoptCommitted gives a log the committed batches between two offsets that some of its files have.
func (c *Cluster) adoptCommitted(r *Replica, suffix string, from, to int64) {
	p := r.Partition
	adopt := func(b record.Batch) {
		id, i := p.Committed.At(p, b.BaseOffset()), r.FirstAt(b.BaseOffset())
		if b.BaseOffset() < from || b.BaseOffset() >= to || id < 0 ||
			!p.Batches[id].HasForm(Form{b.CRC(), int32(len(b))}) {
			return
		}
		if !r.Holds(id) {
			r.Slots = slices.Insert(r.Slots, i, Slot{})
		}
		r.Slots[i] = Slot{Batch: id}
		r.Slots[i].Took(b)
	}
	for _, name := range c.Inspector.Files(r.Node.ID, p.TopicID, p.Dir) {
		if w := (Walk{Expect: None, Visit: adopt}); strings.HasSuffix(name, suffix) {
			w.Segment(name, c.Inspector.File(r.Node.ID, p.TopicID, name))
		}
	}
	r.relink()
}
