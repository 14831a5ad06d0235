package coordlog

import "fmt"

// Part is the part of a group that a record of __consumer_offsets describes.
type Part uint8

// The parts.
const (
	UnknownPart Part = iota
	OffsetPart
	ClassicPart
	EpochPart
	MemberPart
	TargetEpochPart
	TargetPart
	CurrentPart
	RegexPart
	ReadyPart
	TopologyPart
)

var partNames = [...]string{
	"unknown record", "offset", "classic metadata", "epoch", "metadata", "assignment epoch",
	"target assignment", "current assignment", "regular expression", "share-partitions", "topology",
}

// Protocol is the type of a group whose members send heartbeats to be assigned.
type Protocol uint8

// The protocols.
const (
	NoProtocol Protocol = iota
	Consumer            // KIP-848
	Share               // KIP-932
	Streams             // KIP-1071
)

var keyVersions = map[int16]struct {
	protocol Protocol
	part     Part
}{
	0: {NoProtocol, OffsetPart}, 1: {NoProtocol, OffsetPart}, 2: {NoProtocol, ClassicPart},

	3: {Consumer, EpochPart}, 5: {Consumer, MemberPart}, 6: {Consumer, TargetEpochPart},
	7: {Consumer, TargetPart}, 8: {Consumer, CurrentPart}, 16: {Consumer, RegexPart},

	10: {Share, MemberPart}, 11: {Share, EpochPart}, 12: {Share, TargetEpochPart},
	13: {Share, TargetPart}, 14: {Share, CurrentPart}, 15: {Share, ReadyPart},

	17: {Streams, EpochPart}, 19: {Streams, MemberPart}, 20: {Streams, TargetEpochPart},
	21: {Streams, TargetPart}, 22: {Streams, CurrentPart}, 23: {Streams, TopologyPart},
}

// Key is a key of __consumer_offsets.
type Key struct {
	Protocol  Protocol
	Part      Part
	Group     string
	Name      string // of the member, the regular expression or the offset's topic
	Partition int32  // of the offset
}

// ParseKey decodes a key of __consumer_offsets.
func ParseKey(key string) Key {
	c := cursor{rest: []byte(key)}
	version := keyVersions[c.int16()]
	k := Key{Protocol: version.protocol, Part: version.part, Group: c.fixedString()}
	switch k.Part {
	case OffsetPart:
		k.Name, k.Partition = c.fixedString(), c.int32()
	case MemberPart, TargetPart, CurrentPart, RegexPart:
		k.Name = c.fixedString()
	}
	return k
}

func (k Key) String() string {
	switch {
	case k.Part == OffsetPart:
		return fmt.Sprintf("the offset of %s-%d in group %s", k.Name, k.Partition, k.Group)
	case k.Name != "":
		return fmt.Sprintf("the %s of %s in group %s", partNames[k.Part], k.Name, k.Group)
	}
	return fmt.Sprintf("the %s of group %s", partNames[k.Part], k.Group)
}

// Offset is a committed offset.
type Offset struct {
	Offset      int64
	Metadata    string
	CommittedAt int64  // ms
	ExpiresAt   int64  // ms; -1: by the broker's retention
	TopicID     string // 16 bytes; empty in old versions
	IsOwn       bool   // the coordinator has stored it without a client's commit
}

// knownPartitionsTag is Lockstep's field of an offset: a number of partitions, and IsOwn.
const knownPartitionsTag = 10880

// ReadOffset decodes the value of a committed offset.
func ReadOffset(value []byte) Offset {
	c := cursor{rest: value}
	version := c.int16()
	o := Offset{Offset: c.int64(), ExpiresAt: -1}
	if version >= 3 {
		c.int32() // leader epoch
	}
	if version < 4 {
		o.Metadata, o.CommittedAt = c.fixedString(), c.int64()
		if version == 1 {
			o.ExpiresAt = c.int64()
		}
		return o
	}
	o.Metadata, o.CommittedAt = c.string(), c.int64()
	tags := c.tags()
	if f := tags[0]; f != nil {
		o.TopicID = f.uuid()
	}
	if f := tags[knownPartitionsTag]; f != nil {
		o.IsOwn = len(f.rest) > 4 && f.rest[4] != 0
	}
	return o
}
