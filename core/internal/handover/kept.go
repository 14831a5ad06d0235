package handover

import (
	"hash/crc32"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// leadingTag is a tagged field of BrokerHeartbeat responses.
const leadingTag = 0x4c63

// keptSize lets a response pass a link that drops large packets.
const keptSize = 512

// Kept tells a broker that gets no metadata which partitions it still leads. It is a bit for each
// hash of a partition, so it has every partition that was added, and by chance a few others. The
// broker serves those until its link recovers, as Apache Kafka serves all.
type Kept [keptSize]byte

// Add notes a partition that the broker leads.
func (k *Kept) Add(topic [16]byte, partition int32) {
	at, bit := placeOf(topic, partition)
	k[at] |= bit
}

// MayHave reports false only for a partition that the broker does not lead.
func (k *Kept) MayHave(topic [16]byte, partition int32) bool {
	at, bit := placeOf(topic, partition)
	return k[at]&bit != 0
}

// placeOf gives the partitions of a topic consecutive bits, so that they do not collide.
func placeOf(topic [16]byte, partition int32) (at uint32, bit byte) {
	n := crc32.ChecksumIEEE(topic[:]) + uint32(partition)
	return n / 8 % keptSize, 1 << (n % 8)
}

// SetKept adds the partitions that a broker still leads to a response.
func SetKept(resp *kmsg.BrokerHeartbeatResponse, k *Kept) { resp.UnknownTags.Set(leadingTag, k[:]) }

// KeptOf returns a copy of what SetKept has added, or nil.
func KeptOf(resp *kmsg.BrokerHeartbeatResponse) *Kept {
	value := tagged.Find(&resp.UnknownTags, leadingTag)
	if len(value) != keptSize {
		return nil
	}
	return (*Kept)(slices.Clone(value))
}
