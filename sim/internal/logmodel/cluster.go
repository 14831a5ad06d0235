// Package logmodel is a model of a simulated cluster: its nodes, each replica's log, and the
// committed log of each partition. It follows the events of all nodes, and reads their disks. It
// reports no violation: checkers look at it through its Hooks.
package logmodel

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/inspect"
)

// Cluster is the model of one run.
type Cluster struct {
	On Hooks

	Inspector inspect.Inspector
	Promises  Promises
	Outside   Allowances
	Harms     *harm.Record // the inspector's, if that is a simulated cluster

	nodes      []*Node // by id; nil between
	Partitions []*Partition
	Names      map[event.Partition]*Partition // the partitions that have the names now
	Topics     map[Incarnation]*Partition     // all whose topic id is known
	known      []siblings                     // a cache of Names
	Metadata   *Partition
	Producers  map[int64]int32 // dense numbers of producer ids
	IDs        []int64         // by dense number
	lastPID    int64
	lastDense  int32

	Now       scheduler.Instant
	Seq       uint64
	losses    []Loss
	Decisions Decisions
	// Describe returns what a client knows of a record. It may be nil.
	Describe func(p event.Partition, offset int64) string
	// TxnOf returns the transaction that a batch was sent in. It may be nil.
	TxnOf func(b record.Batch) int32
	// Ignores reports whether the logs of a partition are no longer followed.
	Ignores func(p *Partition) bool

	HasTiering     bool
	LostTxnRecords map[int32]bool // the producers that lost a transactional batch or a marker
	// LateProducers are the producer ids with a transaction that a late request may have changed.
	LateProducers map[int64]bool
	Hangs         bool // the run ended with the excuse transaction-hangs
	LapsedELR     bool // there was a time without eligible leader replicas

	dirty     []*Replica
	later     []func() // see AtEndOfTurn
	ImageEnd  int64    // offset of the newest committed image seen
	imageFrom *Node    // whose image is newer than that; nil: none
	scratch   []LogBatch
	Records   record.Scratch
}

// New starts the model of a run.
func New(in inspect.Inspector, p Promises) *Cluster {
	c := &Cluster{
		Inspector: in, Promises: p, lastPID: -1, lastDense: -1,
		Names: map[event.Partition]*Partition{}, Topics: map[Incarnation]*Partition{},
		Producers: map[int64]int32{}, Ignores: func(p *Partition) bool { return p.Deleted },
	}
	c.Harms = cmp.Or(harm.Of(in), harm.New(func() scheduler.Instant { return c.Now }))
	c.Harms.Watch(c.onHarm)
	c.Metadata = c.Intern(event.MetadataPartition)
	return c
}

// PartitionOf finds an event's partition without hashing its name where it can.
func (c *Cluster) PartitionOf(n *Node, e *event.Event) *Partition {
	if p := n.last; p != nil && p.TopicID == e.TopicID && p.ID == e.Partition {
		return p
	}
	n.last = c.Incarnation(e.Partition, e.TopicID)
	return n.last
}

// Intern finds the partition that has a name now.
func (c *Cluster) Intern(id event.Partition) *Partition {
	for i := range c.known {
		if k := &c.known[i]; id.Topic == k.topic && uint32(id.Index) < uint32(len(k.all)) &&
			k.all[id.Index] != nil {
			return k.all[id.Index]
		}
	}
	p := c.Names[id]
	if p == nil {
		p = c.add(id)
		c.Names[id] = p
	}
	c.remember(p)
	return p
}

func (c *Cluster) add(id event.Partition) *Partition {
	p := newPartition(id, len(c.Partitions), c.topic(id.Topic))
	c.Partitions = append(c.Partitions, p)
	return p
}

// siblings is the partitions of a topic that were asked for, by index.
type siblings struct {
	topic string
	all   []*Partition
}

// remember keeps the partitions asked for at hand: comparing the names of a few topics costs less
// than hashing one.
func (c *Cluster) remember(p *Partition) {
	i := slices.IndexFunc(c.known, func(k siblings) bool { return k.topic == p.ID.Topic })
	if i < 0 {
		i = len(c.known)
		c.known = append(c.known, siblings{topic: p.ID.Topic})
	}
	k := &c.known[i]
	for len(k.all) <= int(p.ID.Index) {
		k.all = append(k.all, nil)
	}
	k.all[p.ID.Index] = p
}

// Replica returns a node's replica of a partition, and creates it if it is new.
func (c *Cluster) Replica(n *Node, p *Partition) *Replica {
	if p.Handle >= len(n.Replicas) {
		n.Replicas = append(n.Replicas, make([]*Replica, p.Handle+1-len(n.Replicas))...)
	}
	r := n.Replicas[p.Handle]
	if r == nil {
		r = newReplica(n, p)
		n.Replicas[p.Handle] = r
		p.Replicas = append(p.Replicas, r)
	}
	return r
}

// Find is a node's replica, or nil.
func (c *Cluster) Find(id int32, p *Partition) *Replica {
	if id < 0 || int(id) >= len(c.nodes) || c.nodes[id] == nil ||
		p.Handle >= len(c.nodes[id].Replicas) {
		return nil
	}
	return c.nodes[id].Replicas[p.Handle]
}

// NewestImage is the committed image of the node that has applied most; nil if there is none.
func (c *Cluster) NewestImage() (newest *metadata.Image) {
	for _, id := range c.Inspector.Nodes() {
		if img := c.Inspector.Image(id); img != nil &&
			(newest == nil || img.Offset() > newest.Offset()) {
			newest = img
		}
	}
	return newest
}
