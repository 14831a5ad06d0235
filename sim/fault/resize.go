package fault

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/client"
)

// resize raises a partition's replication factor by one, and lowers it again at the end. The
// partition never has fewer replicas than before, so its topic's promises hold.
func (c *Chaos) resize(s *Strike, p event.Partition, reg *metadata.Partition) {
	free := c.brokersWithout(reg)
	if len(free) == 0 || !c.claim(s, "assignment of "+p.String()) {
		return
	}
	more := slices.DeleteFunc(slices.Clone(reg.Replicas), func(id int32) bool {
		return slices.Contains(reg.Removing, id)
	})
	more = append(more, free[int(s.Fault.Size/16)%len(free)])
	req, code := client.ReassignRequest(p, more)
	c.wish(s, client.Wish{Req: req, Code: code})
	s.undo = func() {
		at := int(s.Fault.Size) % len(more)
		req, code := client.ReassignRequest(p, slices.Delete(slices.Clone(more), at, at+1))
		c.operator.Ask(client.Wish{Req: req, Code: code})
	}
}

// brokersWithout returns the brokers that have no replica of a partition.
func (c *Chaos) brokersWithout(reg *metadata.Partition) (free []int32) {
	for _, n := range c.cluster.Machines {
		if n.IsBroker() && !reg.HasReplica(n.ID) {
			free = append(free, n.ID)
		}
	}
	return free
}
