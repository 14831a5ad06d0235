package health

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// P9, liveness of the cluster: some time after the heal every node is up, every partition has a
// leader and a full ISR, and no broker is fenced. History.Liveness judges what clients see of it.

// Liveness reports what is not healthy yet. It is called when the cluster had its time after the
// heal.
func (c *Checker) Liveness(now scheduler.Instant) {
	c.Now = now
	check, img := c.ledger.Compare(judge.LV), c.NewestImage()
	if img == nil {
		check.Fail("P9", fmt.Sprintf("nothing was committed until %s", judge.Seconds(now)),
			"no node has any metadata")
	} else {
		c.checkBrokers(check, img)
		c.checkPartitions(check, img)
		c.checkImages(img)
	}
}

func (c *Checker) checkBrokers(check judge.Comparison, img *metadata.Image) {
	img.Brokers(func(b *metadata.Broker) bool {
		if b.Fenced && slices.Contains(c.Inspector.Nodes(), b.ID) {
			check.Fail("P9", c.fencing(b.ID), "broker %d is still fenced", b.ID)
		}
		return true
	})
}

func (c *Checker) checkPartitions(check judge.Comparison, img *metadata.Image) {
	img.Partitions(func(p *metadata.Partition) bool {
		if p.Leader < 0 {
			check.Fail("P9", c.sinceWhen(p), "partition %s has no leader", p.Key())
		} else if slices.ContainsFunc(c.Inspector.Nodes(), func(id int32) bool {
			return p.HasReplica(id) && !slices.Contains(p.ISR, id)
		}) {
			check.Fail("P9", c.sinceWhen(p), "partition %s has an ISR of %v of its replicas %v",
				p.Key(), p.ISR, p.Replicas)
		}
		return true
	})
}

func (c *Checker) checkImages(newest *metadata.Image) {
	for _, id := range c.Inspector.Nodes() {
		img := c.Inspector.Image(id)
		check := c.ledger.Compare(judge.I15)
		switch {
		case img == nil:
			check.As(judge.LV).Fail("P9", c.Node(id).LastEnd(), "node %d is not up", id)
		case img.Offset() == newest.Offset() && img.Hash() != newest.Hash():
			check.Fail("P4", c.Did(id, fmt.Sprintf("had hash %016x", img.Hash())),
				"node %d has different metadata at offset %d from the most recent node", id,
				img.Offset())
		}
	}
}

// fencing is when a broker was fenced, or else when it last came or went.
func (c *Checker) fencing(id int32) string {
	if n := c.Node(id); n.Fenced > n.Ended {
		return fmt.Sprintf("broker %d was fenced at %s", id, judge.Seconds(n.Fenced))
	}
	return c.Node(id).LastEnd()
}

// sinceWhen is when a partition came into the state that it is stuck in.
func (c *Checker) sinceWhen(reg *metadata.Partition) string {
	return fmt.Sprintf("leader %d with ISR %v and ELR %v was committed at %s", reg.Leader, reg.ISR,
		reg.ELR, judge.Seconds(c.Intern(reg.Key()).Registration.Since))
}
