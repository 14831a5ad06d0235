package logmodel

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Leadership is the node that led in an epoch.
type Leadership struct {
	Epoch, Node int32
	T           scheduler.Instant
}

func (l Leadership) String() string {
	return fmt.Sprintf("broker %d became leader in epoch %d at %s", l.Node, l.Epoch,
		judge.Seconds(l.T))
}

// LastLeader is the newest epoch in which a replica became leader.
func (c *CommittedLog) LastLeader(p *Partition) int32 {
	epoch := int32(None)
	for _, l := range p.Leaders {
		epoch = max(epoch, l.Epoch)
	}
	return epoch
}

// Proposal is the ISR change that a leader asked for last.
type Proposal struct {
	By int32
	T  scheduler.Instant
}

// IsNewestLeader reports whether a replica leads, and no other has led a later epoch.
func (r *Replica) IsNewestLeader() bool {
	leaders := r.Partition.Leaders
	return r.Role == Leading && r.Epoch >= r.Partition.Committed.leaderEpoch &&
		len(leaders) > 0 && leaders[len(leaders)-1].Node == r.Node.ID
}

// FirstLeader returns the first node that led in an epoch.
func (p *Partition) FirstLeader(epoch int32) (first Leadership, found bool) {
	for _, l := range slices.Backward(p.Leaders) {
		if l.Epoch == epoch {
			return l, true
		}
	}
	return first, false
}

func (c *Cluster) lead(r *Replica, epoch int32) {
	if _, found := r.Partition.FirstLeader(epoch); !found {
		r.Partition.Leaders = append(r.Partition.Leaders, Leadership{epoch, r.Node.ID, c.Now})
	}
	c.adoptLeader(r, epoch)
}

func (c *Cluster) onBecameLeader(r *Replica, e *event.Event) {
	c.take(r, e.Epoch, Leading)
	r.ledFrom = r.End
	c.mark(r, dirtyLeader|dirtyEpochs|dirtyProducers)
	c.lead(r, e.Epoch)
}

// take gives a replica its role in an epoch.
func (c *Cluster) take(r *Replica, epoch int32, role Role) {
	if epoch != r.Epoch {
		r.HighWatermark = None // monotone within an epoch
	}
	r.Role, r.Epoch, r.ISRKnown, r.Since = role, epoch, false, c.Now
	r.Proposed = r.Proposed[:0]
}

// confirmLeader takes a new leader's ISR from the registration that it acted upon.
func (c *Cluster) confirmLeader(r *Replica) {
	img := c.Inspector.Image(r.Node.ID)
	if img == nil || r.Role != Leading {
		return
	}
	reg := r.Partition.In(img)
	if reg == nil || reg.LeaderEpoch != r.Epoch {
		return // it knows more by now
	}
	call(c.On.LeaderKnown, r, reg)
	if !r.ISRKnown {
		r.ISR, r.ISRKnown, r.ISRSince = append(r.ISR[:0], reg.ISR...), true, c.Now
	}
	if log := c.Open(r); log != nil {
		// After an unclean election it may be beyond what counted until now.
		c.commit(r, log.HighWatermark(), r.Epoch)
		call(c.On.LeaderOpen, r, log)
		c.SampleStable(r)
	}
}

// IsRegisteredLeader reports whether a replica leads in the newest committed leader epoch.
func (r *Replica) IsRegisteredLeader() bool {
	t := &r.Partition.Registration
	return r.Role == Leading && t.Known && t.Leader == r.Node.ID && t.LeaderEpoch == r.Epoch
}

func (c *Cluster) onHighWatermark(r *Replica, e *event.Event) bool {
	if e.Offset > r.Written {
		return false
	}
	r.HighWatermark, r.Trusted = e.Offset, max(r.Trusted, e.Offset)
	if r.Role == Leading && e.Epoch == r.Epoch {
		c.commit(r, r.HighWatermark, r.Epoch)
		c.mark(r, dirtyHighWatermark)
	}
	return true
}

func (c *Cluster) onRaftBecame(r *Replica, e *event.Event) {
	r.Role, r.Epoch = Idle, e.Epoch
	switch e.Note {
	case "leader":
		r.Role = Leading
		c.lead(r, e.Epoch)
	case "follower", "observer":
		r.Role = Following
	}
}

func (c *Cluster) onRaftHighWatermark(r *Replica, e *event.Event) {
	if r.HighWatermark = e.Offset; r.Role == Leading {
		r.Node.Voters.CommittedIn = r.Epoch
		c.commit(r, r.HighWatermark, r.Epoch)
	}
}

func (c *Cluster) onISRCommitted(r *Replica, e *event.Event) {
	r.ISR, r.ISRKnown, r.ISRSince = ParseIDs(r.ISR[:0], e.Note), true, c.Now
	r.Proposed = r.Proposed[:0]
}

func (c *Cluster) onISRProposed(r *Replica, e *event.Event) {
	r.Proposed = ParseIDs(r.Proposed[:0], e.Note)
	r.Partition.Proposed = Proposal{r.Node.ID, c.Now}
}

// Reached is how far a broker's log is the leader's, or was before its last crash in the same
// epoch, of which the leader cannot know.
func (c *Cluster) Reached(id int32, leader *Replica) int64 {
	m := c.Find(id, leader.Partition)
	if m == nil {
		return 0
	}
	if m.Epoch > leader.Epoch {
		// it knows of a newer leader: what it does is no matter to this one
		return leader.HighWatermark
	}
	m.Agree()
	has := m.AgreedEnd()
	if m.HadEpoch == leader.Epoch {
		has = max(has, m.HadEnd)
	}
	return has
}

// commonEnd is how far the log is its leader's: what the leader may have counted, committed or not.
func (c *Cluster) commonEnd(r *Replica) int64 {
	r.Agree()
	leader := c.leaderOf(r.Partition, r.Epoch)
	if leader == nil || leader == r {
		return r.Written
	}
	if !leader.Agree() || r.AgreedCommit != leader.AgreedCommit {
		return r.AgreedEnd()
	}
	i, j := r.Agreed, leader.Agreed
	for i < len(r.Slots) && j < len(leader.Slots) && r.Slots[i].Batch == leader.Slots[j].Batch {
		i++
		j++
	}
	if i == 0 {
		return r.LogStart
	}
	return r.At(i - 1).Next
}

// leaderOf is the replica that leads in an epoch, nil if none does now.
func (c *Cluster) leaderOf(p *Partition, epoch int32) *Replica {
	for _, r := range p.Replicas {
		if r.Role == Leading && r.Epoch == epoch {
			return r
		}
	}
	return nil
}
