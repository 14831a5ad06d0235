package cluster

import (
	"slices"

	"github.com/lockstep/lockstep/core/config"
)

// Retire removes a node permanently: its process ends, and it never starts again. The cluster is
// healthy without it when the node is fenced and in no ISR.
func (c *Cluster) Retire(n *Node) {
	n.Absent = true
	c.retired = append(c.retired, n.ID)
	if n.Up() {
		n.Crash(false)
	}
}

func (c *Cluster) isRetired(id int32) bool { return slices.Contains(c.retired, id) }

// surviving returns the nodes of a list that are not retired.
func (c *Cluster) surviving(ids []int32) []int32 {
	if len(c.retired) == 0 {
		return ids
	}
	return slices.DeleteFunc(slices.Clone(ids), c.isRetired)
}

// IsServing reports whether the process has started, has all its disks, and is not shutting down.
func (n *Node) IsServing() bool { return n.Up() && n.Ready && !n.Stopping && !n.LogDirLost }

// Config returns the node's parsed server.properties; nil for a machine that does not exist yet.
func (n *Node) Config() *config.Config { return n.config }
