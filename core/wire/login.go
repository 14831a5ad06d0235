package wire

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Access is what other nodes demand of this one when it connects to them.
type Access struct {
	TLS       string // network.Protocol.TLS
	Mechanism string // of the login; empty: none is asked for
	Login     func() auth.Login
}

// loginPatience is the longest wait for each answer to a login.
const loginPatience = 10 * time.Second

// login is one on its way: at first, or again on a connection whose session ends (KIP-368).
type login struct {
	link     *link
	login    auth.Login
	answer   []byte // to the server's latest message
	done     bool   // the server has nothing more to prove
	err      error
	lifetime time.Duration // of the session; 0: it does not end
	renewal  bool
}

// logIn begins the first login of a connection. What is to be sent on it waits.
func (l *link) logIn() { l.beginLogin(false) }

// maybeRenew logs in again before the session ends. The requests of both go on meanwhile.
func (l *link) maybeRenew() {
	if l.renewAt != 0 && l.peer.now() >= l.renewAt {
		l.renewAt = 0
		l.beginLogin(true)
	}
}

// hasEnded reports whether the session has ended: this node did not use the connection in time to
// renew it.
func (l *link) hasEnded() bool { return l.endsAt != 0 && l.peer.now() >= l.endsAt }

func (l *link) beginLogin(renewal bool) {
	access := &l.peer.p.access
	x := &login{link: l, login: access.Login(), renewal: renewal}
	req := kmsg.NewPtrSASLHandshakeRequest()
	req.Version, req.Mechanism = 1, access.Mechanism
	x.ask(req, func(resp kmsg.Response) {
		if code := resp.(*kmsg.SASLHandshakeResponse).ErrorCode; code != 0 {
			x.fail(fmt.Errorf("the server rejected the mechanism %s: %w", access.Mechanism, kerr.ErrorForCode(code)))
			return
		}
		x.next(nil)
	})
}

// next answers the server's message, off the loop: it may take a while to prove that this node
// knows a password.
func (x *login) next(challenge []byte) {
	x.link.peer.p.e.Loop.Offload(func() { x.answer, x.done, x.err = x.login.Next(challenge) }, func() {
		switch {
		case !x.isOn():
		case x.err != nil:
			x.fail(x.err)
		case x.answer != nil:
			x.send()
		default:
			x.succeed()
		}
	})
}

func (x *login) send() {
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.Version, req.SASLAuthBytes = 2, x.answer
	x.ask(req, func(resp kmsg.Response) {
		r := resp.(*kmsg.SASLAuthenticateResponse)
		if r.ErrorCode != 0 {
			why := kerr.ErrorForCode(r.ErrorCode)
			if r.ErrorMessage != nil {
				why = fmt.Errorf("%w: %s", why, *r.ErrorMessage)
			}
			x.fail(why)
			return
		}
		x.lifetime = time.Duration(r.SessionLifetimeMillis) * time.Millisecond
		if x.done {
			x.succeed()
			return
		}
		x.next(bytes.Clone(r.SASLAuthBytes))
	})
}

// ask sends a request of the login: before all that waits for it, or behind what is under way already.
func (x *login) ask(req kmsg.Request, done func(kmsg.Response)) {
	l := x.link
	q := l.peer
	c := q.p.call()
	c.sentAt, c.wait, c.timeout, c.deadline = q.now(), 0, 0, q.now().Add(loginPatience)
	c.done = func(r *Response, err error) {
		if err != nil {
			return // the connection is lost, and the requests that wait for it fail
		}
		defer r.Release()
		if x.isOn() {
			done(r.Body)
		}
	}
	c.id = CorrelationID(req.Key(), req.GetVersion(), q.seq)
	q.seq++
	c.buf = AppendRequest(c.buf[:0], req, c.id, q.p.clientID)
	at := 0
	if l.ready {
		at = len(q.calls)
	}
	q.calls = slices.Insert(q.calls, at, c)
	q.wake(c.deadline)
	c.send(l.conn)
}

// isOn reports whether the connection is still there.
func (x *login) isOn() bool { return x.link.peer.link == x.link }

func (x *login) succeed() {
	l := x.link
	if x.lifetime > 0 {
		// Halfway: the answers of the login wait behind those of fetches, which take their time.
		l.renewAt, l.endsAt = l.peer.now().Add(x.lifetime/2), l.peer.now().Add(x.lifetime)
	}
	if !x.renewal {
		l.becomeReady()
	}
}

func (x *login) fail(err error) {
	x.link.conn.Close()
	x.link.peer.lost(fmt.Errorf("authentication failed: %w", err))
}
