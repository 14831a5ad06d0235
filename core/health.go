package core

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
)

// Unready is why clients should not be sent to this node; empty if they should.
func (b *Broker) Unready() (reasons []string) {
	switch {
	case b.stopping || b.lifecycle != nil && b.lifecycle.released != nil:
		return []string{"the node is shutting down"}
	case b.quorum == nil || b.server == nil:
		return []string{"the node is opening its logs"}
	case !b.cfg.Broker:
	case b.lifecycle == nil || b.lifecycle.epoch < 0:
		reasons = append(reasons, "the broker is not registered with a controller")
	case !b.lifecycle.unfenced || b.lifecycle.isFencedAgain():
		reasons = append(reasons, "the controller has fenced the broker, or not unfenced it yet")
	}
	if !b.env.MayExpire() {
		reasons = append(reasons, "no other node has confirmed this node's wall clock yet")
	}
	if state, operation := b.worstDisk(); state == handover.Hanging {
		reasons = append(reasons, "a disk hangs: "+operation+" does not end")
	}
	if b.links.isCutOff {
		reasons = append(reasons, "the broker is cut off: a link to or from it makes no progress")
	}
	if leader, _ := b.quorum.LeaderAndEpoch(); leader < 0 {
		reasons = append(reasons, "this node knows no leader of the metadata quorum")
	} else if !b.quorum.IsCaughtUp() {
		reasons = append(reasons, "the node has not caught up with the metadata log")
	}
	if waiting := b.quorum.Waiting(); len(reasons) > 0 && waiting != "" {
		reasons = append(reasons, waiting)
	}
	if b.replicas != nil {
		reasons = slices.Concat(reasons, b.groups.Runtime().Stalled(), b.transactions.Stalled(),
			b.shareState.Stalled())
	}
	return reasons
}

// WouldMiss are partitions that would have fewer replicas in sync than min.insync.replicas if this node stopped now, so that no
// producer with acks=all could write to them; or that have too few already. Those whose replicas are too few for that at any
// time do not count: a restart takes them away whenever it comes.
func (b *Broker) WouldMiss() (reasons []string) {
	if b.replicas == nil || b.Image() == nil {
		return nil
	}
	b.Image().Partitions(func(p *metadata.Partition) bool {
		minISR := b.replicas.MinISROf(p.Topic)
		if !p.HasReplica(b.cfg.NodeID) || len(p.Replicas) <= minISR {
			return true
		}
		left := len(p.ISR)
		if slices.Contains(p.ISR, b.cfg.NodeID) {
			left--
		}
		if left < minISR {
			reasons = append(reasons, fmt.Sprintf("%s would have %d replicas in sync, and min.insync.replicas is %d", p.Key(), left, minISR))
		}
		return len(reasons) < mostReasons
	})
	return reasons
}

// WouldLoseQuorum is why the metadata quorum would have no majority if this node stopped now; empty
// if it would keep one. done may run at once.
func (b *Broker) WouldLoseQuorum(done func(reason string)) {
	if b.quorum == nil {
		done("")
		return
	}
	b.quorum.WouldLoseQuorum(done)
}

// mostReasons bounds how many partitions WouldMiss names.
const mostReasons = 20
