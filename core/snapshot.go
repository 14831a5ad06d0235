package core

import (
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
)

// keepMetadataValid has the metadata log scrubbed, and a snapshot replace what is corrupt.
func (b *Broker) keepMetadataValid() {
	scrub := func() {
		rate, interval := b.cfg.Scrub(b.dynamicConfig())
		b.quorum.StartScrubbing(storage.ScrubConfig{BytesPerSecond: rate, Interval: interval})
	}
	scrub()
	b.loader.Subscribe(func(_ *metadata.Image, d *metadata.Delta) {
		if d.Configs != nil {
			scrub()
		}
	})
	b.quorum.OnSnapshotDue(b.maybeSnapshot)
}

// maybeSnapshot writes the image as a snapshot when the metadata log has grown enough since the last
// (metadata.log.max.record.bytes.between.snapshots); the log below it then goes (KIP-630).
func (b *Broker) maybeSnapshot() {
	if b.snapshotting || !b.quorum.SnapshotDue() {
		return
	}
	image := b.loader.Image()
	id := raft.SnapshotID{EndOffset: image.Offset(), Epoch: image.Epoch()}
	if b.env.Buggify.Costly() {
		image.CheckSnapshot()
	}
	b.snapshotting = true
	b.quorum.Snapshot(id, metadata.MarshalAll(image.Records(), image.MetadataVersion()), func(err error) {
		b.snapshotting = false // a failure is tried again at the next commit
	})
}
