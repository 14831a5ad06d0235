package wire

// usualFetch is the size of a Fetch for a few partitions, in bytes.
const usualFetch = 160

// CostToReserve is the network.Protocol.Cost of servers. It is RequestCost, except that the usual
// Produce and Fetch count as 0: they decode into pooled memory, and a second walk would slow them.
func CostToReserve(frame []byte) int {
	r := reader{b: frame}
	key, version, _ := r.int16(), r.int16(), r.int32()
	if key == keyFetch && len(frame) <= usualFetch || key == keyProduce && r.isForOnePartition(version) {
		return 0
	}
	return RequestCost(frame)
}

// isForOnePartition reads a Produce from its client id on. It reports false for long names too.
func (r *reader) isForOnePartition(version int16) bool {
	const longNames = 1024
	flexible := version >= produceFlexible
	r.stringBytes(false)
	if flexible {
		r.skipTags()
	}
	start := len(r.b)
	r.stringBytes(flexible) // the transactional id
	r.skip(2 + 4)           // acks and timeout
	if r.arrayLen(flexible) != 1 {
		return false
	}
	if version >= produceTopicID {
		r.skip(16)
	} else {
		r.stringBytes(flexible)
	}
	return r.arrayLen(flexible) == 1 && start-len(r.b) < longNames
}
