package txncoordinator

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Nodes tells Disconnects what a node knows.
type Nodes interface {
	// StallLimit returns transaction.stalled.disconnect.ms.
	StallLimit(node int32) time.Duration
	// BrokerEpochs returns the epochs of the unfenced brokers in the node's image.
	BrokerEpochs(node int32) []int64
}

// Disconnects is I48: a coordinator disconnects a producer only if a connection of that producer
// has sent AddOffsetsToTxn and, for the configured time, no EndTxn. It does so once for each change
// of the brokers. The evidence is what the clients have sent. The checks of nil do nothing.
type Disconnects struct {
	ledger *judge.Ledger
	nodes  Nodes

	isSimulated map[string]bool // transactional ids whose requests the checker sees
	added       map[owner][]addedOffsets
	rounds      map[int32]*round
}

// addedOffsets is an AddOffsetsToTxn that may be the last one of its connection.
type addedOffsets struct {
	sent scheduler.Instant
	conn any // nil without a response: the broker may keep a connection that the client has lost
}

// round has the producers that a node has disconnected while it knew the same brokers.
type round struct{ brokerEpochs, producers []int64 }

// NewDisconnects starts the checker.
func NewDisconnects(l *judge.Ledger, nodes Nodes) *Disconnects {
	return &Disconnects{l, nodes, map[string]bool{}, map[owner][]addedOffsets{}, map[int32]*round{}}
}

// Sent takes a request of the producer of a transactional id.
func (d *Disconnects) Sent(broker int32, id string, req kmsg.Request, now scheduler.Instant) {
	if d == nil {
		return
	}
	d.isSimulated[id] = true
	if o := (owner{broker, id}); req.Key() == kmsg.AddOffsetsToTxn.Int16() {
		d.added[o] = append(d.added[o], addedOffsets{sent: now})
	}
}

// Responded takes the response to such a request, and the connection on which it came.
func (d *Disconnects) Responded(
	broker int32, id string, req kmsg.Request, sent scheduler.Instant, conn any, err error,
) {
	adds, ends := req.Key() == kmsg.AddOffsetsToTxn.Int16(), req.Key() == kmsg.EndTxn.Int16()
	if d == nil || !adds && !ends {
		return
	}
	o := owner{broker, id}
	open := d.added[o]
	if i := slices.Index(open, addedOffsets{sent: sent}); adds && i >= 0 {
		open = slices.Delete(open, i, i+1)
	}
	if err == nil {
		open = slices.DeleteFunc(open, func(x addedOffsets) bool { return x.conn == conn })
		if adds {
			open = append(open, addedOffsets{sent, conn})
		}
	}
	d.added[o] = open
}

// Observe takes an event of a node.
func (d *Disconnects) Observe(node int32, e *event.Event, now scheduler.Instant) {
	switch e.Kind {
	case event.NodeStarting:
		delete(d.rounds, node)
		for o, open := range d.added { // order: each entry on its own
			if o.node == node {
				d.added[o] = slices.DeleteFunc(open, func(x addedOffsets) bool { return x.conn != nil })
			}
		}
	case event.MetadataApplied:
		if r := d.rounds[node]; r != nil && !slices.Equal(r.brokerEpochs, d.nodes.BrokerEpochs(node)) {
			delete(d.rounds, node)
		}
	case event.ProducerDisconnected:
		d.check(node, e, now)
	}
}

func (d *Disconnects) check(node int32, e *event.Event, now scheduler.Instant) {
	r, limit := d.rounds[node], d.nodes.StallLimit(node)
	if r == nil {
		r = &round{brokerEpochs: d.nodes.BrokerEpochs(node)}
		d.rounds[node] = r
	}
	isStalled := func(x addedOffsets) bool { return now.Sub(x.sent) >= limit }
	check, why := d.ledger.Compare(judge.I48), ""
	switch id := e.TransactionalID; {
	case limit == 0:
		why = "transaction.stalled.disconnect.ms is 0"
	case slices.Contains(r.producers, e.ProducerID):
		why = "it has done so before, and no broker has left or joined since"
	case d.isSimulated[id] && !slices.ContainsFunc(d.added[owner{node, id}], isStalled):
		why = fmt.Sprintf("no AddOffsetsToTxn has been without its EndTxn for %s", limit)
	}
	o := owner{node, e.TransactionalID}
	if i := slices.IndexFunc(d.added[o], isStalled); i >= 0 { // it is the cause of no other
		d.added[o] = slices.Delete(d.added[o], i, i+1)
	}
	if r.producers = append(r.producers, e.ProducerID); why != "" {
		check.Fail("P9", fmt.Sprintf("broker %d closed the connection at %s", node, judge.Seconds(now)),
			"broker %d disconnected producer %d of transactional id %s as stalled, but %s",
			node, e.ProducerID, e.TransactionalID, why)
	}
}
