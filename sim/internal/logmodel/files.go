package logmodel

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// LogBatch is a batch as a file has it.
type LogBatch struct {
	Base, Next int64
	Epoch      int32
	CRC        uint32
	Size       int32
	horizon    int64
	newest     int64
}

// Reader reads a file of a node: Inspector.File or Inspector.Durable.
type Reader func(node int32, topicID [16]byte, name string) []byte

// ReadLog is the batches of a log's files. What it returns is valid until the next call.
func (c *Cluster) ReadLog(r *Replica, read Reader) (found []LogBatch, bad string) {
	found = c.scratch[:0]
	bad = c.WalkLog(r, read, func(b record.Batch) {
		found = append(found, LogBatch{
			b.BaseOffset(), b.NextOffset(), b.LeaderEpoch(), b.CRC(), int32(len(b)),
			b.DeleteHorizon(), b.MaxTimestamp(),
		})
	})
	c.scratch = found
	return found, bad
}

// WalkLog visits the batches in the segment files of a log as far as they are whole and continue
// each other, and says what ended the walk before the end of the files. Compaction may have taken a
// segment's last batches.
func (c *Cluster) WalkLog(r *Replica, read Reader, visit func(record.Batch)) (bad string) {
	w := Walk{Expect: None, Visit: visit}
	for _, name := range c.Inspector.Files(r.Node.ID, r.Partition.TopicID, r.Partition.Dir) {
		base, ok := SegmentBase(name, r.Partition.Dir)
		if !ok {
			continue
		}
		isGap := base > w.Expect && base > r.repairedFrom
		if w.Expect >= 0 && (base < w.Expect || isGap && !r.Partition.AreGone(w.Expect, base)) {
			return fmt.Sprintf("segment %s does not continue the log at %d", name, w.Expect)
		}
		w.Expect, w.End = base, c.endOfDamaged(r, base)
		if bad = w.Segment(name, read(r.Node.ID, r.Partition.TopicID, name)); bad != "" {
			return bad
		}
	}
	return ""
}

// endOfDamaged is the base of the segment after one, or 0, in a log that was opened with corruption.
// A corrupt range at its end may have had more batches than recovery could account for. They stay in
// the file until the repair.
func (c *Cluster) endOfDamaged(r *Replica, base int64) int64 {
	if r.Harm(harm.Cut, harm.Ever) != nil {
		for _, next := range c.SegmentBases(r) {
			if next > base {
				return next
			}
		}
	}
	return 0
}

// SegmentFile is the name of a file of the segment that begins at an offset.
func (p *Partition) SegmentFile(base int64, suffix string) string {
	return fmt.Sprintf("%s%020d%s", p.Dir, base, suffix)
}

// SegmentBase is the base offset in the name of a segment's file in dir.
func SegmentBase(name, dir string) (int64, bool) {
	base, inDir := strings.CutPrefix(name, dir)
	digits, ok := strings.CutSuffix(base, ".log")
	if !inDir || !ok || len(digits) != 20 {
		return 0, false
	}
	offset, err := strconv.ParseInt(digits, 10, 64)
	return offset, err == nil
}

// Walk is a walk of a log's files.
type Walk struct {
	Expect int64 // the least offset that may come; none: any
	End    int64 // the walk of a file ends before a batch at this offset or later; 0: never
	Visit  func(record.Batch)
}

// Segment visits the batches of one file. It returns what ended the walk before the end of the
// file; empty if nothing did.
func (w *Walk) Segment(name string, b []byte) (bad string) {
	pos := 0
	for rest := b; len(rest) > 0; {
		batch, next, err := record.Parse(rest)
		switch {
		case err != nil:
			return fmt.Sprintf("%s has no batch at position %d", name, pos)
		case !batch.CheckCRC():
			return fmt.Sprintf("%s has a batch with a bad CRC at position %d", name, pos)
		case w.End > 0 && batch.BaseOffset() >= w.End:
			return ""
		case batch.BaseOffset() < w.Expect:
			return fmt.Sprintf("%s goes back to offset %d at position %d", name, batch.BaseOffset(),
				pos)
		}
		w.Visit(batch)
		w.Expect = batch.NextOffset()
		pos += len(batch)
		rest = next
	}
	return ""
}

// IDOf is the batch of the log that a file's batch is, or none.
func (r *Replica) IDOf(b LogBatch) int32 {
	i := r.SlotAt(b.Base)
	if i < len(r.Slots) && r.At(i).Same(b) {
		return r.Slots[i].Batch
	}
	return None
}

// Same reports whether a file's batch is this one, as written or as compaction left it.
func (b *Batch) Same(f LogBatch) bool {
	return b.Base == f.Base && b.Next == f.Next && b.Epoch == f.Epoch &&
		b.HasForm(Form{f.CRC, f.Size})
}

// IsGoneFromDisk reports whether a batch is not among the files of a node that is down.
func (c *Cluster) IsGoneFromDisk(r *Replica, id int32) bool {
	found, _ := c.ReadLog(r, c.Inspector.File)
	b := &r.Partition.Batches[id]
	for _, f := range found {
		if b.Same(f) {
			return false
		}
	}
	return !c.isRemoteOn(r, b)
}

// IsBeingReplaced reports whether a cleaner is about to put a segment in the place of others.
func (c *Cluster) IsBeingReplaced(r *Replica) bool {
	for _, name := range c.Inspector.Files(r.Node.ID, r.Partition.TopicID, r.Partition.Dir) {
		if strings.HasSuffix(name, ".swap") {
			return true
		}
	}
	return false
}

// SegmentBases are the base offsets of a log's segment files, in order.
func (c *Cluster) SegmentBases(r *Replica) (bases []int64) {
	for _, name := range c.Inspector.Files(r.Node.ID, r.Partition.TopicID, r.Partition.Dir) {
		if base, ok := SegmentBase(name, r.Partition.Dir); ok {
			bases = append(bases, base)
		}
	}
	return bases
}
