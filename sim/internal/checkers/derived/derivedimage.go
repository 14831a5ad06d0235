package derived

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I27: a node's metadata image, and each metadata snapshot that it writes, is the result of
// replaying its previous snapshot and its log (P4). I10 checks that this log is the committed one.
//
// The checker compares each node's image after a start and after a snapshot from the leader. In
// between, and at the end of the run, it samples the first node that gets to an offset; I15 holds
// the other nodes to that one.

// derivedImage is the replay of one node's metadata log.
type derivedImage struct {
	replay     *oracle.Metadata // nil: none since the start or the last snapshot from the leader
	replayed   int64            // it has all records below this offset
	compared   int              // replay.Changes at the last comparison with the image
	isImageDue bool
}

func (d *Derived) checkImage(n *derivedNode) {
	n.isImageDue = false
	img := d.model.Inspector.Image(n.id)
	if img == nil {
		return
	}
	ok := d.replayTo(n, img.Offset(), img.Offset())
	if !ok || n.compared == n.replay.Changes {
		return
	}
	n.compared = n.replay.Changes
	records := metadata.MarshalAll(img.Records(), img.MetadataVersion())
	d.compareMetadata(n, "metadata image", "applied the metadata", records)
}

func (d *Derived) checkMetadataSnapshot(n *derivedNode, end int64, epoch int32) {
	if !d.replayTo(n, end, end-1) {
		return
	}
	var values [][]byte
	name := fmt.Sprintf("%s%020d-%010d.checkpoint", d.model.Metadata.Dir, end, epoch)
	for _, b := range oracle.Batches(d.metadataFile(n, name)) {
		if b.IsControl() {
			continue
		}
		records, _ := b.Records() // the comparison misses the records of a malformed batch
		for _, r := range records {
			values = append(values, r.Value)
		}
	}
	d.compareMetadata(n, "metadata snapshot", "wrote the snapshot", values)
}

func (d *Derived) compareMetadata(n *derivedNode, piece, act string, records [][]byte) {
	check := d.ledger.Compare(judge.I27)
	if err := n.replay.Check(records); err != nil {
		check.Fail("P4", d.model.Did(n.id, act), "the %s of node %d at offset %d %v",
			piece, n.id, n.replayed, err)
	}
}

func (d *Derived) metadataFile(n *derivedNode, name string) []byte {
	return d.model.Inspector.File(n.id, d.model.Metadata.TopicID, name)
}

// replayTo brings a node's replay to an offset. If the replay is older than the newest snapshot
// that ends at or below trusted, or is beyond the offset, it begins again from that snapshot. It
// returns false if the node's files no longer reach there: a snapshot from the leader has just
// replaced them.
func (d *Derived) replayTo(n *derivedNode, offset, trusted int64) bool {
	log := harm.Dir(n.id, d.model.Metadata.Dir)
	damage := d.model.Harms.Covering(harm.DamagedFile, log, harm.Now)
	if d.ledger.WaivesFor(judge.I27, judge.FileDamaged, damage) {
		n.replay = nil
		return false
	}
	names := d.model.Inspector.Files(n.id, d.model.Metadata.TopicID, d.model.Metadata.Dir)
	var err error
	snapshot, end := d.newestMetadataFile(names, ".checkpoint", trusted)
	if n.replay == nil || n.replayed < end || n.replayed > offset {
		n.replay, n.replayed, n.compared = oracle.NewMetadata(d.decoder), end, none
		if end > 0 { // the bootstrap snapshot ends at 0, and is not part of the image
			err = n.replaySnapshot(d.metadataFile(n, snapshot))
		}
	}
	first, _ := d.newestMetadataFile(names, ".log", n.replayed)
	for _, name := range names {
		if err == nil && n.replayed < offset && name >= first && strings.HasSuffix(name, ".log") {
			err = n.replaySegment(d.metadataFile(n, name), offset)
		}
	}
	if err != nil {
		d.ledger.Compare(judge.I27).Fail("P4", d.model.Did(n.id, "applied the metadata"),
			"node %d has applied metadata that cannot be replayed: %v", n.id, err)
	}
	if err != nil || n.replayed != offset {
		n.replay = nil
	}
	return n.replay != nil
}

// newestMetadataFile finds the last file with a suffix whose name has an offset up to most.
func (d *Derived) newestMetadataFile(names []string, suffix string, most int64) (string, int64) {
	const digits = 20
	for _, name := range slices.Backward(names) {
		base := name[len(d.model.Metadata.Dir):]
		if len(base) <= digits || !strings.HasSuffix(base, suffix) {
			continue
		}
		if offset, err := strconv.ParseInt(base[:digits], 10, 64); err == nil && offset <= most {
			return name, offset
		}
	}
	return "", 0
}

func (x *derivedImage) replaySnapshot(file []byte) error {
	for _, b := range oracle.Batches(file) {
		if err := x.replay.Apply(b); err != nil {
			return err
		}
	}
	return nil
}

// replaySegment applies the batches that continue the replay, up to an offset.
func (x *derivedImage) replaySegment(file []byte, upTo int64) error {
	for _, b := range oracle.Batches(file) {
		if b.BaseOffset() != x.replayed || x.replayed >= upTo {
			continue
		}
		if err := x.replay.Apply(b); err != nil {
			return err
		}
		x.replayed = b.LastOffset() + 1
	}
	return nil
}
