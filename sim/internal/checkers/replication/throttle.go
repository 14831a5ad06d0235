package replication

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I17: throttled replication (KIP-73) holds back replicas that are not in sync, and no others.
// Clients wait for those in the ISR, and one that is held back for long falls out of it.

func (c *Checker) onReplicaThrottled(r *logmodel.Replica, e *event.Event) {
	if check := c.ledger.Compare(judge.I17); c.knowsInSync(r, e) {
		check.Fail("P9", c.Did(r.Node.ID, fmt.Sprintf("throttled broker %d", e.Peer)),
			"broker %d throttled the replication to broker %d of %s, though it is in the ISR",
			r.Node.ID, e.Peer, r.Partition.ID)
	}
}

// knowsInSync reports whether the broker that holds back a replica knows it to be in the ISR: the
// leader by what the controller has told it last, the follower by its metadata.
func (c *Checker) knowsInSync(r *logmodel.Replica, e *event.Event) bool {
	if r.Role == logmodel.Leading {
		return r.ISRKnown && slices.Contains(r.ISR, e.Peer)
	}
	img := c.Inspector.Image(r.Node.ID)
	if img == nil {
		return false
	}
	reg := r.Partition.In(img)
	return reg != nil && slices.Contains(reg.ISR, e.Peer)
}
