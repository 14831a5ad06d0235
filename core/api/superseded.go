package api

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// A broker gives up a connection whose response is overdue, and sends its requests again on a new
// one. Those on the old connection may still arrive, and must then have no effect:
//
//  1. A marker commits a transaction of transaction.version 1. It is delayed, and sent again.
//  2. The producer begins its next transaction, in the same epoch.
//  3. The first marker arrives, and commits a part of that transaction.
//
// So a broker numbers such requests. A connection keeps their order, and a lower number than the
// last one therefore shows a connection that its sender has given up. The receiver marks its
// responses. A broker that does not, such as Apache Kafka's, gets the whole timeout.

const (
	sequenceTag  = 0x4c62
	sequenceSize = 4 + 8 + 8 // node id, broker epoch, number
)

// sequences are the numbers of the requests that this broker has sent and received.
type sequences struct {
	sent     uint64
	received map[sequenceKey]sequence
	checking map[int32]int64 // the epochs of the brokers whose responses are marked
}

type sequenceKey struct {
	sender int32
	api    int16 // each has a connection of its own
}

type sequence struct{ brokerEpoch, number uint64 }

// orderedTags returns the tagged fields of a request whose late copy does harm, or of its response.
// It returns nil for any other message.
func orderedTags(msg any) *kmsg.Tags {
	switch m := msg.(type) {
	case *kmsg.WriteTxnMarkersRequest:
		return &m.UnknownTags
	case *kmsg.WriteTxnMarkersResponse:
		return &m.UnknownTags
	case *kmsg.InitializeShareGroupStateRequest:
		return &m.UnknownTags
	case *kmsg.InitializeShareGroupStateResponse:
		return &m.UnknownTags
	case *kmsg.WriteShareGroupStateRequest:
		return &m.UnknownTags
	case *kmsg.WriteShareGroupStateResponse:
		return &m.UnknownTags
	case *kmsg.DeleteShareGroupStateRequest:
		return &m.UnknownTags
	case *kmsg.DeleteShareGroupStateResponse:
		return &m.UnknownTags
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

// number gives a request that leaves now the next number.
func (s *Server) number(req kmsg.Request) {
	s.sequences.sent++
	b := binary.BigEndian.AppendUint32(make([]byte, 0, sequenceSize), uint32(s.Config.NodeID))
	b = binary.BigEndian.AppendUint64(b, uint64(s.BrokerEpoch()))
	orderedTags(req).Set(sequenceTag, binary.BigEndian.AppendUint64(b, s.sequences.sent))
}

// sequenceOf returns the value of a message's sequenceTag, or nil.
func sequenceOf(msg any) []byte {
	if tags := orderedTags(msg); tags != nil {
		return tagged.Find(tags, sequenceTag)
	}
	return nil
}

// markIfNumbered tells the sender of a numbered request that this broker has checked the number.
func (k *call) markIfNumbered(resp kmsg.Response) {
	if k.isNumbered {
		orderedTags(resp).Set(sequenceTag, []byte{1})
	}
}

// noteOrdering takes a response of a broker in one of its epochs.
func (s *Server) noteOrdering(id int32, epoch int64, resp kmsg.Response) {
	if sequenceOf(resp) == nil {
		return
	}
	if s.sequences.checking == nil {
		s.sequences.checking = map[int32]int64{}
	}
	s.sequences.checking[id] = epoch
}

// dropsSuperseded reports whether a registered broker's current process checks the numbers.
func (s *Server) dropsSuperseded(id int32) bool {
	epoch, isKnown := s.sequences.checking[id]
	return isKnown && epoch == s.Image().Broker(id).Epoch
}

// dropIfSuperseded closes the connection of a request if a later one of its sender has arrived, and
// reports whether it did. The sender must be authorized.
func (k *call) dropIfSuperseded() bool {
	tag := sequenceOf(k.req.Body)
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
	k.isNumbered = true
	if all.received == nil {
		all.received = map[sequenceKey]sequence{}
	}
	if k.server.Image().Broker(key.sender) != nil { // that bounds the map
		all.received[key] = got
	}
	return false
}
