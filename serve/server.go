// Package serve has programs use a simulated cluster as they would a real one: stock Kafka clients
// connect, and the tests decide what breaks, and how time passes.
//
// The simulation is one loop. Goroutines of the connections only hand over what clients send, and
// take what they are answered. So the run is recorded, and a replay is the same run.
//
// Brokers have a separate listener for these clients, which is advertised at the real ports.
package serve

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Options are what a server needs.
type Options struct {
	Schedule *schedule.Schedule // the cluster; see Plain
	Doors    []Door             // one for each broker; Start takes them over
	Speed    Speed
	// MostRecorded is how many bytes of requests are kept for the recording. 0: 64 MiB.
	MostRecorded int
	Observer     Observer // may be nil
	// WaitTimeout is the timeout of a Condition that has none. 0: a minute.
	WaitTimeout time.Duration
	// InBubble has the server wait until all clients are blocked before it takes their requests,
	// which makes runs in a bubble of testing/synctest repeatable. The clients must block durably.
	InBubble bool
}

// Server is a simulated cluster that programs can use.
type Server struct {
	waitTimeout time.Duration
	inBubble    bool
	seed        uint64

	addresses    []string
	observer     Observer    // may be nil
	entrances    []*entrance // the loop's, as is the rest of this group
	live         *run.Live
	pace         pace
	conns        map[int]*conn
	waiters      []*waiter
	opened       int // connections so far
	clientFaults clientFaults
	// mayHaveArrivals: since the last take the loop has slept, or has woken a client.
	mayHaveArrivals bool

	mu       sync.Mutex
	queue    []arrival // what has come for the loop
	stopping bool
	sockets  map[*conn]struct{}
	wake     chan struct{} // has room for one
	done     chan struct{} // closed when the loop has ended
	// Read after done: why the loop ended if Stop was not called, and all that was recorded.
	err       error
	recording *schedule.Schedule
	all       sync.WaitGroup
}

// arrival is something for the loop: an input of a connection, or a call.
type arrival struct {
	conn  *conn // nil: a call
	input schedule.Input
	at    time.Time
	call  func(l *run.Live) error
	done  chan error // gets what came of it; has room for one
}

// ErrStopped is what a server says that was stopped.
var ErrStopped = errors.New("the cluster has been stopped")

// Start has the cluster form, and then takes connections.
func Start(o Options) (*Server, error) {
	s := &Server{
		conns: map[int]*conn{}, sockets: map[*conn]struct{}{},
		wake: make(chan struct{}, 1), done: make(chan struct{}), observer: o.Observer,
		waitTimeout: cmp.Or(o.WaitTimeout, time.Minute), inBubble: o.InBubble,
		seed: o.Schedule.Seed, clientFaults: clientFaults{byLabel: map[string]*clientFault{}},
	}
	for i, id := range schedule.BrokerIDs(&o.Schedule.Options.Cluster) {
		d := o.Doors[i]
		s.addresses = append(s.addresses, d.Addr())
		inside := cluster.LiveAddr(id)
		s.entrances = append(s.entrances, &entrance{Door: d, broker: int(id), inside: inside})
	}
	plan := o.Schedule.Clone()
	plan.Inputs = nil // they were another run's
	plan.Options.Live.Brokers = strings.Join(s.addresses, ",")
	plan.Options.Live.Clock = time.Now().UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano)
	live, err := run.NewLive(plan, run.LiveOptions{
		RunOptions: run.RunOptions{Unchecked: true}, Listener: s, MostRecorded: o.MostRecorded,
	})
	if err != nil {
		closeAll(o.Doors)
		return nil, err
	}
	s.live, s.pace = live, newPace(o.Speed, live.Now(), o.InBubble)
	if err := s.attend(); err != nil {
		s.end()
		return nil, err
	}
	go s.loop()
	return s, nil
}

// Brokers are the addresses of the brokers, by id.
func (s *Server) Brokers() []string { return slices.Clone(s.addresses) }

// Stop ends the cluster and all connections to it, and returns when nothing of it is left but the
// recording: a schedule that has the same run again, without the clients.
func (s *Server) Stop() (*schedule.Schedule, error) {
	s.mu.Lock()
	s.stopping = true
	s.mu.Unlock()
	s.nudge()
	<-s.done
	s.all.Wait()
	return s.recording, s.err
}

// Done is closed when the cluster has ended, by Stop or because the simulation cannot go on.
func (s *Server) Done() <-chan struct{} { return s.done }

// Err is why the cluster has ended; after Done.
func (s *Server) Err() error { return s.err }

// Do has the loop call f, when all has happened that was due. f may look at everything.
func (s *Server) Do(f func(l *run.Live) error) error {
	a := arrival{call: f, done: make(chan error, 1)}
	if !s.put(a) {
		return ErrStopped
	}
	select {
	case err := <-a.done:
		return err
	case <-s.done:
		return errors.Join(ErrStopped, s.err)
	}
}

// put hands something to the loop; false if it takes nothing any more.
func (s *Server) put(a arrival) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return false
	}
	a.at = time.Now()
	s.queue = append(s.queue, a)
	s.nudge()
	return true
}

func (s *Server) nudge() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}
