package statelimit

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// roomTag is a tagged field of a follower's Fetch, for producers, and of BrokerHeartbeat, for
// metadata. A node that does not know it ignores it.
const roomTag = 0x4c64

const roomSize = 3 * 8

// SetRoom reports a broker's room to the node that admits its state.
func SetRoom(tags *kmsg.Tags, r Room) {
	value := make([]byte, 0, roomSize)
	for _, n := range []int64{r.Used, r.Limit, r.OfKind} {
		value = binary.BigEndian.AppendUint64(value, uint64(n))
	}
	tags.Set(roomTag, value)
}

// RoomOf returns what SetRoom has reported, or the zero Room.
func RoomOf(tags *kmsg.Tags) Room {
	value := tagged.Find(tags, roomTag)
	if len(value) != roomSize {
		return Room{}
	}
	const petabyte = 1 << 50 // keeps the arithmetic from overflowing
	at := func(i int) int64 { return int64(min(binary.BigEndian.Uint64(value[8*i:]), petabyte)) }
	return Room{Used: at(0), Limit: at(1), OfKind: at(2)}
}
