package api

import (
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A large request takes many turns of the loop. This work still takes one turn, however long:
//
//   - writing or applying one metadata batch, such as that of 10,000 new or deleted topics;
//   - one element with a huge array, such as one resource's configs or a member's subscription;
//   - Produce, Fetch, FindCoordinator, LeaveGroup, WriteTxnMarkers, AlterPartition,
//     AlterPartitionReassignments, DeleteAcls, DescribeLogDirs, DescribeTopicPartitions,
//     DeleteShareGroupOffsets, ElectLeaders and AlterClientQuotas;
//   - the second check of the accepted elements, if the controller has written meanwhile;
//   - building a response that lists all topics or groups.

// bytesPerStep converts Request.Cost, which has at least so much for each element, into steps.
const bytesPerStep = 256

// beginLarge gives a large request its pace, and reports whether it did. Later requests of the
// connection wait for its response, so none overtakes it between two of its turns.
func (k *call) beginLarge() bool {
	c := k.conn
	// A node's heartbeats share its connection to the controller, and must not wait.
	if !k.api().yields || c != nil && k.controllerSide && isNodeID(k.req.ClientID) {
		return false
	}
	k.pace = yield.For(k.server.Env, max(k.req.Cost, k.req.Size)/bytesPerStep)
	if k.pace != nil && c != nil {
		c.large = k
	}
	return k.pace != nil
}

// endLarge lets the connection continue after the response to its large request.
func (c *conn) endLarge() {
	c.large = nil
	c.dispatchQueued()
}

// replyLarge encodes a response off the loop.
func (k *call) replyLarge(resp kmsg.Response) {
	var encoded []byte
	k.pace.Aside(func() { encoded = wire.AppendResponse(nil, k.req, resp) }, func() {
		k.one[0].Bytes = encoded
		k.replyEncoded()
	})
}
