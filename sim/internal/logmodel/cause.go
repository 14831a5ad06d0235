package logmodel

import (
	"fmt"
	"sort"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// RemovalKind is how batches left a log.
type RemovalKind int8

const (
	Truncated RemovalKind = iota // by the core
	Killed                       // they were not written when the process died
	PowerLost                    // they were not synced when the power failed
	Wiped                        // with the whole disk
	Damaged                      // their bytes were no longer theirs
	Spoiled                      // as damaged, but the quorum has them: no loss is excused by it
	Unmounted                    // their volume was missing when the node started, and comes back
)

// Removal is one event that took batches from a replica's log.
type Removal struct {
	seq         uint64
	T           scheduler.Instant
	Node        int32
	incarnation int32
	Kind        RemovalKind
	story       string
	batches     []int32
}

// remove notes that the batches from a slot on leave the log. The caller cuts the model.
func (c *Cluster) remove(r *Replica, slot int, kind RemovalKind, story string) {
	if slot >= len(r.Slots) {
		return
	}
	m := Removal{
		seq: c.Seq, T: c.Now, Node: r.Node.ID, incarnation: r.Node.Incarnation, Kind: kind,
		story: story,
	}
	m.batches = make([]int32, 0, len(r.Slots)-slot)
	for _, x := range r.Slots[slot:] {
		m.batches = append(m.batches, x.Batch)
	}
	r.Partition.Removals = append(r.Partition.Removals, m)
}

// TruncationStory says why a replica truncates.
func (c *Cluster) TruncationStory(r *Replica, e *event.Event) string {
	switch {
	case r.diverged.leader >= 0 && r.diverged.seq > 0 && r.diverged.offset >= 0:
		return fmt.Sprintf("truncated to %d to match leader %d", e.Offset, r.diverged.leader)
	case e.Offset == r.HighWatermark:
		return "truncated to its high watermark"
	}
	return fmt.Sprintf("truncated to %d", e.Offset)
}

func (m *Removal) String() string {
	switch m.Kind {
	case Killed:
		return fmt.Sprintf("broker %d was killed and did not recover it at %s", m.Node,
			judge.Seconds(m.T))
	case PowerLost:
		return fmt.Sprintf("broker %d lost it in a power loss, found at %s", m.Node,
			judge.Seconds(m.T))
	case Wiped:
		return fmt.Sprintf("broker %d lost its disk at %s", m.Node, judge.Seconds(m.T))
	case Unmounted:
		return fmt.Sprintf("broker %d restarted without the volume that holds it at %s", m.Node,
			judge.Seconds(m.T))
	case Damaged, Spoiled:
		return fmt.Sprintf("broker %d lost it to disk corruption, found at %s", m.Node,
			judge.Seconds(m.T))
	}
	return fmt.Sprintf("broker %d %s at %s", m.Node, m.story, judge.Seconds(m.T))
}

// LastRemoval is the last event that took a batch from a node, nil if none did or the node has it
// again.
func (c *Cluster) LastRemoval(p *Partition, node int32, id int32) *Removal {
	if r := c.Find(node, p); r != nil && r.Holds(id) {
		return nil
	}
	for i := len(p.Removals) - 1; i >= 0; i-- {
		if m := &p.Removals[i]; m.Node == node && m.took(p, id) {
			return m
		}
	}
	return nil
}

func (m *Removal) took(p *Partition, id int32) bool {
	base := p.Batches[id].Base
	i := sort.Search(len(m.batches), func(i int) bool {
		return p.Batches[m.batches[i]].Base >= base
	})
	return i < len(m.batches) && m.batches[i] == id
}

// Did is an act of a node in the event that is judged.
func (c *Cluster) Did(node int32, what string) string {
	return fmt.Sprintf("broker %d %s at %s", node, what, judge.Seconds(c.Now))
}

// LastEnd is how and when the node's process ended last, or that it never did.
func (n *Node) LastEnd() string {
	switch {
	case n.Ended == 0:
		return fmt.Sprintf("broker %d started at %s", n.ID, judge.Seconds(n.began))
	case n.powerLoss:
		return fmt.Sprintf("broker %d lost power at %s", n.ID, judge.Seconds(n.Ended))
	}
	return fmt.Sprintf("broker %d was killed or stopped at %s", n.ID, judge.Seconds(n.Ended))
}

// CauseOfRemovalOr is the first event that took a batch from a replica, or another cause if none
// did.
func (c *Cluster) CauseOfRemovalOr(p *Partition, id int32, other string) string {
	if cause := c.CauseOfRemoval(p, id); cause != "" {
		return cause
	}
	return other
}

// CauseOfLoss is the event that took a batch from where a leader should have it: from the leader
// itself, else the first that took it from any replica.
func (c *Cluster) CauseOfLoss(r *Replica, id int32) string {
	if m := c.LastRemoval(r.Partition, r.Node.ID, id); m != nil {
		return m.String()
	}
	if cause := c.CauseOfRemoval(r.Partition, id); cause != "" {
		return cause
	}
	return fmt.Sprintf("broker %d, which never had it, became leader in epoch %d at %s", r.Node.ID,
		r.Epoch, judge.Seconds(c.Now))
}

// CauseOfRemoval is the first event that took a batch from a replica that has not got it back: a
// truncation rather than a crash. Empty if none did.
func (c *Cluster) CauseOfRemoval(p *Partition, id int32) string {
	var first *Removal
	for _, r := range p.Replicas {
		m := c.LastRemoval(p, r.Node.ID, id)
		if m != nil &&
			(first == nil || m.Kind == Truncated && first.Kind != Truncated ||
				m.Kind == first.Kind && m.seq < first.seq) {
			first = m
		}
	}
	if first == nil {
		return ""
	}
	return first.String()
}
