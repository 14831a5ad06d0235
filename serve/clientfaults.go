package serve

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// clientFault is a fault of ClientKinds. It acts only through inputs of the simulation, so a
// recording replays without it. It belongs to the loop.
type clientFault struct {
	Fault
	api    kmsg.Key
	code   int16
	isFair bool // it spares the requests that Apache Kafka would not fail with its code

	ends    time.Duration // of the simulation
	conns   []*conn       // that it holds or delays; their clients may have hung up
	lastDue time.Duration // when its last delayed request is sent
	hidden  *int32        // the broker of hide-broker, from its first hit on
}

// clientFaults are the faults of ClientKinds of one server.
type clientFaults struct {
	active  []*clientFault          // in the order in which they began
	byLabel map[string]*clientFault // also those that have ended, for their hits
}

// isFor reports whether the fault is about a client id. A final * matches any rest.
func (f *clientFault) isFor(client string) bool {
	if prefix, ok := strings.CutSuffix(f.Client, "*"); ok {
		return strings.HasPrefix(client, prefix)
	}
	return f.Client == "" || f.Client == client
}

// beginClientFault injects a fault, and returns it with its label and defaults.
func (s *Server) beginClientFault(order Fault, isFair bool) (Fault, error) {
	f, err := newClientFault(order)
	if err != nil {
		return order, err
	}
	all := &s.clientFaults
	if all.byLabel[f.Label] != nil {
		return order, fmt.Errorf("a fault with the label %s exists already", f.Label)
	}
	for n := 0; order.Label == "" && (f.Label == "" || all.byLabel[f.Label] != nil); n++ {
		f.Label = fmt.Sprintf("%s/%d", f.Kind, n)
	}
	f.isFair, f.ends = isFair, s.live.Now()+cmp.Or(time.Duration(f.For), untilHealed)
	all.active, all.byLabel[f.Label] = append(all.active, f), f
	s.input(schedule.Input{Kind: schedule.ClientFault, Label: f.Label, Text: f.Describe()})
	for _, id := range slices.Sorted(maps.Keys(s.conns)) {
		if c := s.conns[id]; c != nil && c.hasClient {
			s.applyInstanceFaults(c)
		}
	}
	return f.Fault, nil
}

// endClientFaults ends the active faults for which isOver holds, and returns them.
func (s *Server) endClientFaults(isOver func(*clientFault) bool) (ended []Fault) {
	for i := 0; i < len(s.clientFaults.active); {
		f := s.clientFaults.active[i]
		if !isOver(f) {
			i++
			continue
		}
		s.clientFaults.active = slices.Delete(s.clientFaults.active, i, i+1)
		s.input(schedule.Input{
			Kind: schedule.ClientFault, Label: f.Label, Text: f.Describe(), Ends: true,
		})
		for _, c := range f.conns {
			if f.isOfInstance() {
				s.applyInstanceFaults(c)
			} else if c.heldBy == nil && s.live.Now() < f.lastDue {
				s.input(schedule.Input{Kind: schedule.Release, Conn: c.id, Label: f.Label})
			}
		}
		f.conns, ended = nil, append(ended, f.Fault)
	}
	return ended
}

func (s *Server) expireClientFaults() {
	s.endClientFaults(func(f *clientFault) bool { return f.ends <= s.live.Now() })
}

// nextEnd is when the next fault ends.
func (all *clientFaults) nextEnd() time.Duration {
	next := time.Duration(1<<63 - 1)
	for _, f := range all.active {
		next = min(next, f.ends)
	}
	return next
}

// applyInstanceFaults closes, holds or releases a connection, as its client's faults demand.
func (s *Server) applyInstanceFaults(c *conn) {
	var holder *clientFault
	for _, f := range s.clientFaults.active {
		switch {
		case !f.isOfInstance() || !f.isFor(c.client):
		case f.Kind == CutClient && s.conns[c.id] != nil:
			s.disconnect(c, f)
		case f.Kind == ZombieClient || f.Kind == StallClient && holder == nil:
			holder = f
		}
	}
	if holder == c.heldBy {
		return
	}
	if holder == nil {
		s.input(schedule.Input{Kind: schedule.Release, Conn: c.id, Label: c.heldBy.Label})
	} else {
		s.input(schedule.Input{
			Kind: schedule.Hold, Conn: c.id, Label: holder.Label, Late: holder.Kind == ZombieClient,
		})
		holder.conns = append(holder.conns, c)
	}
	c.heldBy = holder
}

// disconnect closes a connection at both ends.
func (s *Server) disconnect(c *conn, by *clientFault) {
	s.input(schedule.Input{Kind: schedule.HangUp, Conn: c.id, Label: by.Label})
	s.Closed(c.id, nil)
}

// input has an input take effect. A run that cannot go on reports that at the next Advance.
func (s *Server) input(in schedule.Input) { _ = s.live.Take(in) }

// Hits returns how many requests a fault of ClientKinds has hit, also after it has ended.
func (s *Server) Hits(label string) (hits int, err error) {
	f, err := s.clientFault(label)
	if err != nil {
		return 0, err
	}
	err = s.Do(func(*run.Live) error {
		hits = f.Hits
		return nil
	})
	return hits, err
}

func (s *Server) clientFault(label string) (f *clientFault, err error) {
	err = s.Do(func(*run.Live) error {
		if f = s.clientFaults.byLabel[label]; f == nil {
			return fmt.Errorf("no fault of a client or of requests has the label %q", label)
		}
		return nil
	})
	return f, err
}

// hitsMissing is the condition "hits".
func (s *Server) hitsMissing(c *Condition) (func(*run.Live) lack, error) {
	f, err := s.clientFault(c.Fault)
	if err != nil {
		return nil, err
	}
	want := max(c.Count, 1)
	if f.Count > 0 && want > f.Count {
		return nil, fmt.Errorf("%s cannot have %d hits: its count is %d", c.Fault, want, f.Count)
	}
	return func(*run.Live) lack {
		if f.Hits >= want {
			return lack{}
		}
		return lack{fmt.Sprintf("%s has %d of %d hits", c.Fault, f.Hits, want), true}
	}, nil
}
