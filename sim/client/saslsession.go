package client

import (
	"context"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
)

// saslSession is a connection on which a client logs in. It has at most one request under way.
type saslSession struct {
	link *Link
	conn network.Conn // nil before the first answer. A login holds on this one only
	over func()       // the last call, unless the client hangs up: the connection is gone
}

func newSASLSession(c *Client, broker int32, over func()) *saslSession {
	return &saslSession{link: &Link{Client: c, Broker: broker, logsIn: true}, over: over}
}

func (s *saslSession) ask(req kmsg.Request, answered func(kmsg.Response)) {
	c := s.link.Client
	if s.conn != nil && s.conn != s.link.conn {
		s.link.hangUp()
		s.over()
		return
	}
	c.SendOn(s.link, req, c.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err != nil {
			s.link.hangUp()
			s.over()
			return
		}
		s.conn = s.link.conn
		answered(resp)
	}), false)
}

// hangUp ends the session. Nothing may be under way.
func (s *saslSession) hangUp() { s.link.hangUp() }

// logIn logs in, for the first time or again. began runs when the broker has taken the mechanism, and done with the answer to
// the mechanism's last message: how long the session lasts, or why there is none.
func (s *saslSession) logIn(m sasl.Mechanism, began func(), done func(lifetime time.Duration, code int16)) {
	req := kmsg.NewPtrSASLHandshakeRequest()
	req.Version, req.Mechanism = 1, m.Name()
	s.ask(req, func(resp kmsg.Response) {
		if code := resp.(*kmsg.SASLHandshakeResponse).ErrorCode; code != 0 {
			done(0, code)
			return
		}
		began()
		x, message, err := m.Authenticate(context.Background(), "")
		if err != nil {
			panic(cluster.HarnessError(fmt.Sprintf("authentication with %s cannot start: %v", m.Name(), err)))
		}
		s.goOn(x, message, done)
	})
}

// goOn sends the next message of a login.
func (s *saslSession) goOn(x sasl.Session, message []byte, done func(time.Duration, int16)) {
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.Version, req.SASLAuthBytes = 2, message
	s.ask(req, func(resp kmsg.Response) {
		r := resp.(*kmsg.SASLAuthenticateResponse)
		if r.ErrorCode != 0 {
			done(0, r.ErrorCode)
			return
		}
		isDone, next, err := x.Challenge(r.SASLAuthBytes)
		switch {
		case err != nil: // the broker does not know the password either
			done(0, kerr.SaslAuthenticationFailed.Code)
		case isDone:
			done(time.Duration(r.SessionLifetimeMillis)*time.Millisecond, 0)
		default:
			s.goOn(x, next, done)
		}
	})
}
