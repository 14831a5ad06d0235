package core

import (
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
)

// uncommittedView is what the metadata log says of this broker's directories, including records
// that are not committed yet.
type uncommittedView struct {
	end       int64 // the log was read up to here
	isMissing bool  // the broker is registered with a directory that was not found
	isReading bool
}

// mayRejoinUncommitted is mayRejoin for a log that is not committed up to all. It starts to read
// the log and reports false until that is done.
//
// Counter-example to waiting for the commit: one voter grows to three. The leader commits nothing
// before one of the two new voters counts, and both wait for the commit.
func (b *Broker) mayRejoinUncommitted(v *uncommittedView, all int64) bool {
	if v.end >= all {
		return !v.isMissing
	}
	if v.isReading {
		return false
	}
	v.isReading = true
	img := b.loader.Image()
	from, records := img.Offset(), metadata.MarshalAll(img.Records(), img.MetadataVersion())
	b.quorum.ReadUncommitted(from, all, func(batches []byte, err error) {
		v.isReading = false
		if err == nil {
			img, err = replay(&b.env, raft.SnapshotID{EndOffset: from}, records, batches)
		}
		if err != nil || b.stopping {
			return // the log has changed meanwhile, and the quorum asks again
		}
		var missing [][16]byte
		if known := img.Broker(b.cfg.NodeID); known != nil {
			missing = b.notFound(known.Dirs)
		}
		v.end, v.isMissing = all, len(missing) > 0
		if v.isMissing && b.hasNewDirectory() && b.replicas != nil {
			b.missDirectories(missing)
		}
	})
	return false
}
