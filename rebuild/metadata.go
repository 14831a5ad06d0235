package rebuild

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/datadir"
)

// metadataLog is what a copy of the metadata log says of the cluster. Its last records may never
// have been committed: the start will tell.
type metadataLog struct {
	image     *metadata.Image
	voters    []int32
	dynamic   bool  // the log itself names the voters (kraft.version 1)
	timestamp int64 // of its latest batch, in Unix milliseconds: when the node was last alive
}

// isNewer reports whether a log goes on further than another, in Raft's order.
func (m *metadataLog) isNewer(than *metadataLog) bool {
	if than == nil || m.image.Epoch() != than.image.Epoch() {
		return than == nil || m.image.Epoch() > than.image.Epoch()
	}
	return m.image.Offset() > than.image.Offset()
}

// readMetadata reads the newest snapshot of a log directory and the log after it.
func readMetadata(r *datadir.Reader, root string) (*metadataLog, error) {
	dir := filepath.Join(root, raft.MetadataDir)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	m := &metadataLog{}
	var failure error
	loader := metadata.NewLoader(&env.Env{Event: event.Discard})
	loader.OnFailure(func(err error) { failure = err })
	var segments []string
	snapshot, newest := "", raft.SnapshotID{}
	for _, e := range entries {
		id, ok := raft.ParseSnapshotName(e.Name())
		if ok && (snapshot == "" || id.EndOffset > newest.EndOffset) {
			snapshot, newest = e.Name(), id
		}
		if strings.HasSuffix(e.Name(), ".log") {
			segments = append(segments, e.Name())
		}
	}
	if snapshot != "" {
		b, err := r.Read(filepath.Join(dir, snapshot))
		if err != nil {
			return nil, err
		}
		records, err := raft.ParseSnapshot(b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", filepath.Join(dir, snapshot), err)
		}
		loader.OnSnapshot(newest.EndOffset, newest.Epoch, records)
		m.learn(b)
	}
	slices.Sort(segments)
	isBootstrap := snapshot != "" && newest.EndOffset == 0
	for _, name := range segments {
		b, err := r.Read(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		whole, next := soundPart(b)
		if isBootstrap && len(whole) > 0 { // the log repeats the bootstrap snapshot's records
			loader.OnSnapshot(0, 0, nil)
			isBootstrap = false
		}
		m.learn(whole)
		loader.OnCommit(whole, next)
	}
	m.image = loader.Image()
	state, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(raft.QuorumStateFile)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if !m.dynamic {
		m.voters = raft.StaticVoters(state)
	}
	if failure != nil {
		return nil, fmt.Errorf("%s: %w", dir, failure)
	}
	return m, nil
}

// learn takes the voters and the time from batches.
func (m *metadataLog) learn(batches []byte) {
	// Damage ends the log for the loader, too.
	_ = raft.VoterSets(batches, func(_ int64, ids []int32) { m.voters, m.dynamic = ids, true })
	for len(batches) > 0 {
		b, rest, err := record.Parse(batches)
		if err != nil {
			return
		}
		m.timestamp = max(m.timestamp, b.MaxTimestamp())
		batches = rest
	}
}

// soundPart is the whole batches at the beginning of a segment, up to the first that is damaged,
// and the offset after them.
func soundPart(segment []byte) (whole []byte, next int64) {
	rest := segment
	for len(rest) > 0 {
		b, after, err := record.Parse(rest)
		if err != nil || !b.CheckCRC() {
			break
		}
		next, rest = b.NextOffset(), after
	}
	return segment[:len(segment)-len(rest)], next
}
