package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// Ailment says what keeps the cluster from being well: every node ready, a controller active, no broker fenced, every
// partition led, every ISR full, every high watermark at the log's end and every producer known again; empty if nothing does.
func (c *Cluster) Ailment() string {
	for _, n := range c.Present() {
		switch {
		case !n.Up():
			return n.Name + " is down"
		case n.Failed != nil:
			return fmt.Sprintf("%s did not start: %v", n.Name, n.Failed)
		case !n.Broker.Ready():
			return n.Name + " is not ready"
		}
	}
	if c.Controller() == nil {
		return "no controller is active"
	}
	if id := c.fenced(); id >= 0 {
		return fmt.Sprintf("broker %d is fenced", id)
	}
	if ailment := c.partitionAilment(); ailment != "" {
		return ailment
	}
	return c.defaultsAilment()
}

// fenced is a broker that the newest metadata has fenced; -1 if there is none.
func (c *Cluster) fenced() (id int32) {
	id = -1
	c.NewestImage().Brokers(func(b *metadata.Broker) bool {
		if b.Fenced && !c.isRetired(b.ID) {
			id = b.ID
		}
		return id < 0
	})
	return id
}

func (c *Cluster) partitionAilment() (ailment string) {
	img := c.NewestImage()
	for _, t := range c.schedule.Options.TopicPointers() {
		for i := range t.Partitions {
			p := event.Partition{Topic: t.Name, Index: int32(i)}
			if ailment := c.ailmentOf(p, img.Partition(p)); ailment != "" {
				return ailment
			}
		}
	}
	img.Partitions(func(p *metadata.Partition) bool { // operators may have made more
		ailment = c.ailmentOf(p.Key(), p)
		return ailment == ""
	})
	return ailment
}

func (c *Cluster) ailmentOf(p event.Partition, reg *metadata.Partition) string {
	switch {
	case reg == nil:
		return fmt.Sprintf("%s does not exist", p)
	case reg.Leader < 0:
		return fmt.Sprintf("%s has no leader; replicas %v, ISR %v, ELR %v", p, reg.Replicas, reg.ISR, reg.ELR)
	case len(reg.Adding)+len(reg.Removing) > 0:
		return fmt.Sprintf("the reassignment of %s has not finished: replicas %v, adding %v, "+
			"removing %v", p, reg.Replicas, reg.Adding, reg.Removing)
	case len(reg.ISR) != len(c.surviving(reg.Replicas)) || slices.ContainsFunc(reg.ISR, c.isRetired):
		return fmt.Sprintf("the ISR of %s is %v of %v; the leader is %d", p, reg.ISR, reg.Replicas, reg.Leader)
	}
	leader := c.ByID(reg.Leader).Broker.Replicas().Partition(p)
	switch {
	case leader == nil || !leader.IsLeader() || leader.LeaderEpoch() != reg.LeaderEpoch:
		return fmt.Sprintf("%d has not learned yet that it leads %s", reg.Leader, p)
	case leader.HighWatermark() != leader.Log().LogEndOffset():
		return fmt.Sprintf("the high watermark of %s is %d, its log ends at %d", p, leader.HighWatermark(), leader.Log().LogEndOffset())
	}
	for _, id := range c.surviving(reg.Replicas) {
		switch r := c.ByID(id).Broker.Replicas().Partition(p); {
		case r == nil || r.Log() == nil:
		case r.Log().IsRebuilding():
			return fmt.Sprintf("%d is still loading the producer state of %s", id, p)
		case r.Log().IsMoving():
			return fmt.Sprintf("%d is moving %s to another log directory", id, p)
		}
	}
	return ""
}

// OpenTransaction names a partition whose end is not stable; empty if all are.
func (c *Cluster) OpenTransaction() (open string) {
	c.NewestImage().Partitions(func(p *metadata.Partition) bool {
		leader := c.Leader(p.Key())
		if leader == nil || !leader.Up() {
			return true
		}
		if part := leader.Broker.Replicas().Partition(p.Key()); part != nil && part.Log() != nil && part.Log().LastStableOffset() != part.HighWatermark() {
			open = fmt.Sprintf("the last stable offset of %s is %d, and its high watermark is %d", p.Key(), part.Log().LastStableOffset(), part.HighWatermark())
		}
		return open == ""
	})
	return open
}

// CaughtUp reports whether a node is a member of every ISR that it belongs to.
func (c *Cluster) CaughtUp(n *Node) bool {
	img := c.NewestImage()
	if !n.Up() || !n.Broker.Ready() || img == nil {
		return false
	}
	all := true
	img.Partitions(func(p *metadata.Partition) bool {
		all = !p.HasReplica(n.ID) || slices.Contains(p.ISR, n.ID)
		return all
	})
	return all
}
