package wire

// usualFetch is the size of a Fetch for a few partitions, in bytes.
const usualFetch = 160

// CostToReserve is the network.Protocol.Cost of servers. It is RequestCost, except that the usual
// Produce and Fetch count as 0: they decode into pooled memory, and a second walk would slow them.
func CostToReserve(frame []byte) int {
	const fixedHeader = 10 // up to the length of the client id
	if len(frame) < fixedHeader {
		return 0
	}
	key, version := int16(be.Uint16(frame)), int16(be.Uint16(frame[2:]))
	body := fixedHeader + max(int(int16(be.Uint16(frame[8:]))), 0)
	switch {
	case key == keyFetch && len(frame) <= usualFetch:
		return 0
	case key != keyProduce || body > len(frame):
	case version >= produceFlexible && isForOnePartition(frame[body:], version):
		return 0
	case version < produceFlexible && isForOnePartitionLegacy(frame[body:]):
		return 0
	}
	return RequestCost(frame)
}

const (
	acksAndTimeout = 6    // bytes
	oneByte        = 0x80 // a varint below it has one byte, and a name below it is short
)

// isForOnePartition reports whether a flexible Produce, from the tags of its header on, has one
// topic with one partition and short names. It indexes b itself, because a reader takes 2 % of the
// CPU time of a small Produce.
func isForOnePartition(b []byte, version int16) bool {
	const one = 2 // as the length of a compact array
	if len(b) < 2 || b[0] != 0 || b[1] >= oneByte {
		return false
	}
	topics := 1 + max(int(b[1]), 1) + acksAndTimeout
	if topics+1 >= len(b) || b[topics] != one {
		return false
	}
	partitions := topics + 1 + 16
	if version < produceTopicID {
		if b[topics+1] >= oneByte {
			return false
		}
		partitions = topics + 1 + max(int(b[topics+1]), 1)
	}
	return partitions < len(b) && b[partitions] == one
}

// isForOnePartitionLegacy is isForOnePartition for the body of an earlier version.
func isForOnePartitionLegacy(b []byte) bool {
	if len(b) < 2 {
		return false
	}
	id := max(int(int16(be.Uint16(b))), 0)
	topics := 2 + id + acksAndTimeout
	if id >= oneByte || topics+6 > len(b) || be.Uint32(b[topics:]) != 1 {
		return false
	}
	name := int(be.Uint16(b[topics+4:]))
	partitions := topics + 6 + name
	return name < oneByte && partitions+4 <= len(b) && be.Uint32(b[partitions:]) == 1
}
