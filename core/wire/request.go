package wire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Request is a request as a server received it. ClientID, byte slices of Body and the batches of
// Produce alias the frame; strings do not.
type Request struct {
	Key, Version  int16
	CorrelationID int32
	ClientID      []byte // nil if null
	Body          kmsg.Request
	Produce       *Produce // instead of Body, for Produce
	Token         bool     // SaslAuthenticate that came without a header: so is the answer
	Unsupported   bool     // ApiVersions of a version we do not know: there is no body, the answer is of version 0 (KIP-511)
	Size          int      // of the frame, in bytes
	pooled        pooled   // what Recycle gives back; may be nil

	// Cost estimates the bytes that the request needs in addition to its frame: decoded, in its
	// handler and in its response. Records and other state in the response are not included.
	Cost int
	// Exceeded is set for a request beyond its Limits. It was not decoded, and Body is empty.
	Exceeded *LimitError
}

// DecodeRequest is the network.Decoder of servers: it returns a *Request. An error means that the
// connection cannot go on, its text names what was wrong; what concerns one partition of a Produce
// is in its ProducePartition.
func DecodeRequest(frame []byte) (any, error) {
	r := reader{b: frame}
	key, version, id := r.int16(), r.int16(), r.int32()
	clientID := r.stringBytes(false) // a legacy string in header version 2 too
	if r.bad {
		return nil, fmt.Errorf("%w: a request header of %d bytes", ErrMalformed, len(frame))
	}
	a := lookup(key)
	if a == nil || !a.has(version) {
		return unsupported(frame, key, version, id, clientID)
	}
	req := Request{Key: key, Version: version, CorrelationID: id, ClientID: clientID, Size: len(frame)}
	if version >= a.flexible {
		if exceeded := skipHeaderTags(&r, key); exceeded != nil {
			return tooLarge(req, exceeded), nil
		}
	}
	if r.bad {
		return nil, malformed(key, version)
	}
	if key == keyProduce {
		return decodeProduce(&r, req)
	}
	if key == keyFetch && version >= fetchTopicID {
		if len(r.b) > maxUnmeasuredFetch {
			if _, exceeded, _ := measureRequest(r.b, a, version); exceeded != nil {
				return tooLarge(req, exceeded), nil
			}
		}
		if f := decodeFetch(r.b, req); f != nil {
			return f, nil
		}
	}
	return decodeByKmsg(r.b, req)
}

// ErrTooEarly says that a client asked for something before it had logged in.
var ErrTooEarly = errors.New("received a request before SASL authentication")

// DecodeEarlyRequest is DecodeRequest where a client has yet to log in: it takes ApiVersions, and the requests of
// the login.
func DecodeEarlyRequest(frame []byte) (any, error) {
	r := reader{b: frame}
	if key := r.int16(); !r.bad && lookup(key) != nil && key != keyApiVersions && key != keySaslHandshake && key != keySaslAuthenticate {
		return nil, fmt.Errorf("%w: %s", ErrTooEarly, KeyName(key))
	}
	return DecodeRequest(frame)
}

// DecodeToken is the network.Decoder of servers while a client logs in after a SaslHandshake of version
// 0: its frames are the mechanism's messages and nothing else (KIP-43).
func DecodeToken(frame []byte) (any, error) {
	body := kmsg.NewPtrSASLAuthenticateRequest()
	body.SASLAuthBytes = frame
	return &Request{Key: body.Key(), Body: body, Token: true, Size: len(frame)}, nil
}

func decodeByKmsg(b []byte, head Request) (any, error) {
	t, exceeded, ok := measureRequest(b, lookup(head.Key), head.Version)
	if exceeded != nil {
		return tooLarge(head, exceeded), nil
	}
	head.Body, head.Cost = emptyBody(&head), t.cost()
	if !ok || head.Body.ReadFrom(b) != nil {
		return nil, malformed(head.Key, head.Version)
	}
	return &head, nil
}

func emptyBody(head *Request) kmsg.Request {
	body := kmsg.RequestForKey(head.Key)
	body.SetVersion(head.Version)
	return body
}

func tooLarge(head Request, exceeded *LimitError) *Request {
	head.Body, head.Exceeded = emptyBody(&head), exceeded
	return &head
}

// skipHeaderTags skips the tagged fields of a request header, unless there are too many.
func skipHeaderTags(r *reader, key int16) *LimitError {
	ahead := *r
	if n := ahead.uvarint(); n > 0 && int(n) <= len(ahead.b)/2 {
		t, limits := tally{tags: int(n)}, LimitsOf(key)
		if exceeded := t.excess(key, &limits); exceeded != nil {
			return exceeded
		}
	}
	r.skipTags()
	return nil
}

// ErrUnsupported is wrapped by the error for a request of an unknown API or version.
var ErrUnsupported = errors.New("wire: unsupported request")

// unsupported answers what we do not know: only ApiVersions may be asked in any version.
func unsupported(frame []byte, key, version int16, id int32, clientID []byte) (any, error) {
	if key != keyApiVersions {
		err := fmt.Errorf("%w: %s (%d) version %d from client id %.100q", ErrUnsupported,
			KeyName(key), key, version, clientID)
		if a := lookup(key); a != nil && version < a.Min {
			err = fmt.Errorf("%w; the oldest version is %d, as in Kafka 4. Upgrade the client, or "+
				"raise the Kafka version in its configuration", err, a.Min)
		}
		return nil, err
	}
	return &Request{Key: key, Version: version, CorrelationID: id, ClientID: clientID, Unsupported: true, Size: len(frame)}, nil
}

func malformed(key, version int16) error {
	return fmt.Errorf("%w: %s (%d) version %d", ErrMalformed, KeyName(key), key, version)
}

// AppendResponse appends the answer to r: header and body, without the frame's size. It sets the
// version of resp. It returns nil if a string is too long for the protocol.
func AppendResponse(dst []byte, r *Request, resp kmsg.Response) []byte {
	version := r.Version
	if r.Unsupported {
		version = 0
	}
	resp.SetVersion(version)
	dst = appendResponseHeader(dst, r.Key, r.CorrelationID, resp.IsFlexible())
	if p, ok := resp.(*kmsg.ProduceResponse); ok {
		if dst, ok := appendProduced(dst, p); ok {
			return dst
		}
	}
	return resp.AppendTo(dst)
}

// appendResponseHeader appends header version 1 with no tags if flexible, else version 0. That of
// ApiVersions is always 0: the client that asks does not know yet what we speak (KIP-511).
func appendResponseHeader(dst []byte, key int16, id int32, flexible bool) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(id))
	if flexible && key != keyApiVersions {
		dst = append(dst, 0)
	}
	return dst
}

// AppendRequest appends a request of the version set in it: header and body, without the frame's size.
func AppendRequest(dst []byte, req kmsg.Request, correlationID int32, clientID string) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(req.Key()))
	dst = binary.BigEndian.AppendUint16(dst, uint16(req.GetVersion()))
	dst = binary.BigEndian.AppendUint32(dst, uint32(correlationID))
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(clientID)))
	dst = append(dst, clientID...)
	if req.IsFlexible() {
		dst = append(dst, 0)
	}
	if f, ok := req.(*kmsg.FetchRequest); ok {
		if dst, ok := appendFetch(dst, f); ok {
			return dst
		}
	}
	return req.AppendTo(dst)
}
