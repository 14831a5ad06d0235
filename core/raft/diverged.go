package raft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrDiverged is the failure of a node that holds committed metadata which the quorum's leader
// lacks. The node stops and leaves its metadata log as it is, because that may be the last copy.
var ErrDiverged = errors.New("raft: the leader lacks metadata that this node holds as committed")

// errOtherOrigin is a leader's response to a fetch of a log with another origin.
var errOtherOrigin = kerr.InconsistentTopicID

// refuse stops the node instead of following the leader. how completes "leader 2 of epoch 7 ...".
func (n *Node) refuse(leader int32, how string) {
	n.fail(fmt.Errorf("%w: leader %d of epoch %d %s, and this node has committed records up to "+
		"offset %d. A majority of the controllers has probably lost its disks. Nothing was "+
		"deleted here. To keep this node's metadata, stop all controllers and run "+
		"lockstepd recover on one, with --from and this node's log directory. To discard it, "+
		"move %s and %s out of the log directory", ErrDiverged,
		leader, n.election.epoch, how, n.committedEnd(), metadataDir, committedFile))
}

// committedEnd is the offset below which this node knows its own records to be committed. Unlike
// the high watermark, it survives a restart.
func (n *Node) committedEnd() int64 {
	return max(n.hw, n.committed.known.EndOffset, n.history.proven)
}

// lastEpoch is the epoch of the log's last record, or 0.
func (n *Node) lastEpoch() int32 { return max(0, n.epochBefore(n.log.LogEndOffset())) }

func tagOrigin(tags *kmsg.Tags, origin uint64) {
	if origin != 0 {
		tags.Set(lineageTag, binary.BigEndian.AppendUint64(nil, origin))
	}
}

// hasOtherOrigin reports whether this node leads and the fetching replica's log began elsewhere. A
// replica from before a forced recovery is served: the recovery's snapshot replaces its log.
//
// Counter-example without it: voters 2 and 3 lose their disks and are formatted as a new cluster
// while 1 is down. Their epoch 1 grows longer than 1's epoch 1. 1 then appends their records to its
// own, and has an image that no other node has.
func (n *Node) hasOtherOrigin(offset int64, theirs []byte) bool {
	own := n.history.lineage
	_, leads := n.state.(*leader)
	return leads && own.origin != 0 && len(theirs) == 8 &&
		binary.BigEndian.Uint64(theirs) != own.origin && offset >= own.lastForced().forcedAt
}

// onOtherOrigin handles the response of a leader whose log has another origin. The node stops if
// that is its leader, or a voter that leads the same epoch. A leader of an older epoch only makes
// it unready: a stray new cluster must not stop the nodes of a healthy one.
func (n *Node) onOtherOrigin(leader, epoch int32) {
	n.waiting.stranger, n.fetcher.leaderHW = leader, -1
	if n.election.epoch == epoch && (n.election.leader == leader || n.voter(leader) != nil) {
		n.refuse(leader, "has begun a new metadata log")
	}
}

// truncateSafely truncates the log where the leader's diverges, unless that loses committed
// records. Records may be committed without this node knowing it, so it keeps a copy. That is of
// the whole log after an election that skipped epochs, into which its own log may reach.
func (f *fetcher) truncateSafely(leader SnapshotID) {
	n := f.n
	to := truncationPoint(leader, n.log.LogStartOffset(), n.log.LogEndOffset(),
		n.log.EndOffsetForEpoch)
	switch {
	case to < max(n.committedEnd(), n.log.LogStartOffset()):
		n.refuse(n.election.leader, fmt.Sprintf("has this node's records only up to offset %d", to))
	case leader.Epoch < n.snapshots.latest.Epoch: // the logs diverge within the snapshot
		n.refuse(n.election.leader, fmt.Sprintf("has this node's records only up to epoch %d",
			leader.Epoch))
	case n.election.epoch-n.lastEpoch() >= forgottenEpochs/2:
		f.setAside(to, func() { f.truncate(to) })
	default:
		f.keepTail(to)
	}
}

// keepTail copies the records from an offset on, and then truncates them if the node still follows
// the same leader. They are rarely committed, but nothing shows that: voters that return to old
// snapshots of their disks hold an ordinary election.
func (f *fetcher) keepTail(from int64) {
	n, generation := f.n, f.generation
	if from >= n.log.LogEndOffset() || f.kept.Covers(n.log, from) {
		f.truncate(from)
		return
	}
	f.truncating = true // no fetch meanwhile
	f.kept.Start(n.log, from, n.cfg.LogConfig.TruncatedMaxBytes, func(err error) {
		n.step(func() {
			f.truncating = false
			if n.isLogError(err) {
				n.fail(err)
				return
			}
			if c := f.kept.Result; c.Path != "" || c.LeftOut > 0 {
				n.env.Event.Emit(&event.Event{Kind: event.MetadataSetAside, Peer: -1,
					Partition: event.MetadataPartition, TopicID: metadataTopicID,
					Epoch: n.election.epoch, Offset: from, Len: c.Records, Note: c.Path})
			}
			if err == nil && generation == f.generation {
				f.truncate(from)
			}
			n.say(f.proceedFunc)
		})
	})
}

// installSafely replaces the log with the leader's snapshot, unless that loses committed records.
// A forced recovery is the operator's decision to go on without them: the node keeps a copy and
// follows. It reports whether the snapshot could be read.
func (f *fetcher) installSafely(d *download) bool {
	n := f.n
	s, err := readSnapshot(d.id, d.data, n.cfg.ListenerName)
	if err != nil {
		return false
	}
	forks := s.controls.lineage.after(n.lastEpoch())
	isForced := slices.ContainsFunc(forks, func(f fork) bool { return f.forcedAt > 0 })
	shared := d.id.EndOffset
	if len(forks) > 0 {
		shared = forks[0].from.EndOffset
	}
	switch end := n.log.LogEndOffset(); {
	case d.id.EndOffset < n.committedEnd() || shared < n.committedEnd() && !isForced:
		n.refuse(n.election.leader, fmt.Sprintf("has this node's records only up to offset %d", shared))
	case isForced && end > 0 || len(forks) > 0 && shared < end:
		f.setAside(shared, func() { f.install(d, s) })
	default:
		f.install(d, s)
	}
	return true
}

// setAside copies the log's files, and then runs discard if the node still follows the same
// leader. shared is the offset up to which the leader has the same records.
func (f *fetcher) setAside(shared int64, discard func()) {
	n, generation := f.n, f.generation
	if n.snapshots.writing || n.snapshots.deleting > 0 {
		return // files are coming and going; the leader's next response asks again
	}
	end := SnapshotID{n.log.LogEndOffset(), n.lastEpoch()}
	f.truncating, n.snapshots.writing = true, true // no fetch and no snapshot meanwhile
	keepCopy(n.env.Disk, end, func(err error) {
		n.step(func() {
			f.truncating, n.snapshots.writing = false, false
			if err != nil {
				n.fail(err)
				return
			}
			n.env.Event.Emit(&event.Event{Kind: event.MetadataSetAside, Peer: n.election.leader,
				Partition: event.MetadataPartition, TopicID: metadataTopicID, Epoch: n.election.epoch,
				Offset: shared, Len: max(0, end.EndOffset-shared), Note: CopyDir(end)})
			if generation == f.generation {
				discard()
			}
			n.say(f.proceedFunc)
		})
	})
}

// isSuperseded reports whether the node has heard of an epoch that follows a forced recovery, and
// its log does not have that recovery yet. Such a node must not stand for election.
//
// Counter-example without it: the operator recovers voter 1 alone. Voters 2 and 3 return, learn the
// new epoch from 1, and elect 2 in the next one by their old voter set. 1 follows a leader that
// lacks everything since the recovery.
func (n *Node) isSuperseded() bool { return n.election.epoch-n.lastEpoch() >= recoveryEpochs/2 }
