package storage

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/lockstep/lockstep/core/internal/recovery"
)

// A start after a clean shutdown trusts the files of each active segment, which no manifest has the
// checksums of. One file in the log directory has them for all logs, so that a shutdown needs no
// further fsync for each log.

// closedSumsFile has a number for each log: activeSum in its upper half, and the checksum of the
// producer snapshot at the log's end, or zero, in its lower half.
const closedSumsFile = "clean-shutdown-checkpoint"

var errNotAsClosed = errors.New("it, its indexes or " + epochFile + " changed after the shutdown")

// snapshotSum is the checksum of the producer snapshot at an offset.
type snapshotSum struct {
	offset int64
	sum    uint32
}

// activeSum covers the last segment's size, its indexes and the epoch checkpoint. It has 31 bits.
func (l *Log) activeSum(g *segment, size int64) int64 {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 32), uint64(g.base))
	for _, sum := range [...]uint32{
		uint32(size), g.sums.index, g.sums.times, g.sums.aborted, l.checkpoint.sum,
	} {
		b = binary.BigEndian.AppendUint32(b, sum)
	}
	return int64(checksum(b) & math.MaxInt32)
}

// writeClosedSums follows the closing of a directory's logs.
func (d *LogDir) writeClosedSums(closed []*Log, done func(error)) {
	var entries []partitionOffset
	for _, l := range closed {
		if sums := l.activeSum(l.active, l.active.size) << 32; l.home == d {
			if l.snapshots.last.offset == l.next {
				sums |= int64(l.snapshots.last.sum)
			}
			entries = append(entries, partitionOffset{l.partition, sums})
		}
	}
	d.writeOffsets(closedSumsFile, entries, done)
}

func (d *LogDir) readClosedSums(done func(error)) {
	if !d.clean || d.isInherited {
		done(nil)
		return
	}
	d.readOffsets(closedSumsFile, &d.closedSums, done)
}

// compareClosedSums notes whether the last segment of a cleanly closed log has changed, as far as
// that is known. If it has not, the snapshot at its end must be unchanged too.
func (r *logReader) compareClosedSums(g *segment, tail *recovery.Tail) {
	l := r.log
	if l.home == nil {
		return
	}
	sums, isKnown := l.home.closedSums[l.partition]
	if tail.HasChanged = isKnown && sums>>32 != l.activeSum(g, g.size); !tail.HasChanged {
		l.snapshots.last = snapshotSum{int64(tail.End), uint32(sums)}
		if isKnown {
			r.closedSize = g.size
		}
		return
	}
	l.reportFile(l.pathOf(g.base, logSuffix), errNotAsClosed)
}

// checkWasEmpty finds batches in a last segment that was empty at the shutdown. The manifest has no
// first batch to tell such a segment from another log's.
func (r *logReader) checkWasEmpty(g *segment, size int64) {
	l := r.log
	if l.home == nil || !r.o.Clean || size == 0 || max(r.o.RecoveryPoint, r.o.HighWatermark) > g.base {
		return
	}
	none := checksum(nil)
	empty := &segment{base: g.base, sums: segmentSums{index: none, times: none, aborted: none}}
	sums, isKnown := l.home.closedSums[l.partition]
	wasEmpty := isKnown && sums>>32 == l.activeSum(empty, 0)
	g.isForeign = g.isForeign || wasEmpty
}
