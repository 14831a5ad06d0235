package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/fetchwindow"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// fetchPipeline is the leader's half of package fetchwindow, for the connection of one follower.
// Only the oldest request is served, with the offsets of the newest.
type fetchPipeline struct {
	conn    *conn
	pacer   fetchwindow.Pacer
	session *session // the follower's latest; nil after its end
	window  int      // that the follower keeps in flight; 0: it sends one request at a time

	calls   []*fetchCall // without a response, oldest first
	noted   int          // so many of the calls are applied to the session
	params  replica.FetchParams
	notedAt scheduler.Instant
	// waitsFrom is when the oldest call has begun to wait for records.
	waitsFrom scheduler.Instant
	isServing bool // the replica manager has the oldest call

	isScheduled bool
	timer       scheduler.Timer
	onDue       func() // advance, bound once
}

// mayHaveWindow is false before version 15, in which a consumer can have a ReplicaState too.
func (f *fetchCall) mayHaveWindow() bool { return f.fetch.Version >= 15 && f.isFollower() }

// acceptPipeline runs when a follower has begun a session.
func (f *fetchCall) acceptPipeline() {
	c, s := f.conn, f.server
	_, isAble := fetchwindow.WindowOf(f.fetch)
	if !isAble || !f.mayHaveWindow() || !s.Config.FetchPipelining() || c.isSerial {
		return
	}
	limits := fetchwindow.DefaultLimits(s.Env.Buggify)
	limits.Window = min(limits.Window, s.callsPerConn()-1) // a full connection is not read
	if limits.Window < 2 {
		return
	}
	if c.pipeline == nil {
		c.pipeline = &fetchPipeline{conn: c, pacer: fetchwindow.Pacer{Limits: limits}}
		c.pipeline.onDue = c.pipeline.advance
	}
	s.sessions.remove(c.pipeline.sessionID())
	c.pipeline.session, f.session.pipeline = f.session, c.pipeline
}

func (p *fetchPipeline) sessionID() int32 {
	if p.session == nil {
		return 0
	}
	return p.session.id
}

func (p *fetchPipeline) now() scheduler.Instant { return p.conn.server.Env.Loop.Now() }

// onOtherRequest ends the window before a request that would wait behind all of its fetches: the
// first of a new session, or one that renews the authentication.
func (p *fetchPipeline) onOtherRequest() {
	if p != nil && p.window > 0 {
		p.conn.server.sessions.remove(p.sessionID())
	}
}

// onSingleFetch takes a request of a follower that has one in flight.
func (p *fetchPipeline) onSingleFetch(f *fetchCall) {
	if p != nil {
		p.pacer.OnAcknowledged(p.now(), int(f.fetch.MaxBytes))
		p.onOtherRequest()
	}
}

// joinPipeline takes a request with a window.
func (f *fetchCall) joinPipeline(window int) {
	p := f.conn.pipeline
	if p == nil || p.session == nil || p.session.id != f.fetch.SessionID || !f.mayHaveWindow() {
		f.fail(kerr.FetchSessionIDNotFound)
		return
	}
	sessions := &f.server.sessions
	if _, err := sessions.find(f.fetch); err != nil {
		sessions.remove(p.sessionID())
		f.fail(err)
		return
	}
	p.enqueue(f, window)
}

func (p *fetchPipeline) enqueue(f *fetchCall, window int) {
	if len(p.calls)+p.pacer.InFlight() >= window { // else the follower is filling its window
		p.pacer.OnAcknowledged(p.now(), int(f.fetch.MaxBytes))
	}
	if len(p.calls) == 0 {
		p.waitsFrom = p.now()
	}
	f.session, f.incremental, f.isPipelined = p.session, true, true
	p.window, p.calls = window, append(p.calls, f)
	p.schedule()
}

func (p *fetchPipeline) schedule() {
	if !p.isScheduled {
		p.isScheduled = true
		p.conn.server.Env.Loop.Defer(p.onDue)
	}
}

// advance notes the new requests, and serves the oldest. A read from the disk delays both.
func (p *fetchPipeline) advance() {
	p.isScheduled = false
	if p.noted < len(p.calls) && p.interrupt() {
		p.note()
	}
	if len(p.calls) > 0 && !p.isServing {
		p.serve()
	}
}

// interrupt takes the oldest call back if it only waits, and reports whether none is being served.
func (p *fetchPipeline) interrupt() bool {
	if p.isServing && p.calls[0].covered.Interrupt() {
		p.isServing = false
	}
	return !p.isServing
}

func (p *fetchPipeline) note() {
	s, x, newest := p.conn.server, p.session, p.calls[len(p.calls)-1]
	p.params, p.notedAt = newest.params(), newest.came
	for _, f := range p.calls[p.noted:] {
		x.update(f.fetch, s)
		f.letGoOfFrame()
		*f.fetch = kmsg.FetchRequest{Version: f.fetch.Version, ReplicaState: f.fetch.ReplicaState}
	}
	p.noted = len(p.calls)
	if x.parts.Len() == 0 || s.sessions.isFull(x) {
		s.sessions.remove(x.id)
		return
	}
	s.Replicas.NoteFetch(newest.cover(p.params), p.notedAt)
	newest.covered.End()
}

// serve responds when the wait is over even if the pacer is full, because the follower takes a
// silent leader for a broken link.
func (p *fetchPipeline) serve() {
	s, f, now := p.conn.server, p.calls[0], p.now()
	if !p.pacer.IsNeeded(now) {
		s.sessions.remove(p.session.id) // the next one has no window
		return
	}
	params := s.Replicas.Hurried(p.params)
	dueAt := p.waitsFrom.Add(params.MaxWait)
	room, startsAt := p.pacer.Room(params.MaxBytes), p.pacer.NextAt()
	if room <= 0 || p.pacer.IsFull() {
		startsAt = max(startsAt, dueAt)
	}
	if now < startsAt {
		p.wakeAfter(startsAt)
		return
	}
	p.isServing, f.came = true, p.notedAt
	if room <= 0 {
		f.complete(nil, func() {})
		return
	}
	params.IsPipelined, params.MaxWait = true, dueAt.Sub(now)
	params.MaxBytes, params.MinBytes = room, min(params.MinBytes, room)
	s.Replicas.Fetch(f.cover(params), f.onDone)
}

func (p *fetchPipeline) wakeAfter(at scheduler.Instant) {
	if p.timer == nil {
		p.timer = p.conn.server.Env.Loop.AfterFunc(at.Sub(p.now()), p.onDue)
		return
	}
	p.timer.Reset(at.Sub(p.now()))
}

// onResponse takes a response of the pipeline's session, and gives it the tag if it needs one.
func (p *fetchPipeline) onResponse(f *fetchCall, parts []wire.FetchPartition) {
	bytes := 0
	for i := range parts {
		bytes += parts[i].RecordsLen
	}
	p.pacer.OnResponse(p.now(), bytes)
	if !f.isPipelined {
		if p.pacer.IsNeeded(p.now()) {
			f.resp.Window = fetchwindow.NewResponse(f.window, p.pacer.Window, 0)
		}
		return
	}
	invariant.Check(p.isServing && p.calls[0] == f, "a pipelined fetch gets its response out of turn")
	f.resp.Window = fetchwindow.NewResponse(f.window, p.window, p.noted-1)
	n := copy(p.calls, p.calls[1:])
	p.calls[n] = nil
	p.calls, p.noted = p.calls[:n], p.noted-1
	p.isServing, p.waitsFrom = false, p.now()
	p.schedule()
}

// end runs when the session is removed. A call that reads the disk gets its error in complete.
func (p *fetchPipeline) end() {
	calls := p.calls
	if !p.interrupt() {
		calls = calls[1:]
	}
	p.session.pipeline = nil
	p.session, p.window, p.calls, p.noted, p.isServing = nil, 0, nil, 0, false
	p.pacer.Forget()
	if p.timer != nil {
		p.timer.Stop()
	}
	for _, f := range calls {
		f.fail(kerr.FetchSessionIDNotFound)
	}
}
