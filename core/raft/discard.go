package raft

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Log recovery truncates the metadata log at a corrupt batch. A node that cannot use its files even
// so moves them aside, and fetches the metadata from the leader. A controller is on probation
// meanwhile. An only voter stops instead.

// isCorrupt reports whether an error is about the content of the log or its snapshot.
func isCorrupt(err error) bool {
	if e, ok := errors.AsType[*storage.DiskError](err); ok && e.Op != "read" {
		return false
	}
	return errors.Is(err, ErrSnapshot) || errors.Is(err, storage.ErrCorrupt) ||
		errors.Is(err, disk.ErrIO) || errors.Is(err, kerr.InconsistentTopicID)
}

// findGap returns an error if the first segment among sorted names begins after the snapshot's end.
func findGap(names []string, id SnapshotID) error {
	for _, name := range names {
		base, err := strconv.ParseInt(strings.TrimSuffix(name, segmentSuffix), 10, 64)
		if err == nil && base > id.EndOffset {
			return fmt.Errorf("%w: no snapshot or segment covers the offsets %d to %d", ErrSnapshot,
				id.EndOffset, base-1)
		} else if err == nil {
			break
		}
	}
	return nil
}

// isForeign reports whether valid batches include one of another partition.
func (n *Node) isForeign(batches []byte) bool {
	var scratch record.Scratch
	for len(batches) > 0 && n.cfg.CheckRecord != nil {
		b, rest, _ := record.Parse(batches)
		if b.ProducerID() >= 0 || !b.IsControl() && b.Each(&scratch, n.cfg.CheckRecord) != nil {
			return true
		}
		batches = rest
	}
	return false
}

// hasOtherVoters reports whether a node knows, without its log, that it is not the only voter.
// recorded are the voters in committedFile.
func hasOtherVoters(cfg *Config, recorded []int32) bool {
	static, alone := voterIDs(cfg.Voters), []int32{cfg.NodeID}
	return !cfg.CanBecomeVoter ||
		len(static)+len(recorded) > 0 && !slices.Equal(static, alone) && !slices.Equal(recorded, alone)
}

// forgetElection treats a corrupt quorum-state as a lost one, unless no other voter can make up for
// it. The file stays until the next election state replaces it, so a restart decides the same.
func (o *opening) forgetElection() error {
	if !hasOtherVoters(&o.cfg, o.votersThen) {
		return withVotesAdvice(o.badElection)
	}
	o.env.Event.Emit(&event.Event{
		Kind: event.FileCorrupt, Partition: event.MetadataPartition, Peer: -1, Epoch: -1, Offset: -1,
		Note: quorumStateName + ": " + o.badElection.Error(),
	})
	o.election, o.fileVersion, o.badElection = electionState{leader: none, voted: none}, -1, nil
	if o.cfg.CanBecomeVoter {
		o.election.memory = forgotten
	}
	return nil
}

// checkLog is check for a step that reads the log.
func (o *opening) checkLog(next func()) func(error) {
	return func(err error) {
		if isCorrupt(err) {
			o.reject(err)
			return
		}
		o.check(next)(err)
	}
}

// reject handles a log or snapshot that the node cannot use. A failed read counts only if it fails
// again, while quorum-state is readable.
func (o *opening) reject(cause error) {
	switch log := o.log; {
	case log != nil:
		o.log = nil
		log.Close(func(error) { o.reject(cause) })
	case errors.Is(cause, disk.ErrIO) && !o.hasRetried:
		o.hasRetried = true
		o.list()
	case o.hasDiscarded || !hasOtherVoters(&o.cfg, o.votersThen):
		o.done(nil, fmt.Errorf("raft: open: %w", withRestoreAdvice(cause)))
	default:
		o.hasDiscarded = true
		o.env.Disk.List(metadataDir, func(names []string, err error) {
			o.check(func() { o.discard(names, cause) })(err)
		})
	}
}

func withRestoreAdvice(err error) error {
	return fmt.Errorf("%w. Restore %s from a backup or, if there are other controllers, remove "+
		"it: the node then fetches the metadata from them", err, metadataDir)
}

// discard moves the segments, partition.metadata and all but a valid snapshot to a new subdirectory,
// and opens the log again. The probation is durable first, so a crash may leave any of the files.
func (o *opening) discard(names []string, cause error) {
	d, number := o.env.Disk, 1
	for slices.Contains(names, fmt.Sprintf("damaged-%d/", number)) {
		number++
	}
	dir := fmt.Sprintf("%s/damaged-%d", metadataDir, number)
	syncParent := func(next func(error)) { d.SyncDir(metadataDir, next) }
	create := func(next func(error)) { d.Mkdir(dir, next) }
	steps := []func(func(error)){o.beginProbation, create, syncParent}
	for _, name := range names {
		from, isID := metadataDir+"/"+name, name == "partition.metadata"
		isValid := o.found.size > 0 && name == o.found.id.fileName()
		if !isValid && (isID || isPartOfLog(name) || strings.HasSuffix(name, checkpointSuffix)) {
			steps = append(steps, func(next func(error)) { d.Rename(from, dir+"/"+name, next) })
		}
	}
	steps = append(steps, func(next func(error)) { d.SyncDir(dir, next) }, syncParent)
	async.InOrder(steps, o.check(func() {
		reportCorrupt(o.env, o.found.id, fmt.Sprintf("%v; the files were moved to %s", cause, dir))
		o.list()
	}))
}

func (o *opening) beginProbation(done func(error)) {
	if !o.cfg.CanBecomeVoter || o.election.memory != remembers {
		done(nil)
		return
	}
	o.election.memory = forgotten
	file := quorumStateFile{o.env.Disk, quorumStateName}
	file.write(o.election, quorum{o.fileVersion, o.cfg.Voters}, done)
}
