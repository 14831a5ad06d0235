package raft

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// A running node has the metadata in memory, and replaces a corrupt file with a new snapshot.
//
// Followers validate all that they fetch, and fetch it again if it is corrupt. So a leader checks
// its files only when a replica repeats a request, and when the scrubber is due (scrub.go).

// validPrefix returns the batches at the start of b that have their CRC and leave no gap from the
// offset on. The first may begin before the offset.
func validPrefix(b []byte, offset int64) []byte {
	rest := b
	for len(rest) > 0 {
		batch, after, err := record.Parse(rest)
		if err != nil || batch.BaseOffset() > offset || batch.NextOffset() <= offset ||
			len(rest) < len(b) && batch.BaseOffset() < offset || !batch.CheckCRC() {
			break
		}
		rest, offset = after, batch.NextOffset()
	}
	return b[:len(b)-len(rest)]
}

func errInvalidAt(offset int64) error {
	return fmt.Errorf("%w: the metadata log has no valid batch at offset %d", storage.ErrCorrupt,
		offset)
}

// isRepeated notes a read for a replica, and reports whether its last one may have had the same
// offset. A voter on probation fetches without an id.
func (f *fetch) isRepeated() bool {
	r := f.n.state.(*leader).replica(f.from)
	if r == nil {
		return true
	}
	repeated := r.readAfter == f.offset+1
	r.readAfter = f.offset + 1
	return repeated
}

// OnSnapshotDue sets a function that the node calls when SnapshotDue becomes true between commits.
func (n *Node) OnSnapshotDue(f func()) { n.snapshots.onDue = f }

func (n *Node) requestSnapshot() {
	if s := &n.snapshots; s.onDue != nil && (s.isCorrupt || s.isWanted()) {
		n.say(s.onDue)
	}
}

// isWanted reports whether the log has a corrupt segment that the latest snapshot does not cover.
func (s *snapshots) isWanted() bool { return s.latest.EndOffset < s.corruptBelow }

// onCorruptLog closes the active segment, so that a snapshot can replace all segments so far.
func (n *Node) onCorruptLog() {
	if s := &n.snapshots; !s.isWanted() && !n.fetcher.truncating {
		s.corruptBelow = n.Log().Roll()
		n.deleteOldSegments()
	}
	n.requestSnapshot()
}

// onDownloadBegins checks the latest snapshot if the replica has begun to download it before.
func (n *Node) onDownloadBegins(r *replica) {
	if r.download == n.snapshots.latest {
		n.checkSnapshot()
	}
	r.download = n.snapshots.latest
}

// checkSnapshot reads the latest snapshot from the device, and has a corrupt one written again.
func (n *Node) checkSnapshot() {
	s, id := &n.snapshots, n.snapshots.latest
	if s.isChecking || s.isCorrupt || s.size == 0 {
		return
	}
	s.isChecking = true
	storage.ReadUncached(n.env.Disk, metadataDir+"/"+id.fileName(), func(b []byte, err error) {
		n.env.Loop.Offload(func() {
			if err == nil {
				_, err = parseSnapshot(b)
			}
		}, func() { n.step(func() { n.onSnapshotChecked(id, err) }) })
	})
}

func (n *Node) onSnapshotChecked(id SnapshotID, err error) {
	s := &n.snapshots
	s.isChecking = false
	if id == s.latest && (isCorrupt(err) || errors.Is(err, disk.ErrNotExist)) {
		reportCorrupt(n.env, id, fmt.Sprintf("%s: %v", id.fileName(), err))
		s.isCorrupt = true
		n.requestSnapshot()
	}
}

func reportCorrupt(e *env.Env, latest SnapshotID, note string) {
	e.Event.Emit(&event.Event{
		Kind: event.RecordsCorrupt, Partition: event.MetadataPartition, TopicID: metadataTopicID,
		Peer: -1, Epoch: -1, Len: latest.EndOffset, Note: note,
	})
}
