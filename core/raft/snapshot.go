package raft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// SnapshotID names a snapshot by the log it stands for: all records below EndOffset, the last of
// them of Epoch. The zero value is the empty log.
type SnapshotID struct {
	EndOffset int64
	Epoch     int32
}

var (
	// ErrSnapshot is a snapshot that is not whole.
	ErrSnapshot   = errors.New("raft: bad snapshot")
	errNoProgress = errors.New("raft: the committed log holds no batch where one must be")
)

const (
	checkpointSuffix = ".checkpoint"
	partSuffix       = ".part" // a snapshot being written
	snapshotBatch    = 256 << 10
)

func (id SnapshotID) fileName() string {
	return fmt.Sprintf("%020d-%010d%s", id.EndOffset, id.Epoch, checkpointSuffix)
}

// parseSnapshotName reads the name of a whole snapshot.
func parseSnapshotName(name string) (id SnapshotID, ok bool) {
	base, found := strings.CutSuffix(name, checkpointSuffix)
	if !found || len(base) != 31 || base[20] != '-' {
		return SnapshotID{}, false
	}
	end, err1 := strconv.ParseUint(base[:20], 10, 63)
	epoch, err2 := strconv.ParseUint(base[21:], 10, 31)
	return SnapshotID{int64(end), int32(epoch)}, err1 == nil && err2 == nil
}

// appendSnapshot is a snapshot's file: batches whose offsets count from zero, between a header and a
// footer record (KIP-630). The voters come with the header (KIP-853).
func appendSnapshot(dst []byte, id SnapshotID, c controls, records [][]byte, timestamp int64) []byte {
	return appendSnapshotIn(snapshotBatch, dst, id, c, records, timestamp)
}

func appendSnapshotIn(batchBytes int, dst []byte, id SnapshotID, c controls, records [][]byte,
	timestamp int64) []byte {
	header := binary.BigEndian.AppendUint64([]byte{0, 0}, uint64(timestamp))
	opening := append([]controlRecord{{controlSnapshotHeader, c.lineage.appendTags(header)}}, c.records()...)
	dst = append(dst, controlBatch(0, id.Epoch, timestamp, opening...)...)
	offset := int64(len(opening))
	for len(records) > 0 {
		b := record.NewBuilder(dst, record.BatchOptions{BaseOffset: offset, LeaderEpoch: id.Epoch, ProducerID: record.NoProducerID, BaseTimestamp: timestamp})
		n := 0
		for n < len(records) && (n == 0 || b.Size()+len(records[n]) < batchBytes) {
			b.Append(timestamp, nil, records[n])
			n++
		}
		b.Build()
		dst, records, offset = b.Bytes(), records[n:], offset+int64(n)
	}
	return append(dst, controlBatch(offset, id.Epoch, timestamp, controlRecord{controlSnapshotFooter, []byte{0, 0, 0}})...)
}

// Bootstrap is what a directory is formatted with. The first leader brings it into the log.
type Bootstrap struct {
	Dynamic bool     // kraft.version 1: the log says who votes
	Voters  []Voter  // to begin with, if that is known
	Records [][]byte // of metadata
}

// WriteBootstrapSnapshot writes the snapshot of offset 0, which nobody else fetches.
func WriteBootstrapSnapshot(d disk.Disk, s Bootstrap, timestamp int64, done func(error)) {
	var c controls
	if s.Dynamic {
		c = controls{version: 1, voters: sortVoters(s.Voters)}
	}
	writeFirst(d, metadataDir+"/"+SnapshotID{}.fileName(), appendSnapshot(nil, SnapshotID{}, c, s.Records, timestamp), done)
}

// writeFirst makes the metadata log's directory and writes a file in it.
func writeFirst(d disk.Disk, name string, b []byte, done func(error)) {
	d.Mkdir(metadataDir, func(err error) {
		if err != nil {
			done(err)
			return
		}
		d.SyncDir(".", func(err error) {
			if err != nil {
				done(err)
				return
			}
			storage.WriteFileAtomic(d, name, b, done)
		})
	})
}

// readSnapshot takes a snapshot's file apart; ErrSnapshot unless it is whole.
func readSnapshot(id SnapshotID, b []byte, listener string) (s snapshotFile, err error) {
	s = snapshotFile{id: id, size: int64(len(b))}
	if s.records, err = parseSnapshot(b); err != nil {
		return s, err
	}
	f, err := findControls(b, listener)
	if err != nil {
		return s, fmt.Errorf("%w: %w", ErrSnapshot, err)
	}
	s.controls.lineage = f.lineage
	for _, v := range f.versions {
		s.controls.version = v.version
	}
	for _, v := range f.voters {
		s.controls.voters = v.voters
	}
	return s, nil
}

// parseSnapshot returns the records of a snapshot file; they alias b. ErrSnapshot unless it is whole.
func parseSnapshot(b []byte) (records [][]byte, err error) {
	var scratch record.Scratch
	opened, closed := false, false
	for len(b) > 0 && !closed {
		var batch record.Batch
		if batch, b, err = record.Parse(b); err != nil || !batch.CheckCRC() {
			return nil, fmt.Errorf("%w: corrupt batch", ErrSnapshot)
		}
		err = batch.Each(&scratch, func(r record.Record) error {
			if !batch.IsControl() {
				records = append(records, append([]byte(nil), r.Value...))
				return nil
			}
			opened = opened || controlType(r.Key) == controlSnapshotHeader
			closed = closed || controlType(r.Key) == controlSnapshotFooter
			return nil
		})
		if err != nil || !opened {
			return nil, fmt.Errorf("%w: no header, or a corrupt record", ErrSnapshot)
		}
	}
	if !closed || len(b) > 0 {
		return nil, fmt.Errorf("%w: truncated, or bytes after its footer", ErrSnapshot)
	}
	return records, nil
}

// snapshots are the node's snapshots on disk.
type snapshots struct {
	latest  SnapshotID // zero if none
	size    int64      // of the latest's file
	kept    int64      // bytes of the log that were there when it was written: whole segments stay
	writing bool
	// deleting counts the removals of old snapshots and segments that are under way.
	deleting int

	// See corruption.go.
	isCorrupt, isChecking bool  // the latest one
	corruptBelow          int64 // a segment below this offset was corrupt
	onDue                 func()
}

// LatestSnapshot is the id of the newest whole snapshot; zero if there is none.
func (n *Node) LatestSnapshot() SnapshotID { return n.snapshots.latest }

// SnapshotIDAt names the snapshot of everything below a delivered offset.
func (n *Node) SnapshotIDAt(offset int64) SnapshotID {
	return SnapshotID{offset, max(0, n.epochBefore(offset))}
}

// SnapshotDue reports whether the log has grown enough since the latest snapshot for another one,
// or a corrupt file needs one.
func (n *Node) SnapshotDue() bool {
	s, size := &n.snapshots, n.log.Size()
	s.kept = min(s.kept, size)
	return !s.writing && s.isOutdatedBy(n.feed.next) &&
		(size-s.kept >= n.cfg.SnapshotEveryBytes || s.isCorrupt || s.isWanted() ||
			n.env.Buggify.Fires(buggify.SnapshotNow))
}

// isOutdatedBy reports whether a snapshot that ends at an offset may replace the latest one.
func (s *snapshots) isOutdatedBy(end int64) bool {
	return end > s.latest.EndOffset || end == s.latest.EndOffset && end > 0 && s.isCorrupt
}

// Snapshot writes the listener's state at id, which must have been delivered, and then drops the
// log below it. A snapshot no newer than a valid latest one, or while another is being written,
// is skipped without an error.
func (n *Node) Snapshot(id SnapshotID, records [][]byte, done func(error)) {
	invariant.Check(id.EndOffset <= n.feed.next, "snapshot at %d, delivered only to %d", id.EndOffset, n.feed.next)
	if n.gone || n.snapshots.writing || !n.snapshots.isOutdatedBy(id.EndOffset) {
		done(nil)
		return
	}
	c := n.history.controlsAt(id.EndOffset)
	c.lineage = n.lineageAt(id.EndOffset)
	batchBytes := n.env.Buggify.Threshold("raft/snapshot-batch", snapshotBatch)
	b := appendSnapshotIn(batchBytes, nil, id, c, records, n.env.Loop.UnixMilli())
	n.snapshots.writing = true
	write := func() { n.writeSnapshot(id, b, func(err error) { n.onSnapshot(id, int64(len(b)), err, done) }) }
	if x := n.env.Buggify; x.Fires(buggify.SnapshotLate) {
		n.env.Loop.AfterFunc(x.Delay(buggify.SnapshotLate, 2*time.Second), write)
		return
	}
	write()
}

// onSnapshot takes a snapshot that was written, unless a newer one has come from the leader meanwhile.
func (n *Node) onSnapshot(id SnapshotID, size int64, err error, done func(error)) {
	n.step(func() {
		n.snapshots.writing = false
		if err != nil {
			n.fail(err)
		} else if n.snapshots.isOutdatedBy(id.EndOffset) {
			n.history.lineage = n.lineageAt(id.EndOffset)
			n.adoptSnapshot(id, size)
			n.emit(event.SnapshotWritten, id.EndOffset, id.Epoch)
			n.cleanLog()
			n.requestSnapshot() // if commits have passed a corrupt segment meanwhile
		}
		done(err)
	})
}

// adoptSnapshot makes a durable snapshot the latest and removes the one before.
func (n *Node) adoptSnapshot(id SnapshotID, size int64) {
	old := n.snapshots.latest
	n.snapshots.latest, n.snapshots.size, n.snapshots.isCorrupt = id, size, false
	n.history.forget(id.EndOffset)
	if old.EndOffset > 0 && old != id {
		n.snapshots.deleting++
		n.env.Disk.Remove(metadataDir+"/"+old.fileName(), func(error) { // left behind, it is removed by the next Open
			n.snapshots.deleting--
		})
	}
}

// cleanLog drops the log below the latest snapshot, and nothing else (KAFKA-14238).
func (n *Node) cleanLog() {
	if to := n.snapshots.latest.EndOffset; to > n.log.LogStartOffset() {
		n.assert(to <= n.feed.next, "the log loses records that the listener lacks")
		n.log.AdvanceLogStart(to)
		n.deleteOldSegments()
	}
	n.snapshots.kept = n.log.Size()
}

func (n *Node) deleteOldSegments() {
	n.snapshots.deleting++
	n.log.DeleteOldSegments(func(err error) {
		n.snapshots.deleting--
		if n.isLogError(err) {
			n.step(func() { n.fail(err) })
		}
	})
}

// writeSnapshot writes a file under its own name only when all of it is synced.
func (n *Node) writeSnapshot(id SnapshotID, b []byte, done func(error)) {
	d, name := n.env.Disk, metadataDir+"/"+id.fileName()
	d.Open(name+partSuffix, func(f disk.File, _ int64, err error) {
		if err != nil {
			done(err)
			return
		}
		finish := func(err error) {
			f.Close()
			if err != nil {
				done(err)
				return
			}
			renameDurably(d, name+partSuffix, name, done)
		}
		f.Truncate(0, func(err error) { // what an earlier attempt left
			if err != nil {
				finish(err)
				return
			}
			f.WriteAt([][]byte{b}, 0, func(err error) {
				if err != nil {
					finish(err)
					return
				}
				f.Sync(finish)
			})
		})
	})
}

func renameDurably(d disk.Disk, from, to string, done func(error)) {
	d.Rename(from, to, func(err error) {
		if err != nil {
			done(err)
			return
		}
		d.SyncDir(metadataDir, done)
	})
}

// ParseSnapshot returns the records of a snapshot's file, which a directory may have been formatted with. ErrSnapshot unless it is whole.
func ParseSnapshot(b []byte) (records [][]byte, err error) { return parseSnapshot(b) }
