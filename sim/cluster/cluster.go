// Package cluster has the core's nodes on the virtual world: their processes, disks and network, what they know of
// each other, and what keeps them from being well.
package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/rules"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/datadir"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Setting is where a cluster stands, and what observes it.
type Setting struct {
	World    *virtual.World
	Schedule *schedule.Schedule
	Observer Observer
	Sites    func(stream func(purpose string) *rand.Rand) *buggify.Sites // of an incarnation
	Tap      func(m simnet.Message)                                      // sees each message; may be nil
}

// Observer is told what happens to the nodes.
type Observer interface {
	Observe(node int32, e *event.Event)
	Note(node int32, kind, note string) // what is no event of the core
	Crashed(node int32, power bool)
	Restarted(node int32) // a new incarnation, which is not the first
	Wiped(node int32)     // a node that is down lost its whole disk
}

type harmKeeper = harm.Keeper

// Cluster is all machines of one world.
type Cluster struct {
	harmKeeper

	sites    func(stream func(purpose string) *rand.Rand) *buggify.Sites // see Setting
	World    *virtual.World
	schedule *schedule.Schedule
	observer Observer
	Net      *simnet.Net
	copies   datadir.Reader   // of a rebuilt cluster
	Machines []*Node          // by id
	Bucket   *simstore.Bucket // the object store; nil without tiered storage
	// CallAudits get the calls of env.Env.AuditCall on all nodes.
	CallAudits []func(n *Node, request, response any, arrived scheduler.Instant)

	id      string             // the cluster's, once the operator has noted it
	moves   int                // how often the controllers got new addresses
	grown   *schedule.Schedule // with all voters, while schedule has only the first; else nil
	unborn  []int32            // machines that do not exist until the cluster grows
	retired []int32            // machines that a permanent fault has taken

	copiedMachines int32 // by StartCopy

	objectStore config.ObjectStore // the brokers' settings of Bucket
	auditFetch  FetchAudit
	rulesOf     func(node int32) rules.Rules // nil: the built-in rules
	geography   schedule.ClusterOptions      // the schedule's, with the hosts of Place
}

// New makes the nodes that a schedule names; none runs yet.
func New(s Setting) (*Cluster, error) {
	o := &s.Schedule.Options.Cluster
	c := &Cluster{sites: s.Sites, World: s.World, schedule: s.Schedule, observer: s.Observer}
	c.geography = *o
	harms := harm.New(s.World.Now)
	harms.OnLoss = func(node int32, lost harm.Loss) { c.ByID(node).Lost = Loss(lost) }
	c.harmKeeper = harm.Keep(harms)
	c.Net = simnet.New(s.World, s.Schedule.Seed, simnet.Options{
		ReadRegion:  readRegion,
		RegionLen:   simdisk.RegionLen,
		RegionErr:   simdisk.RegionErr,
		MinDelay:    min(50*time.Microsecond, o.MaxLinkDelay),
		MaxDelay:    o.MaxLinkDelay,
		DialTimeout: o.DialTimeout,
		Distance:    c.geography.DelayBetween,
		Tap:         s.Tap,

		RetransmitTimeout: o.Retransmit,
	})
	if ms, ok := s.Schedule.Options.Live.UnixMilli(); ok {
		s.World.StartWallClocksAt(ms)
	}
	if s.Schedule.BeginsWithOneVoter() {
		c.beginSmall()
	}
	for _, id := range schedule.NodeIDs(o) {
		if err := c.add(id, o); err != nil {
			return nil, err
		}
	}
	if len(o.Nodes) > 0 && c.Bucket != nil {
		if err := c.takeStore(&o.Nodes[0]); err != nil {
			return nil, fmt.Errorf("the copy of the remote store: %w", err)
		}
	}
	return c, nil
}

// Place puts a host into a rack, which decides its distances. It must not have used the network.
func (c *Cluster) Place(host, rack string) {
	placed := []schedule.Placement{{Rack: rack, Hosts: host}}
	c.geography.Placements = append(placed, c.geography.Placements...)
}

// readRegion is what a file held when it was transmitted.
func readRegion(r disk.Region, p []byte) {
	if n := simdisk.ReadRegion(r, p); n != len(p) {
		panic(HarnessError("a region of " + r.File.Name() + " reaches beyond the end of the file"))
	}
}

func (c *Cluster) add(id int32, o *schedule.ClusterOptions) error {
	n := &Node{Cluster: c, ID: id, Name: schedule.NodeName(id), IsNew: true, Loop: c.World.Node(worldID(id))}
	n.host = c.Net.Host(n.Name, n.Loop)
	options := simdisk.Options{
		SyncDelay: simdisk.Range{Min: 200 * time.Microsecond, Max: o.DiskSync},
	}
	if slices.ContainsFunc(c.schedule.Faults, func(f schedule.Fault) bool { return f.Kind == schedule.DiskStaysFull }) {
		options.Size = crammedSize
	}
	n.Disk = simdisk.New(n.Loop, c.schedule.Seed, options)
	for i := 1; i < o.LogDirs; i++ {
		n.More = append(n.More, simdisk.New(n.Loop, c.schedule.Seed+uint64(i)<<48, options))
	}
	if own := o.Node(id); own != nil {
		if err := n.takeCopies(own, options); err != nil {
			return err
		}
	}
	c.Machines = append(c.Machines, n)
	if slices.Contains(c.unborn, id) {
		n.Absent = true
		return nil
	}
	return n.configure()
}

// Release lets the next run have the memory of the disks and the network. The cluster must not be
// used any more.
func (c *Cluster) Release() {
	if c == nil {
		return
	}
	for _, n := range c.Machines {
		for _, d := range n.Disks() {
			d.Release()
		}
	}
	c.Net.Release()
	c.copies.Close()
}

// ByName returns the node of a host name, nil if it is not a node's.
func (c *Cluster) ByName(name string) *Node {
	for _, n := range c.Machines {
		if n.Name == name {
			return n
		}
	}
	return nil
}

func (c *Cluster) ByID(id int32) *Node {
	for _, n := range c.Machines {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// Controller is the active controller in the newest epoch; nil if there is none.
func (c *Cluster) Controller() (active *Node) {
	for _, n := range c.Machines {
		if n.Broker == nil || n.Broker.Controller() == nil || !n.Broker.Controller().Active() {
			continue
		}
		if active == nil || n.Broker.Controller().Epoch() > active.Broker.Controller().Epoch() {
			active = n
		}
	}
	return active
}

// QuorumLeader is the active controller. If there is none, it is the leader of the quorum in the
// newest epoch, and nil without one.
func (c *Cluster) QuorumLeader() (leader *Node) {
	if leader = c.Controller(); leader != nil {
		return leader
	}
	newest := int32(-1)
	for _, n := range c.Machines {
		if n.Broker == nil || n.Broker.Raft() == nil {
			continue
		}
		if id, epoch := n.Broker.Raft().LeaderAndEpoch(); id == n.ID && epoch > newest {
			leader, newest = n, epoch
		}
	}
	return leader
}

// QuorumVoters are those of the quorum: as the leader has them, if they can change.
func (c *Cluster) QuorumVoters() (ids []int32) {
	o := &c.schedule.Options.Cluster
	if o.Controllers == 0 {
		return schedule.VoterIDs(o)
	}
	leader := c.QuorumLeader()
	if leader == nil {
		return schedule.ControllerIDs(o)
	}
	for _, v := range leader.Broker.Raft().Voters() {
		ids = append(ids, v.ID)
	}
	return ids
}

// FewestVoters is the size of the smallest quorum that any node counts on. While the quorum has no
// leader, the last change of the voters may be known to some nodes only.
func (c *Cluster) FewestVoters() int {
	fewest := len(c.QuorumVoters())
	for _, n := range c.Machines {
		if n.Broker == nil || n.Broker.Raft() == nil {
			continue
		}
		if voters := len(n.Broker.Raft().Voters()); voters > 0 {
			fewest = min(fewest, voters)
		}
	}
	return fewest
}

// NewestImage is the newest committed metadata that a living node has; nil before there is any.
func (c *Cluster) NewestImage() (newest *metadata.Image) {
	for _, n := range c.Machines {
		if n.Broker == nil || n.Broker.Raft() == nil {
			continue
		}
		if img := n.Broker.Image(); newest == nil || img.Offset() > newest.Offset() {
			newest = img
		}
	}
	return newest
}

// Leader is the node that leads a partition as far as the metadata says; nil if none does.
func (c *Cluster) Leader(p event.Partition) *Node {
	img := c.NewestImage()
	if img == nil {
		return nil
	}
	if reg := img.Partition(p); reg != nil && reg.Leader >= 0 {
		return c.ByID(reg.Leader)
	}
	return nil
}

// BrokerAddr is where clients reach a broker, or a controller under an id from controllerDoor on.
func BrokerAddr(id int32) network.Addr {
	if id >= ControllerDoor {
		return addrOf(schedule.NodeName(id-ControllerDoor), ControllerPort)
	}
	return addrOf(schedule.NodeName(id), clientPort)
}

// LoginAddr is where clients that log in reach a broker, as they need to for delegation tokens.
func LoginAddr(id int32) network.Addr { return addrOf(schedule.NodeName(id), loginPort) }

// ControllerDoor is what an operator adds to a node's id to ask the node's controller, without a
// broker between them.
const ControllerDoor = 256

// addrOf is "host:port".
func addrOf(host string, port int) network.Addr {
	return network.Addr(fmt.Sprintf("%s:%d", host, port))
}

// HarnessError is a panic about the simulator itself, or about what it cannot explain.
type HarnessError string

// crammedSize is how large the disks say they are: brokers keep a little of it back.
const crammedSize = 16 << 20
