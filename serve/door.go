package serve

import (
	"fmt"
	"net"

	"github.com/lockstep/lockstep/network"
)

// Door is an address at which clients reach a broker. It is open while the broker listens: one that
// is dead refuses connections, and is at the same address when it is back.
type Door interface {
	// Addr is "host:port".
	Addr() string
	// Open lets clients in until the listener is closed. It may be called again after that.
	Open() (net.Listener, error)
	// Close gives the address up.
	Close()
}

// Doors are free ports on loopback, or the ports from first on if that is not 0.
func Doors(n, first int) (doors []Door, err error) {
	for i := range n {
		port := 0
		if first != 0 {
			port = first + i
		}
		d, err := newPort(port)
		if err != nil {
			closeAll(doors)
			return nil, fmt.Errorf("port %d for broker %d: %w", port, i+1, err)
		}
		doors = append(doors, d)
	}
	return doors, nil
}

func closeAll(doors []Door) {
	for _, d := range doors {
		d.Close()
	}
}

// entrance is a broker's door with its listener, which is nil while it is closed.
type entrance struct {
	Door
	broker   int
	inside   network.Addr // in the simulation
	listener net.Listener
}

// attend opens and closes the doors as the brokers listen or do not.
func (s *Server) attend() error {
	for _, e := range s.entrances {
		listens := s.live.Cluster().Net.IsListening(e.inside)
		switch {
		case listens && e.listener == nil:
			l, err := e.Open()
			if err != nil {
				return fmt.Errorf("broker %d has restarted, but cannot listen on its port "+
					"again: %w", e.broker, err)
			}
			e.listener = l
			s.all.Go(func() { s.accept(l, e.broker) })
		case !listens && e.listener != nil:
			e.listener.Close()
			e.listener = nil
		}
	}
	return nil
}
