package clustersecurity

import (
	"bytes"
	cryptorand "crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// saslLimit is the default of sasl.server.max.receive.size.
const saslLimit = 512 << 10

var errMalformed = errors.New("malformed SASL request")

// saslConn runs the client's SASL exchange, and shows the broker the equivalent exchange of PLAIN.
// Only SCRAM's first message does not reach the broker, so faults affect authentication, too. All
// other requests and responses pass unchanged.
type saslConn struct {
	net.Conn
	security *Security

	// These belong to the goroutine that reads.
	frame     io.Reader // the rest of the current request
	mechanism string
	exchange  auth.Exchange // nil: none is under way
	handshake *wire.Request // not nil while messages come without a header, after version 0

	// writing is a lock. Unlike a mutex, a channel lets the clock of testing/synctest advance.
	writing chan struct{}

	mu sync.Mutex
	// rewrites change the broker's responses, by correlation id. Nil closes the connection.
	rewrites map[int32]func(response []byte) []byte
}

func newSASLConn(c net.Conn, s *Security) *saslConn {
	return &saslConn{
		Conn: c, security: s, frame: bytes.NewReader(nil), writing: make(chan struct{}, 1),
		rewrites: map[int32]func([]byte) []byte{},
	}
}

// Read returns the requests as the broker is to see them.
func (c *saslConn) Read(p []byte) (n int, err error) {
	for {
		if n, err = c.frame.Read(p); err != io.EOF {
			return n, err
		}
		if n > 0 {
			return n, nil
		}
		next, err := c.nextFrame()
		if err != nil {
			return 0, err
		}
		c.frame = next
	}
}

func (c *saslConn) nextFrame() (io.Reader, error) {
	var head [6]byte // the size and the API key
	if _, err := io.ReadFull(c.Conn, head[:]); err != nil {
		return nil, err
	}
	size, key := int64(binary.BigEndian.Uint32(head[:])), kmsg.Key(binary.BigEndian.Uint16(head[4:]))
	whole := io.MultiReader(bytes.NewReader(head[:]), io.LimitReader(c.Conn, size-2))
	if c.handshake == nil && key != kmsg.SASLHandshake && key != kmsg.SASLAuthenticate {
		return whole, nil
	}
	if size > saslLimit {
		return nil, errMalformed
	}
	frame := make([]byte, 4+size)
	if _, err := io.ReadFull(whole, frame); err != nil {
		return nil, err
	}
	translated, err := c.translate(frame[4:])
	if translated != nil {
		translated = sized(translated)
	}
	return bytes.NewReader(translated), err
}

// translate returns the request for the broker; nil if the client has its response already.
func (c *saslConn) translate(frame []byte) ([]byte, error) {
	if h := c.handshake; h != nil {
		body := &kmsg.SASLAuthenticateRequest{SASLAuthBytes: frame}
		return c.onAuthenticate(&wire.Request{
			Key: body.Key(), CorrelationID: h.CorrelationID, ClientID: h.ClientID, Token: true,
		}, body)
	}
	decoded, _ := wire.DecodeRequest(frame)
	if req, ok := decoded.(*wire.Request); ok && req.Exceeded == nil {
		switch body := req.Body.(type) {
		case *kmsg.SASLHandshakeRequest:
			return c.onHandshake(req, body), nil
		case *kmsg.SASLAuthenticateRequest:
			return c.onAuthenticate(req, body)
		}
	}
	return nil, errMalformed
}

func (c *saslConn) onHandshake(req *wire.Request, body *kmsg.SASLHandshakeRequest) []byte {
	forBroker := &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "disabled"}
	c.mechanism, c.exchange = body.Mechanism, nil
	if slices.Contains(c.security.mechanisms, c.mechanism) {
		forBroker.Mechanism, c.exchange = auth.Plain, c.security.begin(c.mechanism)
		if req.Version == 0 {
			c.handshake = req
		}
	}
	c.rewrite(req, func(frame []byte) []byte {
		resp := &kmsg.SASLHandshakeResponse{Version: 1}
		if !readResponse(frame, resp) {
			return nil
		}
		resp.SupportedMechanisms = c.security.mechanisms
		return wire.AppendResponse(nil, req, resp)
	})
	return wire.AppendRequest(nil, forBroker, req.CorrelationID, string(req.ClientID))
}

func (c *saslConn) onAuthenticate(req *wire.Request, body *kmsg.SASLAuthenticateRequest) ([]byte, error) {
	var answer []byte
	var user string
	err := auth.ErrRefused
	if c.exchange != nil {
		answer, user, err = c.exchange.Next(body.SASLAuthBytes)
	}
	if err == nil && user == "" {
		first := encodeAnswer(req, &kmsg.SASLAuthenticateResponse{SASLAuthBytes: answer})
		return nil, c.send(sized(first))
	}
	c.exchange, c.handshake = nil, nil
	body.SASLAuthBytes = []byte("*") // the broker rejects it
	if err == nil {
		body.SASLAuthBytes = schedule.PlainMessage(user)
	}
	mechanism := c.mechanism
	c.rewrite(req, func(frame []byte) []byte {
		resp := &kmsg.SASLAuthenticateResponse{Version: req.Version}
		switch {
		case !readResponse(frame, resp):
			return nil
		case resp.ErrorCode == 0:
			resp.SASLAuthBytes = answer
		case resp.ErrorMessage != nil:
			*resp.ErrorMessage = strings.Replace(*resp.ErrorMessage, auth.Plain, mechanism, 1)
		}
		return encodeAnswer(req, resp)
	})
	return wire.AppendRequest(nil, body, req.CorrelationID, string(req.ClientID)), nil
}

// encodeAnswer returns nil for an error that a response without a header cannot express.
func encodeAnswer(req *wire.Request, resp *kmsg.SASLAuthenticateResponse) []byte {
	switch {
	case !req.Token:
		return wire.AppendResponse(nil, req, resp)
	case resp.ErrorCode != 0:
		return nil
	}
	return append([]byte{}, resp.SASLAuthBytes...)
}

func (c *saslConn) rewrite(req *wire.Request, f func(response []byte) []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rewrites[req.CorrelationID] = f
}

// Write takes whole frames from the broker.
func (c *saslConn) Write(p []byte) (int, error) {
	sent := 0
	for at := 0; at < len(p); {
		end := at + 4 + int(binary.BigEndian.Uint32(p[at:]))
		invariant.Check(at+8 <= end && end <= len(p), "a write ends inside a response")
		if rewrite := c.takeRewrite(int32(binary.BigEndian.Uint32(p[at+4:]))); rewrite != nil {
			response := rewrite(p[at+4 : end])
			if response == nil {
				return sent, auth.ErrRefused
			}
			if err := c.send(slices.Concat(p[sent:at], sized(response))); err != nil {
				return sent, err
			}
			sent = end
		}
		at = end
	}
	if sent < len(p) {
		if err := c.send(p[sent:]); err != nil {
			return sent, err
		}
	}
	return len(p), nil
}

func (c *saslConn) takeRewrite(id int32) func([]byte) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.rewrites[id]
	delete(c.rewrites, id)
	return f
}

func (c *saslConn) send(frames []byte) error {
	c.writing <- struct{}{}
	defer func() { <-c.writing }()
	_, err := c.Conn.Write(frames)
	return err
}

// begin starts the server's side of an exchange.
func (s *Security) begin(mechanism string) auth.Exchange {
	var seed [32]byte
	_, _ = cryptorand.Read(seed[:]) // it never fails
	return auth.Begin(mechanism, auth.Users{
		Password: s.Password,
		Credential: func(user, mechanism string) *auth.Credential {
			return s.credentials[[2]string{user, mechanism}]
		},
	}, rand.New(rand.NewChaCha8(seed)))
}

// readResponse decodes a frame into a response whose version is set.
func readResponse(frame []byte, resp kmsg.Response) bool {
	header := 4
	if resp.IsFlexible() {
		header++ // the broker sends no tagged fields
	}
	return len(frame) >= header && resp.ReadFrom(frame[header:]) == nil
}

func sized(frame []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
}
