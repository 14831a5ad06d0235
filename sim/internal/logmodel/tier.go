package logmodel

import (
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// RemoteSegment is one attempt to copy a segment.
type RemoteSegment struct {
	oracle.RemoteRecord                   // its first record, with the current State
	Source              *Partition        // the partition whose segment it copies
	Objects             map[string][]byte // in the bucket now, by suffix
	Batches             []int32           // of its log object, once the copy has finished
	Deleter             int32             // the broker that wrote DELETE_SEGMENT_STARTED; none
	// IsForfeited says that an operator has disabled tiering since the segment's copy began.
	IsForfeited bool
	// Uploader is the incarnation of the broker that began the copy.
	Uploader    int32
	DeleteBegan scheduler.Instant
	// Late has the suffixes of the objects that arrived too late for the deletion's second sweep.
	Late []string
}

func (g *RemoteSegment) String() string {
	return "remote segment " + RecordName(g.Source.ID, g.Start) + " (" + oracle.FormatID(g.ID) + ")"
}

// Tier is the remote tier of a partition that is tiered, or once was.
type Tier struct {
	Segments []*RemoteSegment // in the order of their first records
	copies   []RemoteCopy     // by batch
	Home     *Partition       // of __remote_log_metadata; nil before the first record
	Replay   RemoteReplay

	// These are offsets of the metadata log.
	EnabledAt  int64 // of the first image that had tiering enabled
	OnAt       int64 // of the newest one
	DisabledAt int64 // of the newest image that had it disabled again; 0: none

	ForfeitedTo  int64 // disabling has given up the remote records below this offset
	StableTo     int64 // the highest last stable offset that a replica has had
	DurableStart int64 // the highest log start offset that a replica has checkpointed
}

// RemoteCopy is what the remote tier has of a batch.
type RemoteCopy struct {
	Live  int            // segments in COPY_SEGMENT_FINISHED that have it
	Last  *RemoteSegment // the last segment that had it; nil: it was never copied
	Bytes oracle.Batch   // in that segment
	// LateAfter is Tier.OnAt at the first copy, if tiering was disabled then; else 0.
	LateAfter int64
}

// TierOf returns a partition's tier, which begins now if the partition has none yet.
func (c *Cluster) TierOf(p *Partition) *Tier {
	if p.Tier == nil {
		p.Tier = &Tier{EnabledAt: c.ImageEnd}
		for _, r := range p.Replicas {
			c.SampleStable(r) // an idle replica may copy, and be removed before its next event
		}
	}
	return p.Tier
}

// CopyOf returns what the remote tier has of a batch.
func (t *Tier) CopyOf(id int32) *RemoteCopy {
	if missing := int(id) + 1 - len(t.copies); missing > 0 {
		t.copies = append(t.copies, make([]RemoteCopy, missing)...)
	}
	return &t.copies[id]
}

// CopiedBatches counts the batches that the remote tier has ever had. A repeated copy adds none.
func (c *Cluster) CopiedBatches() (n int64) {
	for _, p := range c.Partitions {
		if p.Tier == nil {
			continue
		}
		for i := range p.Tier.copies {
			if p.Tier.copies[i].Last != nil {
				n++
			}
		}
	}
	return n
}

// NoteTierConfig takes a partition's remote.storage.enable from an image of any node.
func (c *Cluster) NoteTierConfig(p *Partition, img *metadata.Image) {
	if !c.HasTiering || img == nil || p.In(img) == nil {
		return
	}
	switch t := p.Tier; {
	case IsSet(img, p, "remote.storage.enable"):
		t = c.TierOf(p)
		t.OnAt = max(t.OnAt, img.Offset())
	case t != nil && img.Offset() > max(t.EnabledAt, t.DisabledAt):
		t.DisabledAt = img.Offset()
		for _, g := range t.Segments {
			t.Forfeit(g)
		}
	}
}

// IsOff reports whether the newest image of any node has tiering disabled.
func (t *Tier) IsOff() bool { return t.DisabledAt > t.OnAt }

// WasCopiedLate reports whether tiering has been disabled since before a batch's first copy.
func (t *Tier) WasCopiedLate(id int32) bool {
	return t.IsOff() && t.OnAt > 0 && t.CopyOf(id).LateAfter == t.OnAt
}

// Forfeit notes that an operator has disabled tiering since the copy of a segment began.
func (t *Tier) Forfeit(g *RemoteSegment) {
	if g.IsForfeited = true; g.State == oracle.CopyFinished {
		t.ForfeitedTo = max(t.ForfeitedTo, g.End)
	}
}

// IsSet reports whether a boolean config of a partition's topic is true.
func IsSet(img *metadata.Image, p *Partition, key string) bool {
	value, _ := img.ConfigValue(metadata.ResourceTopic, p.ID.Topic, key)
	return strings.EqualFold(strings.TrimSpace(value), "true")
}

// SampleStable notes how far a replica may copy. Its record about a copy may be committed after it
// has crashed or truncated its log.
func (c *Cluster) SampleStable(r *Replica) {
	if t := r.Partition.Tier; t != nil {
		if log := c.Open(r); log != nil && !log.IsRebuilding() {
			t.StableTo = max(t.StableTo, log.LastStableOffset())
		}
	}
}

// SampleTier also notes how far a replica may delete, likewise.
func (c *Cluster) SampleTier(r *Replica) {
	c.SampleStable(r)
	if t := r.Partition.Tier; t != nil && r.LogStart > t.DurableStart {
		t.DurableStart = max(t.DurableStart, c.checkpointedStart(r))
	}
}

// logDirs is an Inspector of nodes that may have several log directories.
type logDirs interface {
	// DurableInLogDirs returns the durable bytes of a file in each log directory of a node.
	DurableInLogDirs(node int32, name string) [][]byte
}

// DurableCheckpoints returns a checkpoint file of each log directory of a replica's node, as a
// power loss would leave it.
func (c *Cluster) DurableCheckpoints(r *Replica, name string) [][]byte {
	if dirs, ok := c.Inspector.(logDirs); ok {
		return dirs.DurableInLogDirs(r.Node.ID, name)
	}
	return [][]byte{c.Inspector.Durable(r.Node.ID, r.Partition.TopicID, name)}
}

// checkpointedStart is the log start offset that a power loss would leave a replica.
func (c *Cluster) checkpointedStart(r *Replica) (start int64) {
	for _, file := range c.DurableCheckpoints(r, "log-start-offset-checkpoint") {
		start = max(start,
			oracle.CheckpointedOffset(file, r.Partition.ID.Topic, r.Partition.ID.Index))
	}
	return start
}

// RemoteReplay is the replay up to the end of the segment that was copied last.
type RemoteReplay struct {
	Producers *oracle.Producers // nil: there is no replay to continue
	Last      int32             // the last batch that it has
}

// copiedBy is how far a leader has reported finished copies.
type copiedBy struct {
	epoch int32
	end   int64
}

func (r *Replica) onRemoteCopyFinished(e *event.Event) {
	if r.copied.epoch != e.Epoch {
		r.copied = copiedBy{epoch: e.Epoch}
	}
	r.copied.end = max(r.copied.end, e.Offset+e.Len)
}

// copiedAsLeader is the end of what a leader has copied in its current epoch, and still has.
func (r *Replica) copiedAsLeader() int64 {
	if t := r.Partition.Tier; t == nil || r.copied.epoch != r.Epoch ||
		r.copied.end <= t.ForfeitedTo {
		return 0
	}
	return r.copied.end
}

// RemoteMetadataTopic has the records about remote segments.
const RemoteMetadataTopic = "__remote_log_metadata"

// HasLostRemoteMetadata reports whether the partition of __remote_log_metadata that has p's records
// has lost some, as its configuration allows. Brokers then differ in which segments they know.
func (p *Partition) HasLostRemoteMetadata() bool {
	return p.Tier != nil && p.Tier.Home != nil && len(p.Tier.Home.Committed.Lost.Offsets) > 0
}
