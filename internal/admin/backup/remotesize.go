package backup

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/internal/kafka/listing"
)

// addRemoteSize adds the records that are only in the remote store to the size of the backup, and
// fails if they do not fit. No API reports their size, so it reads the metadata of the segments.
//
// It does not retry: after a failed request the size is too low, and a full disk shows later.
func (b *backup) addRemoteSize() error {
	topic := b.cluster.view.remoteMetadata
	if topic == nil || b.o.SkipRemote {
		return nil
	}
	var listed listing.Listing
	for _, p := range topic.partitions {
		if at := (event.Partition{Topic: remoteMetadataTopic, Index: p.Partition}); p.Leader >= 0 {
			b.cluster.readListing(leadership{at, topic.id, p.Leader, p.LeaderEpoch, false}, &listed)
		}
	}
	for _, l := range b.logs {
		lead, err := b.cluster.leader(l)
		if !l.isTiered || err != nil {
			continue
		}
		starts, _ := b.cluster.listOffsets([]leadership{lead}, earliest)
		local, _ := b.cluster.localStart(lead)
		p := remotelog.Partition{Topic: l.partition.Topic, TopicID: l.topicID, Index: l.partition.Index}
		b.all += listed.Size(p, starts[l.partition].at, local)
	}
	return checkRoom(b.o.Dir, b.all)
}

// readListing reads a partition of the metadata topic up to its end, or to the first failure.
func (c *cluster) readListing(lead leadership, listed *listing.Listing) {
	for at, end := int64(0), int64(1); at >= 0 && at < end; {
		got, err := c.fetch(lead, at, fetchBytes)
		if got == nil || err != nil {
			return
		}
		end = got.HighWatermark
		if at, err = listed.Add(got.RecordBatches); err != nil {
			return
		}
	}
}
