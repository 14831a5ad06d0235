package cluster

import (
	"errors"
	"path"
	"slices"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// PlanRecovery runs the first half of `lockstepd recover` on a node that is down, with copies of
// the log directories of some other stopped nodes. The operator formats an empty disk first. The
// command's process ends with Crash.
func (n *Node) PlanRecovery(voters []raft.Voter, from []*Node, done func(*core.RecoveryPlan, error)) {
	r := core.Recovery{Voters: voters}
	for _, other := range from {
		if other != n && slices.ContainsFunc(other.Disk.NamesIn(metadataDir), IsSegment) {
			r.Copies = append(r.Copies, n.copyMetadataOf(other))
		}
	}
	n.Loop.After(0, func() {
		n.format(func() {
			e := n.env()
			e.Event = event.Discard
			core.PlanRecovery(&e, n.config, r, done)
		})
	})
}

var metadataDir = event.MetadataPartition.String() + "/"

// copyMetadataOf copies another node's metadata log, and the files in the root of its log
// directory, to a spare disk of this node.
func (n *Node) copyMetadataOf(other *Node) *simdisk.Disk {
	spare := simdisk.New(n.Loop, n.Cluster.schedule.Seed, simdisk.Options{})
	for _, name := range other.Disk.Names() {
		if dir, _ := path.Split(name); dir != "" && dir != metadataDir {
			continue
		}
		if err := spare.Put(name, slices.Clone(other.Disk.Peek(name))); err != nil {
			panic(HarnessError(err.Error()))
		}
	}
	return spare
}

// MetaProperties are those of the directory with the node's metadata log; zero if it has none.
func (n *Node) MetaProperties() storage.MetaProperties {
	m, err := storage.ParseMetaProperties(n.Disk.Peek(storage.MetaPropertiesFile), nil)
	if err != nil {
		return storage.MetaProperties{}
	}
	return m
}

// HasDiverged reports whether the node has stopped because the leader lacks its committed metadata.
func (n *Node) HasDiverged() bool {
	return n.Up() && n.Broker.Raft() != nil && errors.Is(n.Broker.Raft().Failure(), raft.ErrDiverged)
}

// HasOneImage reports whether a controller is active and all nodes have applied the same metadata.
func (c *Cluster) HasOneImage() bool {
	active := c.Controller()
	return active != nil && !slices.ContainsFunc(c.Present(), func(n *Node) bool {
		img, want := c.Image(n.ID), active.Broker.Image()
		return img == nil || img.Offset() != want.Offset() || img.Hash() != want.Hash()
	})
}
