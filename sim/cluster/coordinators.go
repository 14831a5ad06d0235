package cluster

import (
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
)

// DumpCoordinator returns the state of a node's coordinator for the checkers; ok is false unless
// the node has loaded the partition.
func (c *Cluster) DumpCoordinator(id int32, p event.Partition) (_ []coordinator.Replayed, ok bool) {
	if b := c.Broker(id); b != nil {
		return b.DumpCoordinator(p)
	}
	return nil, false
}
