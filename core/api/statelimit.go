package api

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// The owners of state ask the node's ledger before they add any. This file tells the ledger whose
// request that is, and has the part of the producers' admission that depends on a connection.

// Identity implements statelimit.Client.
func (k *call) Identity() (origin, clientID string) {
	switch {
	case k.client.isNode, k.isOfAnotherNode():
		return "", ""
	case k.client.principal == auth.Anonymous:
		return k.client.host, string(k.req.ClientID)
	}
	return k.client.principal.String(), string(k.req.ClientID)
}

// isOfAnotherNode does not trust the client id alone: a client may be named after its host.
func (k *call) isOfAnotherNode() bool {
	if k.conn == nil || !isNodeID(k.req.ClientID) || !k.server.servesNodes(k.conn.arrivedOn) {
		return false
	}
	isNodesAPI := k.api().needs[auth.ClusterResource] == auth.ClusterAction
	if k.req.Key == int16(kmsg.AddPartitionsToTxn) {
		isNodesAPI = k.req.Version >= 4
	}
	return (k.controllerSide || isNodesAPI) && k.isBroker()
}

// asItsClient runs a part of a handler that may add state, also in a later turn.
func (k *call) asItsClient(work func()) {
	ledger := k.server.Env.State
	was := ledger.Serve(k)
	work()
	ledger.Serve(was)
}

var errSkipsRejected = fmt.Errorf("the batch may follow one that was rejected: %w",
	kerr.ThrottlingQuotaExceeded)

// admitProducer returns why the producer of a batch gets no entry in a partition, or nil.
//
// A log accepts any first sequence of an unknown producer. After a rejection, such a batch closes
// the connection, and the client sends all its open batches again in their order.
//
// Counter-example without that:
//
//  1. A new producer pipelines the sequences 0 and 1. The broker rejects 0.
//  2. Another producer expires, and the broker appends 1.
//  3. The retry of 0 is out of order. The client loses it, or sends it after 1.
func (p *produceCall) admitProducer(id event.Partition, b record.Batch) error {
	isNew, err := p.server.Replicas.AdmitProducer(id, b.ProducerID())
	switch {
	case !isNew || p.conn == nil:
	case err != nil:
		p.conn.hasRejectedProducer = true
	case p.conn.hasRejectedProducer && b.BaseSequence() != 0:
		p.mustHangUp = true
		return errSkipsRejected
	}
	return err
}
