package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// CoordinationTag is a tagged field of a partition in a follower's fetch and in its response.
// Apache Kafka and older releases ignore it.
const CoordinationTag = 10871

const coordinationSize = 3*8 + 1

// Coordination is the value of CoordinationTag. A follower repeats Removable and Round from the
// last response that had the tag.
type Coordination struct {
	Removable int64 // every replica has compacted its log below this offset
	Round     int64 // counts the leader's checks that it still leads
	Cleaned   int64 // the follower has compacted its log below this offset
	// WantsProducers: the follower needs the producer snapshot at its fetch offset. In a response,
	// that snapshot follows the other fields, and true means that it is not ready yet.
	WantsProducers bool
	IsSet          bool
}

// Append encodes c.
func (c Coordination) Append(b []byte) []byte {
	for _, v := range [...]int64{c.Removable, c.Round, c.Cleaned} {
		b = be.AppendUint64(b, uint64(v))
	}
	if c.WantsProducers {
		return append(b, 1)
	}
	return append(b, 0)
}

// FindCoordination returns the value of CoordinationTag and the bytes that follow it. The value is
// zero if the tag is absent or too short.
func FindCoordination(tags *kmsg.Tags) (c Coordination, rest []byte) {
	if tags.Len() == 0 {
		return c, nil
	}
	var found []byte
	tags.Each(func(tag uint32, b []byte) {
		if tag == CoordinationTag {
			found = b
		}
	})
	if len(found) < coordinationSize {
		return c, nil
	}
	return Coordination{
		Removable: int64(be.Uint64(found)), Round: int64(be.Uint64(found[8:])),
		Cleaned: int64(be.Uint64(found[16:])), WantsProducers: found[24] != 0, IsSet: true,
	}, found[coordinationSize:]
}
