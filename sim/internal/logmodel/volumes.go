package logmodel

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// A volume that is missing at start and comes back later takes nothing away for good: no loss is
// excused by it. What a node has written to the empty mount point meanwhile is gone with it, as
// with a disk.

// Unmounted says that a node that is down starts next without the volume that has some of its logs.
func (c *Cluster) Unmounted(node int32, has func(p event.Partition) bool, now scheduler.Instant) {
	c.Now = now
	n := c.Node(node)
	for _, r := range n.Replicas {
		if r == nil || !has(r.Partition.ID) || r.Away != nil {
			continue
		}
		c.remove(r, 0, Unmounted, "")
		away := *r
		*r = *newReplica(n, r.Partition)
		r.HadEnd, r.HadEpoch, r.dirty, r.Away = away.HadEnd, away.HadEpoch, away.dirty, &away
		if r.Partition == c.Metadata {
			n.votersAway, n.Voters = n.Voters, Voters{}
		}
	}
	c.harmLogs(c.Harms.Begin, harm.Unmounted, node, has)
}

// keep remembers a log as it is, for the time that its files are back.
func (c *Cluster) keep(r *Replica) {
	away := *r
	away.Slots, away.LastOf, away.Txns = slices.Clone(r.Slots), slices.Clone(r.LastOf),
		slices.Clone(r.Txns)
	r.Away, r.Node.votersAway = &away, Voters{
		slices.Clone(r.Node.Voters.sets), r.Node.Voters.CommittedIn,
	}
}

// Restored says that the metadata log of a node that is down is as it was before Damaged; or that
// it stays as the node has made it.
func (c *Cluster) Restored(node int32, asItWas bool, now scheduler.Instant) {
	c.Now = now
	c.Harms.EndAll(harm.Unmounted, harm.Node(node))
	if asItWas {
		log := harm.Dir(node, c.Metadata.Dir)
		c.Harms.EndAll(harm.Cut, log)
		c.Harms.Add(harm.Harm{Kind: harm.Reverted, Place: log})
	}
	r := c.Find(node, c.Metadata)
	switch {
	case r == nil || r.Away == nil:
	case asItWas:
		r.comeBack()
	default:
		r.Away = nil
	}
}

// comeBack makes the log what it was when its files went away.
func (r *Replica) comeBack() {
	last := *r // it may have been counted on until it died
	*r = *r.Away
	r.dirty, r.Away, r.Agreed = last.dirty, nil, 0
	r.HadEnd, r.HadEpoch = last.HadEnd, last.HadEpoch
	if r.Partition.ID == event.MetadataPartition {
		r.Node.Voters = r.Node.votersAway
	}
}

// Swapped says that a node has the disk of another one from now on, or its own again.
func (c *Cluster) Swapped(node int32, isOthers bool) {
	c.Harms.EndAll(harm.Swapped, harm.Node(node))
	if isOthers {
		c.Harms.Begin(harm.Harm{Kind: harm.Swapped, Place: harm.Node(node)})
	}
}

// Mounted says that the volume is back before the node's next start. The logs that it has are again
// what they were; of those that are elsewhere by now, too, the node has to find out which is the
// right one.
func (c *Cluster) Mounted(
	node int32, elsewhere func(p event.Partition) bool, now scheduler.Instant,
) {
	c.Now = now
	c.Harms.EndAll(harm.Unmounted, harm.Node(node))
	for _, r := range c.Node(node).Replicas {
		switch {
		case r == nil || elsewhere(r.Partition.ID):
			continue
		case r.Away == nil: // it was made on the mount point, which nobody can see any more
			c.remove(r, 0, Wiped, "")
			r.clear(0)
			r.Required = 0
			continue
		}
		c.remove(r, 0, Wiped, "")
		r.comeBack()
	}
}

// IsAway reports whether a voter has synced the log up to an offset on a volume that it does not
// have at the moment.
func (r *Replica) IsAway(offset int64) bool { return r.Away != nil && r.Away.Required >= offset }

// Replaced says that a node that is down has an empty disk in place of the one with some of its
// logs.
func (c *Cluster) Replaced(node int32, had func(p event.Partition) bool, now scheduler.Instant) {
	c.Now = now
	n := c.Node(node)
	for _, r := range n.Replicas {
		if r != nil && had(r.Partition.ID) {
			c.remove(r, 0, Wiped, "")
			r.clear(0)
			r.Required = 0
		}
	}
	if had(event.MetadataPartition) {
		n.Vote, n.Voters = Vote{Epoch: -1, Candidate: -1}, Voters{}
	}
	c.harmLogs(c.Harms.Add, harm.Wiped, node, had)
}

// Wiped says that a node that is down lost its whole disk.
func (c *Cluster) Wiped(node int32, now scheduler.Instant) {
	c.Replaced(node, func(event.Partition) bool { return true }, now)
}
