package errorreply

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Header is the header of a request.
type Header struct {
	API           kmsg.Key
	Version       int16
	CorrelationID int32
	Client        string
}

// ReadHeader reads the start of a frame without its size. It reports false if that is too short.
func ReadHeader(frame []byte) (Header, bool) {
	r := kbin.Reader{Src: frame}
	h := readHeader(&r)
	return h, r.Ok()
}

func readHeader(r *kbin.Reader) Header {
	h := Header{API: kmsg.Key(r.Int16()), Version: r.Int16(), CorrelationID: r.Int32()}
	if client := r.NullableString(); client != nil {
		h.Client = *client
	}
	return h
}

// ReadRequest decodes a frame. It returns nil for a request that a broker would not decode.
func ReadRequest(frame []byte) kmsg.Request {
	checked, _ := wire.DecodeRequest(frame)
	if req, ok := checked.(*wire.Request); !ok || req.Exceeded != nil || req.Unsupported {
		return nil
	}
	r := kbin.Reader{Src: frame}
	h := readHeader(&r)
	req := h.API.Request()
	if req.SetVersion(h.Version); req.IsFlexible() {
		kmsg.SkipTags(&r)
	}
	if req.ReadFrom(r.Src) != nil {
		return nil
	}
	return req
}

// HasResponse reports whether a broker responds to a request.
func HasResponse(req kmsg.Request) bool {
	produce, ok := req.(*kmsg.ProduceRequest)
	return !ok || produce.Acks != 0
}

// HasThrottle reports whether a request gets a response with a field for a throttle time.
func HasThrottle(req kmsg.Request) bool {
	resp := req.ResponseKind()
	throttled, ok := resp.(kmsg.SetThrottleResponse)
	if !ok || !HasResponse(req) {
		return false
	}
	plain := resp.AppendTo(nil)
	throttled.SetThrottle(1)
	return !bytes.Equal(plain, resp.AppendTo(nil))
}

// IsAnsweredBy reports whether a response has the request's correlation id.
func (h Header) IsAnsweredBy(frame []byte) bool {
	return int32(binary.BigEndian.Uint32(frame)) == h.CorrelationID
}

// ReadResponse decodes a broker's response to the request. It returns nil if that is malformed.
func (h Header) ReadResponse(frame []byte) kmsg.Response {
	r, resp := kbin.Reader{Src: frame[4:]}, h.API.Response()
	if resp.SetVersion(h.Version); h.hasResponseTags(resp) {
		kmsg.SkipTags(&r)
	}
	if resp.ReadFrom(r.Src) != nil {
		return nil
	}
	return resp
}

// Frame encodes a response to the request, without its size.
func (h Header) Frame(resp kmsg.Response) []byte {
	frame := binary.BigEndian.AppendUint32(nil, uint32(h.CorrelationID))
	if h.hasResponseTags(resp) {
		frame = append(frame, 0)
	}
	return resp.AppendTo(frame)
}

func (h Header) hasResponseTags(resp kmsg.Response) bool {
	return resp.IsFlexible() && h.API != kmsg.ApiVersions
}

// ParseAPI finds an API that brokers serve by its name, in any case.
func ParseAPI(name string) (kmsg.Key, error) {
	for _, api := range wire.APIs {
		if api.Broker && strings.EqualFold(api.Name, name) {
			return kmsg.Key(api.Key), nil
		}
	}
	return 0, fmt.Errorf("%q is not an API of Kafka's brokers, such as Produce or OffsetCommit",
		name)
}

// notLeader is the name of error 6. kerr has the name from before Kafka 2.6.
const notLeader = "NOT_LEADER_OR_FOLLOWER"

// ErrorName returns Kafka's name for an error code other than 0.
func ErrorName(code int16) string {
	if code == kerr.NotLeaderForPartition.Code {
		return notLeader
	}
	return kerr.TypedErrorForCode(code).Message
}

// ParseError finds an error by its name, in any case, or by its code.
func ParseError(name string) (*kerr.Error, error) {
	if strings.EqualFold(name, notLeader) || name == "6" ||
		strings.EqualFold(name, kerr.NotLeaderForPartition.Message) {
		e := *kerr.NotLeaderForPartition
		e.Message = notLeader
		return &e, nil
	}
	for code := int16(-1); code < 1000; code++ {
		e := kerr.TypedErrorForCode(code)
		if e != nil && (strings.EqualFold(e.Message, name) || strconv.Itoa(int(e.Code)) == name) {
			return e, nil
		}
	}
	return nil, fmt.Errorf("%q is not the name or code of a Kafka error, such as "+
		"NOT_ENOUGH_REPLICAS or 19", name)
}
