package logmodel

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Node is one node as its events tell.
type Node struct {
	harms       *harm.Record
	ID          int32
	up          bool
	powerLoss   bool // how it went down last
	Incarnation int32
	fresh       bool // its first event is still to come
	// the broker epoch of the current incarnation; none: no controller has seen it
	Registered   int64
	RegisteredAt uint64 // by the last controller that wrote it
	Serves       bool   // its listeners do
	Stopping     bool   // a controlled shutdown began
	// an incarnation that was a broker ended uncleanly, and no later one is known to all yet
	Unclean bool
	// the broker epoch of the one that ended, then of the later one when it was registered; none
	Returned     int64
	began, Ended scheduler.Instant // of the last incarnation that did
	Fenced       scheduler.Instant // when a controller fenced it, or saw it begin to shut down
	last         *Partition        // the last event's
	Voters       Voters            // as its log has them
	votersAway   Voters            // as the log on a volume has them that is not there
	Replicas     []*Replica        // by Partition.Handle
	Vote         Vote
	Term         int32 // in which its controller was active last
}

// Node returns a node, and creates it if it is new.
func (c *Cluster) Node(id int32) *Node {
	if int(id) >= len(c.nodes) {
		c.nodes = append(c.nodes, make([]*Node, int(id)+1-len(c.nodes))...)
	}
	n := c.nodes[id]
	if n == nil {
		n = &Node{
			harms: c.Harms, ID: id, up: true, Registered: None, Returned: None,
			Vote: Vote{Epoch: -1, Candidate: -1},
		}
		c.nodes[id] = n
	}
	return n
}

// Crashed says that a node's process dies now. It is called before the crash reaches the node's
// disk.
func (c *Cluster) Crashed(node int32, powerLoss bool, now scheduler.Instant) {
	c.Now = now
	n := c.Node(node)
	signal(c.On.Crashing, n)
	c.noteUnclean(n)
	c.end(n, powerLoss)
}

// end is the end of a node's incarnation.
func (c *Cluster) end(n *Node, powerLoss bool) {
	for _, r := range n.Replicas {
		if r != nil {
			c.crash(r, powerLoss)
		}
	}
	n.up, n.powerLoss, n.Registered, n.Ended = false, powerLoss, None, c.Now
}

// Restarted says that a node's process starts again, on the disk that the crash left.
func (c *Cluster) Restarted(node int32, now scheduler.Instant) {
	c.Now = now
	if n := c.Node(node); !n.up {
		c.begin(n)
	}
}

// onNodeStarting is a process's first event.
func (c *Cluster) onNodeStarting(n *Node) {
	if n.up && !n.fresh && n.Incarnation > 0 {
		c.end(n, false) // no fault has reported its end
	}
	if !n.fresh {
		c.begin(n)
	}
	n.fresh = false
}

// begin starts a node's next incarnation.
func (c *Cluster) begin(n *Node) {
	n.up, n.fresh, n.Serves, n.Stopping = true, true, false, false
	n.began = c.Now
	n.Incarnation++
	for _, r := range n.Replicas {
		if r != nil {
			r.resetRole()
		}
	}
}

// noteUnclean remembers of a process that dies that its next incarnation has to leave every ISR.
// One that never became a broker of the cluster, or that had begun to shut down, may look clean.
func (c *Cluster) noteUnclean(n *Node) {
	if n.Registered < 0 || n.Stopping {
		return
	}
	if img := c.NewestImage(); img != nil {
		if b := img.Broker(n.ID); b != nil && b.Epoch == n.Registered {
			n.Unclean, n.Returned = true, n.Registered
		}
	}
}

// IsDeposed reports whether another controller was active in a later term. One that does not know
// it yet may take an old request for new, and can commit nothing.
func (c *Cluster) IsDeposed(controller *Node) bool {
	return slices.ContainsFunc(c.nodes, func(n *Node) bool {
		return n != nil && n.Term > controller.Term
	})
}

// refreshEligibility notes which incarnations are registered now, and whether eligible leaders were
// kept all the time.
func (c *Cluster) refreshEligibility(img *metadata.Image) {
	c.LapsedELR = c.LapsedELR || !KeepsELR(img) && hasPartitions(img)
	for _, n := range c.nodes {
		if n == nil || n.Returned < 0 {
			continue
		}
		if b := img.Broker(n.ID); b != nil && b.Epoch == n.Returned {
			n.Unclean, n.Returned = false, None
		}
	}
}

// Vote is the last vote a node made durable; a crash does not undo it.
type Vote struct {
	Epoch, Candidate int32
	T                scheduler.Instant
}

func (v Vote) String(by int32) string {
	return fmt.Sprintf("node %d voted for %d in epoch %d at %s", by, v.Candidate, v.Epoch,
		judge.Seconds(v.T))
}

// onBrokerRegistered takes a registration that a controller wrote. That of an incarnation which is
// registered may come again, even when it is dead. The next controller may also write another one
// at the offset at which its predecessor wrote one that never committed.
func (c *Cluster) onBrokerRegistered(controller *Node, e *event.Event) {
	b := c.Node(e.Peer)
	b.RegisteredAt = c.Seq
	if e.Offset == b.Returned || c.IsDeposed(controller) {
		return
	}
	if b.Registered = e.Offset; b.Unclean {
		b.Returned = e.Offset
	}
}
