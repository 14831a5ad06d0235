package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
)

// Transaction markers, verifications and share states go to the leaders of partitions. A request to
// a silent broker would wait for askBrokerTimeout, long after its partitions have new leaders.

func (s *Server) brokerLane(name string) *wire.Peers {
	lane := s.Peers.Lane(name)
	if !slices.Contains(s.brokerLanes, lane) {
		s.brokerLanes = append(s.brokerLanes, lane)
	}
	return lane
}

// GiveUpOnDeposed shortens the timeouts of the requests that wait for a broker which the controller
// has taken out of service. Their senders then turn to the new leaders.
func (s *Server) GiveUpOnDeposed(d *metadata.Delta) {
	if len(s.brokerLanes) == 0 || len(d.Partitions) == 0 || s.Config.Silence() == 0 {
		return
	}
	s.Image().Brokers(func(b *metadata.Broker) bool {
		at, ok := b.Endpoint(s.Config.InterBrokerListener)
		addr := network.Addr(at.Addr())
		isAwaited := func(lane *wire.Peers) bool { return lane.IsWaiting(addr) }
		if ok && slices.ContainsFunc(s.brokerLanes, isAwaited) && s.isDeposed(b, d) {
			for _, lane := range s.brokerLanes {
				lane.Shorten(addr, s.Config.Silence()/2)
			}
		}
		return true
	})
}

// isDeposed reports whether a broker is outside the ISR of a partition that has just changed, and
// leads no partition that another replica could take over. It need not be fenced: the last in-sync
// replica of a partition keeps its session.
func (s *Server) isDeposed(b *metadata.Broker, d *metadata.Delta) bool {
	img, isOut := s.Image(), false
	for i := 0; i < len(d.Partitions) && !isOut; i++ {
		p := img.Partition(d.Partitions[i])
		isOut = p != nil && p.HasReplica(b.ID) && !slices.Contains(p.ISR, b.ID)
	}
	if !isOut {
		return false
	}
	leads := false
	img.Partitions(func(p *metadata.Partition) bool {
		leads = p.Leader == b.ID && len(p.ISR) > 1
		return !leads
	})
	return !leads
}
