package check

import (
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// This file has the model of tiered storage (P13). The model follows the committed records of
// __remote_log_metadata and the changes of the bucket, and never asks a broker for either.

// remote is the remote tier of a cluster.
type remote struct {
	segments map[[16]byte]*remoteSegment
	logs     []*remoteMetadataLog
}

// remoteSegment is one attempt to copy a segment.
type remoteSegment struct {
	oracle.RemoteRecord // its first record, with the current State
	part                *partition
	objects             map[string][]byte // in the bucket now, by suffix
	batches             []int32           // of its log object, once the copy has finished
	deleter             int32             // the broker that wrote DELETE_SEGMENT_STARTED; none
	// isForfeited says that an operator has disabled tiering since the segment's copy began.
	isForfeited bool
}

func (g *remoteSegment) String() string {
	return "remote segment " + recordName(g.part.id, g.Start) + " (" + oracle.FormatID(g.ID) + ")"
}

// tier is the remote tier of a partition that is tiered, or once was.
type tier struct {
	segments []*remoteSegment // in the order of their first records
	copies   []remoteCopy     // by batch
	home     *partition       // of __remote_log_metadata; nil before the first record
	replay   remoteReplay

	// These are offsets of the metadata log.
	enabledAt  int64 // of the first image that had tiering enabled
	disabledAt int64 // of the newest image that had it disabled again; 0: none

	forfeitedTo  int64 // disabling has given up the remote records below this offset
	stableTo     int64 // the highest last stable offset that a replica has had
	durableStart int64 // the highest log start offset that a replica has checkpointed
}

// remoteCopy is what the remote tier has of a batch.
type remoteCopy struct {
	live  int            // segments in COPY_SEGMENT_FINISHED that have it
	last  *remoteSegment // the last segment that had it; nil: it was never copied
	bytes oracle.Batch   // in that segment
}

// ExpectTiering turns on the checkers of tiered storage.
func (s *State) ExpectTiering() { s.remote = &remote{segments: map[[16]byte]*remoteSegment{}} }

// tierOf returns a partition's tier, which begins now if the partition has none yet.
func (s *State) tierOf(p *partition) *tier {
	if p.tier == nil {
		p.tier = &tier{enabledAt: s.truthEnd}
	}
	return p.tier
}

func (t *tier) copyOf(id int32) *remoteCopy {
	if missing := int(id) + 1 - len(t.copies); missing > 0 {
		t.copies = append(t.copies, make([]remoteCopy, missing)...)
	}
	return &t.copies[id]
}

// noteTierConfig takes a partition's remote.storage.enable from an image of any node.
func (s *State) noteTierConfig(p *partition, img *metadata.Image) {
	if s.remote == nil || img == nil || p.in(img) == nil {
		return
	}
	switch t := p.tier; {
	case isSet(img, p, "remote.storage.enable"):
		s.tierOf(p)
	case t != nil && img.Offset() > max(t.enabledAt, t.disabledAt):
		t.disabledAt = img.Offset()
		for _, g := range t.segments {
			t.forfeit(g)
		}
	}
}

func (t *tier) forfeit(g *remoteSegment) {
	if g.isForfeited = true; g.State == oracle.CopyFinished {
		t.forfeitedTo = max(t.forfeitedTo, g.End)
	}
}

// isSet reports whether a boolean config of a partition's topic is true.
func isSet(img *metadata.Image, p *partition, key string) bool {
	value, _ := img.ConfigValue(metadata.ResourceTopic, p.id.Topic, key)
	return strings.EqualFold(strings.TrimSpace(value), "true")
}

// numberOr returns a numeric config of a partition's topic, or a default.
func numberOr(img *metadata.Image, p *partition, key string, otherwise int64) int64 {
	value, _ := img.ConfigValue(metadata.ResourceTopic, p.id.Topic, key)
	if n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err == nil {
		return n
	}
	return otherwise
}

// sampleStable notes how far a replica may copy. Its record about a copy may be committed after it
// has crashed or truncated its log.
func (s *State) sampleStable(r *replica) {
	if t := r.part.tier; t != nil {
		if log := s.open(r); log != nil && !log.IsRebuilding() {
			t.stableTo = max(t.stableTo, log.LastStableOffset())
		}
	}
}

// sampleTier also notes how far a replica may delete, likewise.
func (s *State) sampleTier(r *replica) {
	s.sampleStable(r)
	if t := r.part.tier; t != nil && r.logStart > t.durableStart {
		t.durableStart = max(t.durableStart, s.checkpointedStart(r))
	}
}

// logDirs is an Inspector of nodes that may have several log directories.
type logDirs interface {
	// DurableInLogDirs returns the durable bytes of a file in each log directory of a node.
	DurableInLogDirs(node int32, name string) [][]byte
}

// checkpointedStart is the log start offset that a power loss would leave a replica.
func (s *State) checkpointedStart(r *replica) (start int64) {
	const name = "log-start-offset-checkpoint"
	files := [][]byte{s.in.Durable(r.node.id, r.part.topicID, name)}
	if dirs, ok := s.in.(logDirs); ok {
		files = dirs.DurableInLogDirs(r.node.id, name)
	}
	for _, file := range files {
		start = max(start, oracle.CheckpointedOffset(file, r.part.id.Topic, r.part.id.Index))
	}
	return start
}

// hasLostRemoteMetadata reports whether the partition of __remote_log_metadata that has p's records
// has lost some, as its configuration allows. Brokers then differ in which segments they know.
func (s *State) hasLostRemoteMetadata(p *partition) bool {
	if p.tier == nil || p.tier.home == nil {
		return false
	}
	return s.exempt(judge.RemoteMetadataLost, len(p.tier.home.committed.lost.offsets) > 0)
}

// HasLostRemoteMetadata reports whether __remote_log_metadata has lost committed records, as its
// configuration allows. Remote records may then be unreadable for ever.
func (s *State) HasLostRemoteMetadata() bool {
	for _, p := range s.partitions {
		if s.hasLostRemoteMetadata(p) {
			return true
		}
	}
	return false
}

// violateTier reports a violation of P13, unless lost metadata explains it.
func (s *State) violateTier(p *partition, id judge.ID, cause, format string, args ...any) {
	if !s.hasLostRemoteMetadata(p) {
		s.violate("P13", id.String(), cause, format, args...)
	}
}
