package api

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A producer sends AddOffsetsToTxn here, and then TxnOffsetCommit to its group's coordinator.
// librdkafka caches that coordinator, and keeps it when it leaves the metadata. It then waits,
// without a timeout, until any of its connections opens or closes (librdkafka issues 5456 and
// 5511). An early fence makes this likely: the broker leaves before the client has tried it.
//
// So after a change of the brokers the transaction coordinator closes the connection of a producer
// that has added offsets and does not end its transaction. The transaction stays open, and all
// clients reconnect, as they do after connections.max.idle.ms.
//
// Metadata could list a fenced broker for longer instead. But then admin clients would send it
// requests, and all clients would keep waiting for a machine that is silent.
//
// A hang remains possible if one failed broker was both coordinators, if the disconnect comes
// within a second of the producer's last lookup, or if the transaction coordinator runs Apache
// Kafka.

// stallWindow is how long after a change of the brokers a client may have the old coordinator.
// librdkafka drops a coordinator that it has not used for this long.
const stallWindow = 15 * time.Minute

// stalledTxns finds the producers that may wait for a broker that has left the metadata.
type stalledTxns struct {
	brokers      int64             // a sum over the epochs of the unfenced brokers
	changed      scheduler.Instant // when that sum changed
	disconnected map[int64]bool    // producer ids since then: a slow producer pays only once
	isScheduled  bool
	count        int64
}

// addedOffsets is a connection's last AddOffsetsToTxn, until its EndTxn.
type addedOffsets struct {
	isOpen   bool
	id       string
	producer int64
	epoch    int16
	at       scheduler.Instant
}

// StalledTxnDisconnects counts the connections that the server has closed for this reason.
func (s *Server) StalledTxnDisconnects() int64 { return s.stalledTxns.count }

// noteBrokers runs after each change of the image. A broker that joins counts too, because this
// node may have been down when it left.
func (s *Server) noteBrokers() {
	var sum int64
	s.Image().Brokers(func(b *metadata.Broker) bool {
		if !b.Fenced {
			sum += b.Epoch + 1
		}
		return true
	})
	x := &s.stalledTxns
	if sum == x.brokers {
		return
	}
	x.brokers, x.changed, x.disconnected = sum, s.Env.Loop.Now(), nil
	for _, c := range s.conns {
		if c.offsets.isOpen {
			s.scheduleStallCheck()
			return
		}
	}
}

// onOffsetsAdded runs when an AddOffsetsToTxn of this connection has succeeded.
func (c *conn) onOffsetsAdded(req *kmsg.AddOffsetsToTxnRequest) {
	c.offsets = addedOffsets{
		isOpen: true, id: req.TransactionalID, producer: req.ProducerID, epoch: req.ProducerEpoch,
		at: c.server.Env.Loop.Now(),
	}
	c.server.scheduleStallCheck()
}

func (s *Server) scheduleStallCheck() {
	x := &s.stalledTxns
	if x.isScheduled || s.closing || s.Env.Loop.Now().Sub(x.changed) > stallWindow {
		return
	}
	if limit := s.Config.StalledTxnDisconnect(); limit > 0 {
		x.isScheduled = true
		s.Env.Loop.AfterFunc(limit, s.disconnectStalled)
	}
}

// disconnectStalled also waits for the limit after the change: librdkafka looks up a coordinator
// at most once a second, so it may ignore an earlier disconnect.
func (s *Server) disconnectStalled() {
	x := &s.stalledTxns
	x.isScheduled = false
	now, limit := s.Env.Loop.Now(), s.Config.StalledTxnDisconnect()
	for _, c := range s.conns {
		if c.closed || !c.offsets.isOpen || x.disconnected[c.offsets.producer] {
			continue
		}
		if now.Sub(max(c.offsets.at, x.changed)) < limit || len(c.waiting) > 0 || c.paused {
			s.scheduleStallCheck()
			continue
		}
		if x.disconnected == nil {
			x.disconnected = map[int64]bool{}
		}
		x.disconnected[c.offsets.producer] = true
		x.count++
		s.Env.Event.Emit(&event.Event{
			Kind: event.ProducerDisconnected, Peer: -1, Offset: -1, TransactionalID: c.offsets.id,
			ProducerID: c.offsets.producer, Epoch: int32(c.offsets.epoch),
			Len: now.Sub(c.offsets.at).Milliseconds(), Note: hostOf(c.net.Remote()),
		})
		c.close()
	}
}
