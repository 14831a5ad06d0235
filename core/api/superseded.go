package api

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A broker gives up a connection whose response is overdue, and sends its requests again on a new
// one. Those on the old connection may still arrive, and must then have no effect:
//
//  1. A marker commits a transaction of transaction.version 1. It is delayed, and sent again.
//  2. The producer begins its next transaction, in the same epoch.
//  3. The first marker arrives, and commits a part of that transaction.
//
// So a broker numbers such requests. A connection keeps their order, and a lower number than the
// last one therefore shows a connection that its sender has given up.

const (
	sequenceTag  = 0x4c62
	sequenceSize = 4 + 8 + 8 // node id, broker epoch, number
)

// sequences are the numbers of this broker's requests, and of those that it has received.
type sequences struct {
	sent     uint64
	received map[sequenceKey]sequence
}

type sequenceKey struct {
	sender int32
	api    int16 // each has a connection of its own
}

type sequence struct{ brokerEpoch, number uint64 }

// orderedTags returns the tagged fields of a request whose late copy does harm, or nil.
func orderedTags(req kmsg.Request) *kmsg.Tags {
	switch req := req.(type) {
	case *kmsg.WriteTxnMarkersRequest:
		return &req.UnknownTags
	case *kmsg.InitializeShareGroupStateRequest:
		return &req.UnknownTags
	case *kmsg.WriteShareGroupStateRequest:
		return &req.UnknownTags
	case *kmsg.DeleteShareGroupStateRequest:
		return &req.UnknownTags
	}
	return nil
}

// mayBeGivenUp reports whether a request does no harm if it arrives after its retry.
func mayBeGivenUp(req kmsg.Request) bool {
	switch kmsg.Key(req.Key()) {
	case kmsg.AddPartitionsToTxn, kmsg.ReadShareGroupState, kmsg.ReadShareGroupStateSummary:
		return true
	}
	return orderedTags(req) != nil
}

// number gives a request that leaves now the next number, if it needs one.
func (s *Server) number(req kmsg.Request) {
	tags := orderedTags(req)
	if tags == nil {
		return
	}
	s.sequences.sent++
	b := binary.BigEndian.AppendUint32(make([]byte, 0, sequenceSize), uint32(s.Config.NodeID))
	b = binary.BigEndian.AppendUint64(b, uint64(s.BrokerEpoch()))
	tags.Set(sequenceTag, binary.BigEndian.AppendUint64(b, s.sequences.sent))
}

// dropIfSuperseded closes the connection of a request if a later one of its sender has arrived, and
// reports whether it did. The sender must be authorized.
func (k *call) dropIfSuperseded() bool {
	var tag []byte
	orderedTags(k.req.Body).Each(func(key uint32, value []byte) {
		if key == sequenceTag {
			tag = value
		}
	})
	if len(tag) != sequenceSize || k.conn == nil {
		return false
	}
	all := &k.server.sequences
	key := sequenceKey{int32(binary.BigEndian.Uint32(tag)), k.req.Key}
	got := sequence{binary.BigEndian.Uint64(tag[4:]), binary.BigEndian.Uint64(tag[12:])}
	if last := all.received[key]; got.brokerEpoch == last.brokerEpoch && got.number < last.number {
		k.disconnect()
		return true
	}
	if all.received == nil {
		all.received = map[sequenceKey]sequence{}
	}
	if k.server.Image().Broker(key.sender) != nil { // that bounds the map
		all.received[key] = got
	}
	return false
}
