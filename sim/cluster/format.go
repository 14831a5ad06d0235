package cluster

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/schedule"
)

// FormatCommand is how the operator runs `lockstepd format` before a node starts on an empty disk.
type FormatCommand int8

// The commands.
const (
	FormatFirst           FormatCommand = iota // as on the cluster's first day
	FormatIgnoreFormatted                      // --ignore-formatted
	FormatJoin                                 // --ignore-formatted --join --cluster-id ID
	FormatAsContainer                          // none: the container's entry point writes only meta.properties
)

// format has the operator format the disk of a node that is new. Static voters need no format for
// their first start, unless the cluster is to begin with an old metadata.version.
func (n *Node) format(then func()) {
	o := &n.Cluster.schedule.Options.Cluster
	needsNone := o.Controllers == 0 && o.Metadata == 0 && n.IsController() && n.Incarnation == 1
	if !n.IsNew || needsNone && n.Command == FormatFirst {
		n.IsNew = false
		then()
		return
	}
	if n.Command == FormatAsContainer {
		n.nameCluster(then)
		return
	}
	e := n.env()
	if stream, attempt := e.Rand, n.failedFormats; attempt > 0 { // each command draws other ids
		e.Rand = func(purpose string) *rand.Rand { return stream(fmt.Sprint(purpose, "/", attempt)) }
	}
	core.Format(&e, n.config, n.formatting(o), func(_ storage.MetaProperties, err error) {
		n.IsNew = n.IsNew && err != nil && err != core.ErrFormatted
		if err != nil && err != core.ErrFormatted {
			n.endFailedFormat()
			n.Cluster.observer.Note(n.ID, "format-failed", err.Error()) // and so does the start
			n.Loop.After(time.Second, func() { n.format(then) })        // the operator repeats the command
			return
		}
		then()
	})
}

// endFailedFormat ends the command's process, so that the next attempt opens its files again.
func (n *Node) endFailedFormat() {
	n.failedFormats++
	for _, d := range n.Disks() {
		d.Kill()
	}
}

// nameCluster gives each empty disk the meta.properties that a container with CLUSTER_ID writes.
func (n *Node) nameCluster(then func()) {
	for i, d := range n.Disks() {
		if d.Peek(storage.MetaPropertiesFile) != nil {
			continue
		}
		random := virtual.Rand(n.Cluster.schedule.Seed, fmt.Sprint("container/", n.Name, "/", i))
		m := storage.MetaProperties{Version: 1, ClusterID: n.Cluster.id, NodeID: n.ID,
			IsNew: n.IsBroker()}
		binary.BigEndian.PutUint64(m.DirectoryID[:8], random.Uint64())
		binary.BigEndian.PutUint64(m.DirectoryID[8:], random.Uint64())
		storage.WriteMetaProperties(d, m, func(err error) {
			if err != nil {
				n.Cluster.observer.Note(n.ID, "format-failed", err.Error())
				n.endFailedFormat()
				n.Loop.After(time.Second, func() { n.nameCluster(then) }) // the container is restarted
				return
			}
			n.nameCluster(then)
		})
		return
	}
	n.IsNew = false
	then()
}

// formatting is what the flags of the node's format command say.
func (n *Node) formatting(o *schedule.ClusterOptions) core.Formatting {
	f := core.Formatting{Dynamic: o.Controllers > 0, ClusterID: n.Cluster.id}
	switch n.Command {
	case FormatIgnoreFormatted:
		f.Purpose = core.ForAnyCluster
		return f
	case FormatJoin:
		f.Purpose = core.ForExistingCluster
		return f
	}
	f.Metadata = n.firstMetadata(o.Metadata)
	if f.Dynamic || o.Metadata != 0 {
		f.ClusterID = "lockstep-sim"
	}
	if f.Dynamic && slices.Contains(schedule.VoterIDs(o), n.ID) {
		f.DirectoryID = n.Cluster.firstDirectory(n.ID)
		for _, id := range schedule.VoterIDs(o) {
			f.Voters = append(f.Voters, n.Cluster.Voter(id, n.Cluster.firstDirectory(id)))
		}
	}
	return f
}

// Voter is a controller at its current address.
func (c *Cluster) Voter(id int32, directory [16]byte) raft.Voter {
	at := raft.Endpoint{Name: "CONTROLLER", Host: schedule.NodeName(id),
		Port: uint16(c.ControllerPort())}
	return raft.NewVoter(id, directory, []raft.Endpoint{at}, at.Name)
}

// firstDirectory is the id of the directory that a voter is formatted with: the others need to know it.
func (c *Cluster) firstDirectory(id int32) (dir [16]byte) {
	r := virtual.Rand(c.schedule.Seed, "directory/"+schedule.NodeName(id))
	binary.BigEndian.PutUint64(dir[:8], r.Uint64())
	binary.BigEndian.PutUint64(dir[8:], r.Uint64())
	return dir
}

// NoteClusterID has the operator read the cluster's id from a node, and give it to every later
// format. Without it, format derives the id from controller.quorum.voters.
func (c *Cluster) NoteClusterID() {
	for _, n := range c.Machines {
		if m := n.MetaProperties(); c.id == "" && !m.IsNew {
			c.id = m.ClusterID
		}
	}
}

// ReplaceDisks takes the node's power and gives it empty disks, which the operator formats before
// its next start.
func (n *Node) ReplaceDisks(command FormatCommand) {
	n.Cluster.NoteClusterID()
	n.Command = command
	n.CrashAndWipe()
}
