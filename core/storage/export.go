package storage

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// ExportedSegment is what the remote store gets of a segment. The files have Kafka's formats.
type ExportedSegment struct {
	Base, End    int64
	MaxTimestamp int64        // as SegmentInfo.NewestMs
	WrittenMs    int64        // the time of its last write; 0: not known
	Log          disk.Region  // the caller closes its File
	Epochs       []EpochEntry // of the segment's offsets; the first starts at Base

	OffsetIndex, TimeIndex, TxnIndex []byte
	ProducerSnapshot                 []byte // at End
	EpochCheckpoint                  []byte // all epochs that the log knows below End
}

// Export prepares the copy of a settled segment below the last stable offset. It derives the
// producer snapshot from the log if no valid file has it. The error is ErrTruncated if the segment
// has left the log or changed meanwhile. done may run before Export returns.
//
// Export checks the CRC of every batch, and its error wraps ErrCorrupt if one is wrong. All
// replicas delete their segments once the copy is finished, so a corrupt copy would replace good
// ones.
func (l *Log) Export(base int64, done func(*ExportedSegment, error)) {
	x := &export{job: newJob(l, l.segments.floor(base), steadyLog)}
	if x.seg != nil && x.seg.base == base {
		x.end = l.segmentEnd(x.seg)
	}
	if err := x.checkSegment(nil); err != nil {
		done(nil, err)
		return
	}
	x.made = newSegment(base, x.seg.createdMs)
	steps(func(err error) {
		if err = x.checkSegment(err); err != nil {
			done(nil, err)
			return
		}
		done(x.result(), nil)
	}, x.scan, x.takeSnapshot)
}

// CheckExported validates the file of an exported segment again, after its upload: the disk may
// have changed it meanwhile. The error wraps ErrCorrupt. done may run before CheckExported returns.
func (l *Log) CheckExported(x *ExportedSegment, done func(error)) {
	c := checkedScan{
		file: x.Log.File, end: int64(x.Log.Len), check: NewSegmentCheck(x.Base, x.End, l.Epochs()),
		visit: func(record.Batch, int64) bool { return true },
	}
	l.scanChecked(c, func(found scanResult) {
		if found.err == nil {
			done(nil)
			return
		}
		l.Suspect(x.Base)
		done(fmt.Errorf("%w: %s has changed during its upload: %w", ErrCorrupt,
			l.pathOf(x.Base, logSuffix), found.err))
	})
}

// export is one Export under way.
type export struct {
	job
	end int64 // 0: the log has no such segment

	made     *segment   // the indexes, made from the batches: index files have no checksum
	epochs   epochCache // of the batches
	snapshot []byte
}

// checkSegment is checkForCaller, and also requires that the segment is in the log and settled.
func (x *export) checkSegment(err error) error {
	if l, g := x.log, x.seg; x.end == 0 || l.segments.floor(g.base) != g || !l.isSettled(g) {
		err = ErrTruncated
	}
	return x.checkForCaller(err)
}

func (x *export) scan(done func(error)) {
	l, g, next := x.log, x.seg, x.seg.base
	s := batchScan{env: l.env, file: g.file, end: g.size}
	s.visit = func(b record.Batch, pos int64) bool {
		if g.identity().rejects(b.CRC(), pos) {
			return false
		}
		if b.BaseOffset() < next || b.LastOffsetDelta() < 0 || b.NextOffset() > x.end {
			return false // the CRC does not cover the base offset
		}
		known := l.epochs.epochAt(b.LastOffset())
		if epoch := b.LeaderEpoch(); epoch != -1 && known >= 0 && epoch != known {
			return false // nor the leader epoch
		}
		if epoch := b.LeaderEpoch(); epoch > x.epochs.latest().Epoch {
			x.epochs.assign(epoch, next)
		}
		next = b.NextOffset()
		x.made.add(b, l.config.IndexIntervalBytes)
		return true
	}
	s.done = func(pos int64, err error) {
		switch {
		case x.checkSegment(nil) != nil:
			err = x.checkSegment(nil)
		case isCorruption(err):
			l.Suspect(g.base)
			err = fmt.Errorf("%w: %s: %w", ErrCorrupt, l.pathOf(g.base, logSuffix), err)
		case err != nil:
			x.fail("read", err)
		case pos < g.size:
			l.Suspect(g.base)
			err = fmt.Errorf("%w: %s has an invalid batch at byte %d of %d, after offset %d",
				ErrCorrupt, l.pathOf(g.base, logSuffix), pos, g.size, next-1)
		}
		done(err)
	}
	s.start()
}

func (x *export) takeSnapshot(done func(error)) {
	x.log.snapshots.lookUp(x.end, func(b []byte, err error) {
		x.snapshot = b
		done(err)
	})
}

func (x *export) result() *ExportedSegment {
	g, made := x.seg, x.made
	made.seal()
	known := epochCache{slices.Clone(x.log.epochs.entries)}
	known.truncateFromEnd(x.end)
	file := unwrapped(g.file)
	file.Retain()
	writtenMs := g.writtenMs
	if !x.log.config.HasOwnDefaults {
		writtenMs = 0
	}
	return &ExportedSegment{
		Base: g.base, End: x.end, MaxTimestamp: made.newest(), WrittenMs: writtenMs,
		Log:    disk.Region{File: file, Len: int(g.size)},
		Epochs: segmentEpochs(known.entries, x.epochs.entries, g.base),

		OffsetIndex: made.index.marshal(), TimeIndex: made.times.marshal(),
		TxnIndex:         marshalAborted(g.aborted.entries),
		ProducerSnapshot: x.snapshot,
		EpochCheckpoint:  marshalEpochs(known.entries),
	}
}

// segmentEpochs is the epochs of the segment at base. The log knows those up to the segment's end,
// but it has forgotten those below its start: they come from the batches. Kafka requires an epoch,
// so a segment that has only messages of version 0 or 1 gets epoch 0.
func segmentEpochs(known, ofBatches []EpochEntry, base int64) []EpochEntry {
	var c epochCache
	for _, e := range ofBatches {
		if len(known) > 0 && e.Epoch == known[0].Epoch && e.Start < known[0].Start {
			known = append([]EpochEntry{e}, known[1:]...) // Kafka moves it up to the log start
		}
	}
	for _, e := range slices.Concat(ofBatches, known) {
		c.assign(e.Epoch, max(e.Start, base))
	}
	if len(c.entries) == 0 {
		return []EpochEntry{{0, base}}
	}
	c.entries[0].Start = base
	return c.entries
}
