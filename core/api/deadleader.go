package api

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/internal/probe"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A client that loses its connection to a leader requests metadata at once, before any controller
// can have acted. A response that names the dead leader sends the client into its backoff, which is
// 5 s in franz-go. So a broker that has lost its own connection to that leader delays the response
// until there is a new leader. This decides nothing, and the controller does not learn of it.

const (
	deadLeaderPatience = 1500 * time.Millisecond // longest delay, counted from the reset
	// deadLeaderProbe is the time from the reset to the probe. The listener of a dying process can
	// outlast its connections for a moment.
	deadLeaderProbe = 40 * time.Millisecond
)

// deadLeaders are the brokers that this broker followed and that seem to have crashed.
type deadLeaders struct {
	suspects []*deadLeader
	waiting  waitList // Metadata and FindCoordinator requests
}

type deadLeader struct {
	id    int32
	epoch int64
	addr  network.Addr
}

// watchLeaders subscribes to the resets of the replica fetchers' connections.
func (s *Server) watchLeaders() {
	if s.Replicas != nil && s.Config.FastFailover() {
		s.Peers.Lane("fetch").OnReset(s.onLeaderReset)
	}
}

func (s *Server) onLeaderReset(addr network.Addr) {
	s.Image().Brokers(func(b *metadata.Broker) bool {
		at, ok := b.Endpoint(s.Config.InterBrokerListener)
		if !ok || network.Addr(at.Addr()) != addr || !b.Active() || s.isSuspected(b.ID) {
			return true
		}
		d := &deadLeader{b.ID, b.Epoch, addr}
		s.deadLeaders.suspects = append(s.deadLeaders.suspects, d)
		s.Env.Loop.AfterFunc(deadLeaderPatience, func() { s.clearLeader(d) })
		s.probeLeader(d)
		return false
	})
}

// probeLeader ends the suspicion unless the broker refuses a connection.
func (s *Server) probeLeader(d *deadLeader) {
	s.Env.Loop.AfterFunc(deadLeaderProbe, func() {
		if s.closing || !slices.Contains(s.deadLeaders.suspects, d) {
			return
		}
		probe.Dial(s.Env.Net, d.addr, func(r probe.Result) {
			if r != probe.Refused {
				s.clearLeader(d)
			}
		})
	})
}

func (s *Server) clearLeader(d *deadLeader) {
	all := &s.deadLeaders.suspects
	*all = slices.DeleteFunc(*all, func(other *deadLeader) bool { return other == d })
	s.deadLeaders.waiting.wake()
}

func (s *Server) isSuspected(id int32) bool {
	return slices.ContainsFunc(s.deadLeaders.suspects, func(d *deadLeader) bool {
		b := s.Image().Broker(id)
		return d.id == id && b != nil && b.Epoch == d.epoch
	})
}

// awaitsLeader parks a Metadata request if its response would name a suspect that another replica
// can replace, and reports whether it did.
func (k *call) awaitsLeader(req *kmsg.MetadataRequest) bool {
	s := k.server
	if len(s.deadLeaders.suspects) == 0 || k.conn == nil || k.conn.closed || !k.namesSuspect(req) {
		return false
	}
	k.park(&s.deadLeaders.waiting, blocksResponses, k.metadata)
	return true
}

// awaitsCoordinator does the same for a FindCoordinator request whose response would name a suspect
// as a group's coordinator. Otherwise librdkafka hangs (stalledtxn.go) in a way that no disconnect ends:
//
//  1. The coordinator of both the transaction and the group crashes after AddOffsetsToTxn.
//  2. The producer looks up the group's coordinator, and gets the dead broker.
//  3. The fence follows within a second, in which librdkafka does not look again.
//  4. The new transaction coordinator has seen no AddOffsetsToTxn on the new connection.
func (k *call) awaitsCoordinator(kind int8, c *kmsg.FindCoordinatorResponseCoordinator) bool {
	s := k.server
	if kind != groupCoordinator || !s.isSuspected(c.NodeID) || k.conn == nil || k.conn.closed ||
		s.Config.StalledTxnDisconnect() == 0 {
		return false
	}
	if len(coordinator.PartitionOf(s.Image(), config.ConsumerOffsets, c.Key).ISR) < 2 {
		return false
	}
	k.park(&s.deadLeaders.waiting, blocksResponses, k.findCoordinator)
	return true
}

// namesSuspect reports whether the response would name a suspect as the leader of a replicated
// partition.
func (k *call) namesSuspect(req *kmsg.MetadataRequest) (found bool) {
	s := k.server
	look := func(t *metadata.Topic) bool {
		found = found || t != nil && slices.ContainsFunc(t.Partitions, func(p *metadata.Partition) bool {
			return p != nil && len(p.ISR) > 1 && s.isSuspected(p.Leader)
		}) && k.sees(t.Name)
		return !found
	}
	if req.Topics == nil || req.Version == 0 && len(req.Topics) == 0 {
		s.Image().Topics(look)
	}
	for i := 0; i < len(req.Topics) && !found; i++ {
		if ref := refOf(&req.Topics[i]); ref.null {
			look(s.Image().TopicByID(ref.id))
		} else {
			look(s.Image().Topic(ref.name))
		}
	}
	return found
}
