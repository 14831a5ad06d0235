package raft

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// Raft compares logs by epoch and offset. That is sound only while a majority remembers its votes
// and records. After a majority has lost its disks, two different logs could reach the same epoch
// and offset. The lineage tells them apart.

const (
	// lineageTag is a tagged field of a snapshot's header and of a fetch request. Apache Kafka and
	// older releases skip it.
	lineageTag = 10854

	// forgottenEpochs is how many epochs a candidate skips when a majority of the voters has lost its
	// state. The lost voters may have led the epochs that follow the candidate's own.
	forgottenEpochs = 1000
)

// lineage identifies the history that a metadata log belongs to.
type lineage struct {
	// origin is the checksum of the log's first batch, or of the latest forced recovery. It is 0 if
	// unknown: the snapshot was written by Apache Kafka or by an older release.
	origin uint64
	forks  []fork // below the latest snapshot, oldest first
}

// fork is a point from which the log went on without a majority's memory. Other copies of the log
// may hold committed records after from.
type fork struct {
	from  SnapshotID // the end of the log that was continued
	epoch int32      // the first one after the fork
	// forcedAt is the offset at which a forced recovery continued. It is 0 after an election.
	forcedAt int64
}

// originOf returns the origin of a log if batches start at its offset 0, else 0.
func originOf(batches []byte) uint64 {
	first, _, err := record.Parse(batches)
	if err != nil || first.BaseOffset() != 0 {
		return 0
	}
	return 1<<32 | uint64(first.CRC())
}

// provenCommitted returns an offset below which a log with these batches is committed. A leader
// appends metadata only after it has committed a record, so any metadata proves the log's origin.
//
// Counter-example without it: a new node loses its power before it has synced committedFile. The
// other voters are formatted as a new cluster, and their leader truncates the last copy.
func provenCommitted(batches []byte) int64 {
	for {
		batch, rest, err := record.Parse(batches)
		if err != nil {
			return 0
		}
		if !batch.IsControl() {
			return 1
		}
		batches = rest
	}
}

// after returns the forks that a log whose last record has this epoch has not passed.
func (l lineage) after(epoch int32) []fork {
	at := slices.IndexFunc(l.forks, func(f fork) bool { return f.epoch > epoch })
	if at < 0 {
		return nil
	}
	return l.forks[at:]
}

// lastForced returns the latest forced recovery, or the zero fork.
func (l lineage) lastForced() fork {
	for _, f := range slices.Backward(l.forks) {
		if f.forcedAt > 0 {
			return f
		}
	}
	return fork{}
}

// lineageAt returns the lineage for a snapshot that ends at end. An election that skipped epochs
// shows as a gap between the epochs of two neighbouring records.
func (n *Node) lineageAt(end int64) lineage {
	l := lineage{n.history.lineage.origin, slices.Clone(n.history.lineage.forks)}
	for at := n.snapshots.latest; at.EndOffset < end; {
		epoch := n.log.EpochAt(at.EndOffset)
		if at.EndOffset > 0 && epoch-at.Epoch >= forgottenEpochs {
			l.forks = append(l.forks, fork{from: at, epoch: epoch})
		}
		_, next := n.log.EndOffsetForEpoch(epoch)
		if next <= at.EndOffset {
			break
		}
		at = SnapshotID{next, epoch}
	}
	return l
}

const forkSize = 8 + 4 + 4 + 8

// appendTags appends the tagged fields of a snapshot's header.
func (l lineage) appendTags(dst []byte) []byte {
	if l.origin == 0 && len(l.forks) == 0 {
		return append(dst, 0)
	}
	dst = binary.AppendUvarint(append(dst, 1), lineageTag)
	dst = binary.AppendUvarint(dst, uint64(8+forkSize*len(l.forks)))
	dst = binary.BigEndian.AppendUint64(dst, l.origin)
	for _, f := range l.forks {
		dst = binary.BigEndian.AppendUint32(appendSnapshotID(dst, f.from), uint32(f.epoch))
		dst = binary.BigEndian.AppendUint64(dst, uint64(f.forcedAt))
	}
	return dst
}

// parseLineage reads the value of a snapshot's header record. Without the tag the lineage is zero.
func parseLineage(header []byte) (l lineage) {
	r := controlReader{src: header}
	r.span(2 + 8) // the record's version, and a timestamp
	for n := r.uvarint(); n > 0 && !r.bad; n-- {
		tag, b := r.uvarint(), r.span(r.uvarint())
		if tag != lineageTag || len(b)%forkSize != 8 {
			continue
		}
		l.origin = binary.BigEndian.Uint64(b)
		for f := range slices.Chunk(b[8:], forkSize) {
			l.forks = append(l.forks, fork{from: parseSnapshotID(f),
				epoch:    int32(binary.BigEndian.Uint32(f[12:])),
				forcedAt: int64(binary.BigEndian.Uint64(f[16:]))})
		}
	}
	return l
}

func appendSnapshotID(dst []byte, id SnapshotID) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(id.EndOffset))
	return binary.BigEndian.AppendUint32(dst, uint32(id.Epoch))
}

// parseSnapshotID reads the first 12 bytes of b.
func parseSnapshotID(b []byte) SnapshotID {
	return SnapshotID{int64(binary.BigEndian.Uint64(b)), int32(binary.BigEndian.Uint32(b[8:]))}
}
