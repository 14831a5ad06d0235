package serve

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim/run"
)

// ErrTimeout is the error of a caller that waited in vain.
var ErrTimeout = errors.New("time is over")

// lack is what keeps a condition from holding; nothing if it is zero.
type lack struct {
	what string
	// patient: only the clients of the test can help, and they cannot hurry. Otherwise time may
	// pass as fast as it can be simulated.
	patient bool
}

// waiter is a caller that waits for a condition on the cluster.
type waiter struct {
	missing func(l *run.Live) lack
	until   time.Duration // of the simulation
	last    lack          // as it was seen last
	done    chan error    // has room for one
}

// look answers the waiters whose condition holds, or whose time is over.
func (s *Server) look() {
	left := s.waiters[:0]
	for _, w := range s.waiters {
		switch w.last = w.missing(s.live); {
		case w.last.what == "":
			w.done <- nil
		case s.live.Now() >= w.until:
			w.done <- fmt.Errorf("%w: %s", ErrTimeout, w.last.what)
		default:
			left = append(left, w)
		}
	}
	clear(s.waiters[len(left):])
	s.waiters = left
}

// isFlying reports whether time passes faster because of a waiter.
func (s *Server) isFlying() bool {
	for _, w := range s.waiters {
		if !w.last.patient {
			return true
		}
	}
	return false
}

// wait waits at most d of the simulation's time, from now on. Manual time stands still while clients
// do nothing: who waits for them then gives up after as much time of the wall clock.
func (s *Server) wait(ctx context.Context, w *waiter, d time.Duration) error {
	w.done, w.last.patient = make(chan error, 1), true
	err := s.Do(func(l *run.Live) error {
		w.until = l.Now() + d
		s.waiters = append(s.waiters, w)
		return nil
	})
	if err != nil {
		return err
	}
	giveUp := func(does bool) error {
		return s.Do(func(l *run.Live) error {
			if does || s.pace.speed == Manual && w.last.patient {
				w.until = l.Now()
			}
			return nil
		})
	}
	tick := time.NewTicker(max(d, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case err := <-w.done:
			return err
		case <-ctx.Done():
			_ = giveUp(true) // or it has ended
			return ctx.Err()
		case <-tick.C:
			_ = giveUp(false) // likewise
		}
	}
}

// mostAdvance is how much time may pass at once: a day takes some seconds.
const mostAdvance = 24 * time.Hour

// Advance has time pass as fast as it can be simulated. Timeouts strike, also those of clients that
// could not send anything meanwhile.
func (s *Server) Advance(ctx context.Context, d time.Duration) error {
	if d < 0 || d > mostAdvance {
		return fmt.Errorf("time advances by 0s to %s at once, not by %s; use a jump to move "+
			"the clocks further or back",
			mostAdvance, d)
	}
	err := s.wait(ctx, &waiter{missing: func(*run.Live) lack { return lack{what: "advancing"} }}, d)
	if errors.Is(err, ErrTimeout) {
		return nil // that is what was wanted
	}
	return err
}
