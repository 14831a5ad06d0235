package cluster

import (
	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/check"
)

// Nodes implements check.Inspector.
func (c *Cluster) Nodes() (ids []int32) {
	for _, n := range c.Present() {
		ids = append(ids, n.ID)
	}
	return ids
}

// Broker implements check.Inspector: the node's process, nil while it is down.
func (c *Cluster) Broker(id int32) *core.Broker {
	if n := c.ByID(id); n != nil {
		return n.Broker
	}
	return nil
}

// Voters implements check.Inspector: those that a node counts.
func (c *Cluster) Voters(id int32) (ids []int32) {
	if b := c.Broker(id); b != nil && b.Raft() != nil && c.schedule.Options.Cluster.Controllers > 0 {
		for _, v := range b.Raft().Voters() {
			ids = append(ids, v.ID)
		}
	}
	return ids
}

// File implements check.Inspector: the bytes of a file as reads see them; read only.
func (c *Cluster) File(id int32, topicID [16]byte, name string) []byte {
	return c.ByID(id).diskWith(topicID, name).Peek(name)
}

// Files implements check.Inspector: the names of all files in a directory of a node, which ends in a slash.
func (c *Cluster) Files(id int32, topicID [16]byte, dir string) []string {
	return c.ByID(id).diskWith(topicID, dir).NamesIn(dir)
}

// Image implements check.Inspector.
func (c *Cluster) Image(id int32) *metadata.Image {
	if b := c.Broker(id); b != nil && b.Raft() != nil {
		return b.Image()
	}
	return nil
}

// ACLs are those that a node decides by; nil while it is down.
func (n *Node) ACLs() *auth.ACLs {
	if img := n.Cluster.Image(n.ID); img != nil {
		return img.ACLs()
	}
	return nil
}

// Controllers are the nodes that may be the active controller.
func (c *Cluster) Controllers() (nodes []*Node) {
	for _, n := range c.Machines {
		if n.IsController() {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// ControllerImage implements check.Inspector.
func (c *Cluster) ControllerImage(id int32) *metadata.Image {
	if b := c.Broker(id); b != nil && b.Controller() != nil {
		return b.Controller().Image()
	}
	return nil
}

// MetadataEnd is the longest metadata log's end.
func (c *Cluster) MetadataEnd() (end int64) {
	for _, n := range c.Machines {
		if log := c.Replica(n.ID, event.MetadataPartition); log != nil {
			end = max(end, log.LogEndOffset())
		}
	}
	return end
}

// Replica implements check.Inspector.
func (c *Cluster) Replica(id int32, p event.Partition) check.Replica {
	b := c.Broker(id)
	if b == nil {
		return nil
	}
	if p == event.MetadataPartition {
		if b.Raft() != nil && b.Raft().Log() != nil {
			return b.Raft().Log()
		}
		return nil
	}
	if b.Replicas() == nil {
		return nil
	}
	if part := b.Replicas().Partition(p); part != nil && part.Log() != nil {
		return part.Log()
	}
	return nil
}

// UnixMilli implements check.Inspector.
func (c *Cluster) UnixMilli(id int32) int64 { return c.ByID(id).UnixMilli() }

// Durable implements check.Inspector.
func (c *Cluster) Durable(id int32, topicID [16]byte, name string) []byte {
	return c.ByID(id).diskWith(topicID, name).PeekDurable(name)
}

// Moment is what the node knows now.
func (n *Node) Moment() check.Moment {
	return check.Moment{
		Image: n.Cluster.Image(n.ID), At: n.Loop.Now(), UnixMilli: n.UnixMilli(), ClockSets: n.ClockSets(),
	}
}

// MetadataDiskFiles are the contents of all files on the disk with a node's metadata log; read only.
func (c *Cluster) MetadataDiskFiles(id int32) (all [][]byte) {
	d := c.ByID(id).Disk
	for _, name := range d.Names() {
		all = append(all, d.Peek(name))
	}
	return all
}

// DurableInLogDirs returns the durable bytes of a file in each log directory of a node; read only.
func (c *Cluster) DurableInLogDirs(id int32, name string) (all [][]byte) {
	for _, d := range c.ByID(id).Disks() {
		all = append(all, d.PeekDurable(name))
	}
	return all
}

// EachObject visits the objects of the bucket in the order of their keys; read only.
func (c *Cluster) EachObject(visit func(key string, content []byte)) {
	if c.Bucket == nil {
		return
	}
	for _, key := range c.Bucket.Keys("") {
		content, _ := c.Bucket.Object(key)
		visit(key, content)
	}
}
