package remotelog

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// MetadataPartition returns which of so many partitions of __remote_log_metadata has p's records.
// The choice is Kafka's: murmur2 of Java's Objects.hash of the topic id's halves and the index.
func MetadataPartition(p Partition, partitions int) int32 {
	high, low := binary.BigEndian.Uint64(p.TopicID[:8]), binary.BigEndian.Uint64(p.TopicID[8:])
	hash := uint32(1)
	for _, part := range [...]uint32{uint32(low ^ low>>32), uint32(high ^ high>>32), uint32(p.Index)} {
		hash = 31*hash + part
	}
	return int32(int(murmur2(hash)&math.MaxInt32) % partitions)
}

// murmur2 is the hash of Kafka's default partitioner, for the four big-endian bytes of key.
func murmur2(key uint32) uint32 {
	const seed, m, length = 0x9747b28c, 0x5bd1e995, 4
	k := bits.ReverseBytes32(key) * m
	k = (k ^ k>>24) * m
	h := uint32(seed ^ length)
	h = h*m ^ k
	h = (h ^ h>>13) * m
	return h ^ h>>15
}
