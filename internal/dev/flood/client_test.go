//go:build memory && linux

package flood

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// client sends one request at a time, and connects again if the node closes its connection.
type client struct {
	node  *node
	conns map[string]net.Conn // by address
	frame []byte
}

func newClient(n *node) *client { return &client{node: n, conns: map[string]net.Conn{}} }

func (c *client) close() {
	for _, conn := range c.conns {
		conn.Close()
	}
}

// request returns the response, and its first error code as an error. Version 0 means the newest.
func (c *client) request(addr, id string, req kmsg.Request) (kmsg.Response, error) {
	resp := withVersion(req).ResponseKind()
	conn, err := c.connect(addr)
	if err != nil {
		return resp, err
	}
	if err := c.exchange(conn, id, req, resp); err != nil {
		conn.Close()
		delete(c.conns, addr)
		return resp, err
	}
	return resp, kerr.ErrorForCode(firstError(resp))
}

func withVersion(req kmsg.Request) kmsg.Request {
	if api, _ := wire.Lookup(req.Key()); req.GetVersion() == 0 {
		req.SetVersion(api.Max)
	}
	return req
}

func (c *client) connect(addr string) (net.Conn, error) {
	if conn := c.conns[addr]; conn != nil {
		return conn, nil
	}
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	c.conns[addr] = conn
	if addr != c.node.member.SecondAddr {
		return conn, nil
	}
	handshake := &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}
	token := &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("\x00flood\x00secret")}
	return conn, errors.Join(
		c.exchange(conn, "flood", handshake, handshake.ResponseKind()),
		c.exchange(conn, "flood", token, token.ResponseKind()))
}

func (c *client) exchange(conn net.Conn, id string, req kmsg.Request, resp kmsg.Response) error {
	c.frame = wire.AppendRequest(append(c.frame[:0], 0, 0, 0, 0), req, 1, id)
	binary.BigEndian.PutUint32(c.frame, uint32(len(c.frame)-4))
	conn.SetDeadline(time.Now().Add(patience))
	if _, err := conn.Write(c.frame); err != nil {
		return err
	}
	if produce, is := req.(*kmsg.ProduceRequest); is && produce.Acks == 0 {
		return nil
	}
	var head [8]byte // the size and the correlation id
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return err
	}
	body := make([]byte, binary.BigEndian.Uint32(head[:])-4)
	if _, err := io.ReadFull(conn, body); err != nil {
		return err
	}
	if resp.IsFlexible() && resp.Key() != kmsg.ApiVersions.Int16() {
		body = body[1:] // the header's empty tags
	}
	return resp.ReadFrom(body)
}

// step is one repetition of a flood: a request, or a few that build on each other.
type step struct {
	*client
	serial  int64  // unique in the test
	id      string // a short name made of serial
	variant variant
	observe func(kmsg.Request) // may be nil
	err     error              // of the first request that failed; the step sends no more after it
}

// send applies the step's variant to a request, and sends it to a listener that serves it.
func (s *step) send(req kmsg.Request) kmsg.Response {
	if api, _ := wire.Lookup(req.Key()); !api.Broker {
		return s.sendTo(s.node.member.ControllerAddr, req)
	}
	return s.sendTo(s.node.member.SecondAddr, req)
}

func (s *step) sendTo(addr string, req kmsg.Request) (resp kmsg.Response) {
	if withVersion(req); s.observe != nil {
		s.observe(req)
	}
	if s.err != nil {
		return req.ResponseKind()
	}
	id := "flood"
	if length, varies := s.variant[clientID]; varies {
		id = newName(s.serial, length)
	}
	s.variant.apply(req, s.serial)
	resp, s.err = s.request(addr, id, req)
	return resp
}

// tolerate lets the step continue after an error that is part of the protocol.
func (s *step) tolerate(err error) {
	if errors.Is(s.err, err) {
		s.err = nil
	}
}
