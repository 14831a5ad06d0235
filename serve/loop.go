package serve

import (
	"errors"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/sim/schedule"
)

// stride is how far the simulation goes between two looks at what has come from outside.
const stride = 10 * time.Millisecond

// loop is the only goroutine that touches the simulation.
func (s *Server) loop() {
	defer s.end()
	for {
		if s.err = s.live.Advance(min(s.reach(), s.clientFaults.nextEnd())); s.err == nil {
			s.expireClientFaults()
			s.err = s.attend()
		}
		if s.err != nil {
			return
		}
		arrivals, stopping := s.take()
		if stopping {
			return
		}
		for i := range arrivals {
			s.handle(&arrivals[i])
		}
		if s.err != nil {
			return
		}
		s.look()
		if len(arrivals) == 0 && !s.isFlying() && s.pace.rests(s.live.Now(), s.next(), s.live.AwaitedUntil()) {
			s.sleep()
		}
	}
}

// reach is how far the simulation goes now. Ahead of its pace it goes from one event to the next: as
// soon as all is answered it stops.
func (s *Server) reach() time.Duration {
	now := s.live.Now()
	if s.isFlying() {
		s.pace.leapTo(now + stride)
		return now + stride
	}
	// The real clock is always ahead of the last step. If the loop only followed it up to an event
	// that a client waits for, it would spin.
	if due := s.pace.due(); due > now && (s.inBubble || s.next() <= due) {
		return min(due, max(now+stride, s.next())) // where nothing happens a stride may be long
	}
	return min(s.pace.allowed(s.live.AwaitedUntil()), s.next())
}

// next is when something happens next. What is due already runs when the clock has moved.
func (s *Server) next() time.Duration {
	return max(min(s.live.Next(), s.clientFaults.nextEnd()), s.live.Now()+1)
}

// sleep waits until something is due, or comes from outside.
func (s *Server) sleep() {
	s.mayHaveArrivals = true
	var due <-chan time.Time
	if wait, ok := s.pace.until(s.next()); ok {
		t := time.NewTimer(wait)
		defer t.Stop()
		due = t.C
	}
	for !s.hasArrivals() { // wake may be left from an arrival that has been taken
		select {
		case <-s.wake:
		case <-due:
			return
		}
	}
}

// handle has an arrival take effect.
func (s *Server) handle(a *arrival) {
	s.mayHaveArrivals = true
	c := a.conn
	if c == nil {
		err := a.call(s.live)
		a.done <- errors.Join(err, s.attend()) // whoever has killed a broker finds its port closed
		return
	}
	if a.input.Kind == schedule.Connect {
		s.opened++
		c.id, s.conns[s.opened] = s.opened, c
	}
	a.input.Conn = c.id
	if a.input.Kind == schedule.Request {
		s.onRequest(a)
	}
	if s.conns[c.id] != nil { // else the broker was faster
		s.input(a.input)
	}
	if a.input.Kind == schedule.HangUp {
		delete(s.conns, c.id)
	}
	if a.input.Kind != schedule.Connect {
		c.taken <- struct{}{}
	}
}

// onRequest runs just before a request takes effect.
func (s *Server) onRequest(a *arrival) {
	c := a.conn
	if !c.hasClient {
		header, ok := errorreply.ReadHeader(a.input.Frame)
		c.client, c.hasClient = header.Client, ok
	}
	s.observe(a)
	if s.conns[c.id] != nil {
		s.intercept(c, &a.input)
	}
	s.pace.asked(s.live.Now())
}

// end closes what is left.
func (s *Server) end() {
	s.mu.Lock()
	s.stopping = true
	left := s.queue
	s.queue = nil
	s.mu.Unlock()
	for i := range left {
		if left[i].conn == nil {
			left[i].done <- ErrStopped
		}
	}
	for _, w := range s.waiters {
		w.done <- ErrStopped
	}
	s.recording = s.live.Recording()
	close(s.done)
	for _, e := range s.entrances {
		if e.listener != nil {
			e.listener.Close()
		}
		e.Close()
	}
	s.mu.Lock()
	for c := range s.sockets { // order: each is closed alone
		c.hangUp()
	}
	s.mu.Unlock()
	s.live.Close()
}

// Answered implements client.Listener.
func (s *Server) Answered(id int, frame []byte) {
	if c := s.conns[id]; c != nil {
		s.mayHaveArrivals = true
		if frame = c.rewritten(frame); frame != nil {
			c.answer(frame)
		}
	}
}

// Closed implements client.Listener.
func (s *Server) Closed(id int, _ error) {
	if c := s.conns[id]; c != nil {
		delete(s.conns, id)
		s.mayHaveArrivals = true
		_ = s.attend() // before the client dials again; the loop's next call reports an error
		c.finish()
	}
}
