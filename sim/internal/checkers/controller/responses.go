// Package controller checks that the active controller responds only from committed metadata (I45).
package controller

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Images are the metadata of the nodes.
type Images interface {
	// Image is a node's committed metadata; nil if it has none.
	Image(node int32) *metadata.Image
	// ControllerImage is the metadata as a node's controller wrote it; nil unless that is active.
	ControllerImage(node int32) *metadata.Image
}

// Responses is I45. The active controller applies its records before they commit, and a fail-over
// may drop them. So a response must wait until the metadata that it rests on has committed.
//
// The checker compares with the highest values that were ever committed. A deposed controller and a
// loss of committed metadata cannot exceed those, so it needs no waiver. The checks of nil do
// nothing.
type Responses struct {
	ledger *judge.Ledger
	images Images

	end             int64 // of the metadata log
	nextProducerID  int64
	partitionEpochs map[partitionID]int32
}

// partitionID has the topic's id, because the epochs of a recreated topic begin at 0 again.
type partitionID struct {
	topic [16]byte
	index int32
}

// NewResponses starts the checker.
func NewResponses(l *judge.Ledger, images Images) *Responses {
	return &Responses{ledger: l, images: images, partitionEpochs: map[partitionID]int32{}}
}

// Observe takes an event of a node.
func (r *Responses) Observe(node int32, e *event.Event, now scheduler.Instant) {
	switch e.Kind {
	case event.MetadataApplied:
		// A recovered quorum may commit new records below the old end.
		if e.Offset > r.end || r.images.ControllerImage(node) != nil {
			r.end = max(r.end, e.Offset)
			r.takeCommitted(r.images.Image(node))
		}
	case event.IsrCommitted:
		committed := r.partitionEpochs[partitionID{e.TopicID, e.Partition.Index}]
		if c := r.ledger.Compare(judge.I45); e.Offset > int64(committed) {
			c.Fail("P4", received(node, now), "the controller confirmed the ISR [%s] of %s in "+
				"partition epoch %d, but only epoch %d is committed",
				e.Note, e.Partition, e.Offset, committed)
		}
	}
}

func (r *Responses) takeCommitted(img *metadata.Image) {
	if img == nil {
		return
	}
	r.nextProducerID = max(r.nextProducerID, img.NextProducerID())
	img.Partitions(func(p *metadata.Partition) bool {
		id := partitionID{p.TopicID, p.Key().Index}
		r.partitionEpochs[id] = max(r.partitionEpochs[id], p.PartitionEpoch)
		return true
	})
}

// ProducerID checks an id that a client has received now. The next controller would hand out an id
// of an uncommitted block again.
func (r *Responses) ProducerID(client string, id int64, now scheduler.Instant) {
	if r == nil {
		return
	}
	if c := r.ledger.Compare(judge.I45); id >= r.nextProducerID {
		c.Fail("P4", client+" received it at "+judge.Seconds(now),
			"producer id %d is in use, but the committed metadata has allocated only ids below %d",
			id, r.nextProducerID)
	}
}

// Accepted checks a change that the controller has accepted, through a broker. The controller had
// written the log up to written when the request was sent. The result rests on all of that, also
// if the request changed nothing.
func (r *Responses) Accepted(api string, broker int32, written int64, now scheduler.Instant) {
	if r == nil {
		return
	}
	if c := r.ledger.Compare(judge.I45); written > r.end {
		c.Fail("P4", received(broker, now), "the controller accepted %s on the basis of the "+
			"metadata below offset %d, but only offsets below %d are committed",
			api, written, r.end)
	}
}

func received(broker int32, now scheduler.Instant) string {
	return fmt.Sprintf("broker %d had the response at %s", broker, judge.Seconds(now))
}
