package statelimit

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// roomTag is a tagged field of a follower's Fetch, for producers, and of BrokerHeartbeat, for
// metadata. A node that does not know it ignores it.
const roomTag = 0x4c64

// SetRoom reports a broker's room to the node that admits its state.
func SetRoom(tags *kmsg.Tags, r Room) {
	value := binary.BigEndian.AppendUint64(make([]byte, 0, 16), uint64(r.Used))
	tags.Set(roomTag, binary.BigEndian.AppendUint64(value, uint64(r.Limit)))
}

// RoomOf returns what SetRoom has reported, or the zero Room.
func RoomOf(tags *kmsg.Tags) Room {
	if tags.Len() == 0 {
		return Room{}
	}
	value := tagged.Find(tags, roomTag)
	if len(value) != 16 {
		return Room{}
	}
	const petabyte = 1 << 50 // keeps the arithmetic from overflowing
	used, limit := binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])
	return Room{int64(min(used, petabyte)), int64(min(limit, petabyte))}
}
