// Package groupfence lets only a group's current coordinator initialize or delete its share states.
//
// Counter-example without it:
//  1. Coordinator A sends a request to initialize or delete a state, and the request is delayed.
//  2. B takes the group over. It deletes that state, or initializes it and the members consume.
//  3. A's request arrives. The deleted state is back, or the members' progress is lost.
//
// The request has the leader epoch of the group's partition of __consumer_offsets. The share
// coordinator accepts only the epoch in its own metadata, and rejects a newer one too. So it knows
// of B before it serves B. Its successor knows as well, because a later metadata record elects it.
package groupfence

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/core/metadata"
)

const epochTag = 0x4c65

// Term is a broker's time as a group's coordinator.
type Term struct{ Leader, Epoch int32 }

// TermOf returns a group's term in some metadata. Its Leader is -1 if there is no coordinator.
func TermOf(image *metadata.Image, group string) Term {
	p := coordinator.PartitionOf(image, config.ConsumerOffsets, group)
	if p == nil {
		return Term{-1, -1}
	}
	return Term{p.Leader, p.LeaderEpoch}
}

// Mark writes the term into a request's tagged fields.
func (t Term) Mark(tags *kmsg.Tags) {
	tags.Set(epochTag, binary.BigEndian.AppendUint32(nil, uint32(t.Epoch)))
}

// Admits reports whether a request is of the group's current term. A request without a mark, such
// as Apache Kafka's, counts as current.
func Admits(image *metadata.Image, group string, tags *kmsg.Tags) bool {
	mark := tagged.Find(tags, epochTag)
	return len(mark) != 4 || int32(binary.BigEndian.Uint32(mark)) == TermOf(image, group).Epoch
}
