package raft

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// Followers validate all that they fetch, and fetch it again if it is corrupt. So a leader checks
// its files only when a replica repeats a request.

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

// errInvalidAt is why a node stops that cannot read a committed batch which it has not applied.
func errInvalidAt(offset int64) error {
	return fmt.Errorf("%w: the metadata log has no valid batch at offset %d", storage.ErrCorrupt,
		offset)
}

// isRepeated notes a read for a replica, and reports whether its last one had the same offset.
func (f *fetch) isRepeated() bool {
	r := f.n.state.(*leader).replica(f.from)
	if r == nil {
		return false
	}
	repeated := r.readAfter == f.offset+1
	r.readAfter = f.offset + 1
	return repeated
}

// onCorruptFile has a leader that cannot serve its log or snapshot resign. The first record of the
// next epoch makes it write a snapshot of its state in memory, which replaces the corrupt file.
func (n *Node) onCorruptFile() {
	if _, leads := n.state.(*leader); leads && !n.snapshots.isWanted {
		n.snapshots.isWanted = true
		n.becomeResigned()
	}
}

// onDownloadBegins checks the latest snapshot if the replica has begun to download it before.
func (n *Node) onDownloadBegins(r *replica) {
	s, id := &n.snapshots, n.snapshots.latest
	if r.download != id || s.isChecking || s.isWanted {
		r.download = id
		return
	}
	s.isChecking = true
	name := metadataDir + "/" + id.fileName()
	storage.ReadFile(n.env.Disk, name, func(b []byte, err error) {
		n.env.Loop.Offload(func() {
			if err == nil {
				_, err = parseSnapshot(b)
			}
		}, func() { n.step(func() { n.onSnapshotChecked(id, name, err) }) })
	})
}

func (n *Node) onSnapshotChecked(id SnapshotID, name string, err error) {
	n.snapshots.isChecking = false
	if id != n.snapshots.latest || !errors.Is(err, ErrSnapshot) && !errors.Is(err, disk.ErrIO) {
		return
	}
	n.env.Event.Emit(&event.Event{
		Kind: event.RecordsCorrupt, Partition: event.MetadataPartition, TopicID: metadataTopicID,
		Peer: -1, Epoch: -1, Len: id.EndOffset, Note: fmt.Sprintf("%s: %v", name, err),
	})
	n.onCorruptFile()
}
