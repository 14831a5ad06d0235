package storage

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/recovery"
)

// Kafka's files have no record of what a log should hold, and most have no checksum. So a log has a
// manifest, which Apache Kafka and older releases ignore. It tells a lost segment from a gap of
// compaction or from retention, and a corrupt index from a valid one.
//
// A start takes a segment that differs from its description for corrupt. So the manifest loses a
// description durably before that segment is deleted, truncated or replaced (but see
// replacement.isOldLost), and gains one only when the files are durable. A file without a
// description is trusted, unless the manifest says that it lists all segments. After Apache Kafka
// or an older release has run for some seconds, the broker writes new manifests of the files it
// finds.

// ManifestFile is the name of the manifest in a log's directory.
const ManifestFile = "segment-manifest"

// nextManifestFile is the name under which a log writes a manifest. A withdrawn manifest gets that
// name too. If it is alone, a start knows that the manifest is not lost, although the
// generationFile may require one.
const nextManifestFile = ManifestFile + ".tmp"

const manifestVersion = 0

// removableEntry stands in the place of an epoch, before manifest.removable. An entry of 0 comes
// first and stands for manifest.hasGap: release 1.5.0 writes none, and reads it without effect.
// A negative entry has the negated flags, and manifest.removable follows it even if that is 0.
// With hasBatchSums, two entries for each segment lie between the two, and then two more with
// hasWriteTimes. A release that does not know a flag reads its entries without effect.
const removableEntry = -2

// manifestFlags are the bits of such an entry.
type manifestFlags int64

const (
	listsAll      manifestFlags = 1 // see recovery.Complete
	hasBatchSums  manifestFlags = 4 // only in the file
	hasWriteTimes manifestFlags = 8 // likewise
)

// manifest is the content of a ManifestFile.
type manifest struct {
	generation int64 // counts the writes; see generationFile
	topicID    [16]byte
	segments   []description // in order
	epochs     []EpochEntry  // that start before the last of these segments
	removable  int64         // see Log.Removable
	hasGap     bool          // see manifestWriter.noteGap
	hasTimes   bool          // its writer keeps write times, even if it knows none yet
	flags      manifestFlags
}

// description is what a manifest has of one segment.
type description struct {
	base int64
	size int64 // unsettled: the description has only base, sums.firstBatch and sums.snapshot
	sums segmentSums

	maxTimestamp, maxTimestampOffset int64

	written writeTime // also of an unsettled segment
}

// unsettled is the size of a segment that may still grow, or is not durable yet.
const unsettled = -1

// segmentSums has the checksums of a segment's files. Zero means that one is not known.
type segmentSums struct {
	firstBatch            uint32 // its CRC, which tells the segment from another log's
	index, times, aborted uint32
	snapshot              uint32 // of the producer snapshot at the segment's base
	batches               batchSum
	lastBatch             lastBatch // only of a segment that a compaction or a repair has written
}

// checksum is not zero for an empty file, which also stands for a missing transaction index.
func checksum(b []byte) uint32 { return crc32.Update(1, castagnoli, b) }

func (m *manifest) equals(other *manifest) bool {
	return m.topicID == other.topicID && slices.Equal(m.segments, other.segments) &&
		slices.Equal(m.epochs, other.epochs) && m.removable == other.removable &&
		m.hasGap == other.hasGap && m.hasTimes == other.hasTimes && m.flags == other.flags
}

func (m *manifest) listing() recovery.Listing {
	if m.flags&listsAll != 0 {
		return recovery.Complete
	}
	return recovery.Partial
}

// find returns the description of the segment at a base offset, or nil.
func (m *manifest) find(base int64) *description {
	at, found := slices.BinarySearchFunc(m.segments, base, func(d description, base int64) int {
		return int(min(max(d.base-base, -1), 1))
	})
	if !found {
		return nil
	}
	return &m.segments[at]
}

// marshal returns the topic id, a series of varints, and a checksum. The checksum also covers the
// partition's name, so that no other log accepts the file.
func (m *manifest) marshal(p event.Partition) []byte {
	b := append(make([]byte, 0, 64+48*len(m.segments)), m.topicID[:]...)
	put := func(values ...int64) {
		for _, v := range values {
			b = binary.AppendVarint(b, v)
		}
	}
	put(manifestVersion, m.generation, int64(len(m.segments)))
	for _, d := range m.segments {
		put(d.base, d.size, d.maxTimestamp, d.maxTimestampOffset, int64(d.sums.firstBatch),
			int64(d.sums.index), int64(d.sums.times), int64(d.sums.aborted), int64(d.sums.snapshot))
	}
	for _, e := range m.epochs {
		put(int64(e.Epoch), e.Start)
	}
	if m.hasGap {
		put(removableEntry, 0)
	}
	flags := m.flags
	hasSum := func(d description) bool { return d.sums.batches.size > 0 }
	if slices.ContainsFunc(m.segments, hasSum) {
		flags |= hasBatchSums
	}
	if m.hasTimes {
		flags |= hasWriteTimes
	}
	if flags != 0 {
		put(removableEntry, -int64(flags))
	}
	for i := 0; flags&hasBatchSums != 0 && i < len(m.segments); i++ {
		sums := &m.segments[i].sums
		put(removableEntry, sums.batches.pack(), removableEntry, batchSum(sums.lastBatch).pack())
	}
	for i := 0; flags&hasWriteTimes != 0 && i < len(m.segments); i++ {
		t := m.segments[i].written
		put(removableEntry, t.ms, removableEntry, t.content)
	}
	if m.removable > 0 || flags != 0 {
		put(removableEntry, m.removable)
	}
	return binary.BigEndian.AppendUint32(b, manifestSum(p, b))
}

func manifestSum(p event.Partition, content []byte) uint32 {
	return crc32.Update(checksum([]byte(p.String())), castagnoli, content)
}

func parseManifest(b []byte, p event.Partition) (m manifest, err error) {
	end := len(b) - crc32.Size
	if end < len(m.topicID) || binary.BigEndian.Uint32(b[end:]) != manifestSum(p, b[:end]) {
		return m, errChecksum
	}
	m.topicID, b = [16]byte(b), b[len(m.topicID):end]
	next := func() int64 {
		v, n := binary.Varint(b)
		if n <= 0 {
			n, err = len(b), fmt.Errorf("%w: it ends early", ErrCorrupt)
		}
		b = b[n:]
		return v
	}
	if version := next(); version != manifestVersion {
		return manifest{}, fmt.Errorf("%w: it has version %d", ErrCorrupt, version)
	}
	sum := func() uint32 { return uint32(next()) }
	m.generation = next()
	for n := next(); n > 0 && err == nil; n-- {
		m.segments = append(m.segments, description{
			base: next(), size: next(), maxTimestamp: next(), maxTimestampOffset: next(),
			sums: segmentSums{sum(), sum(), sum(), sum(), sum(), batchSum{}, lastBatch{}},
		})
	}
	for len(b) > 0 {
		switch key, offset := next(), next(); {
		case key != removableEntry:
			m.epochs = append(m.epochs, EpochEntry{int32(key), offset})
		case offset < 0:
			m.flags = manifestFlags(-offset)
			m.parseFlagged(next)
		default:
			m.removable, m.hasGap = offset, m.hasGap || offset == 0 && m.flags == 0
		}
	}
	if err != nil {
		return manifest{}, err
	}
	m.hasTimes = m.flags&hasWriteTimes != 0
	m.flags &^= hasBatchSums | hasWriteTimes
	return m, nil
}

// parseFlagged reads the entries that the flags announce for each segment.
func (m *manifest) parseFlagged(next func() int64) {
	entry := func() int64 {
		next() // removableEntry
		return next()
	}
	for i := 0; m.flags&hasBatchSums != 0 && i < len(m.segments); i++ {
		m.segments[i].sums.batches = unpackBatchSum(entry())
		m.segments[i].sums.lastBatch = lastBatch(unpackBatchSum(entry()))
	}
	for i := 0; m.flags&hasWriteTimes != 0 && i < len(m.segments); i++ {
		m.segments[i].written = writeTime{entry(), entry()}
	}
}
