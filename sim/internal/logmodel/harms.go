package logmodel

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// Place is the replica's log in the record of harms.
func (r *Replica) Place() harm.Place { return harm.Dir(r.Node.ID, r.Partition.Dir) }

// Harm returns the newest harm of some kinds that the log has had since a time, or nil.
func (r *Replica) Harm(kinds harm.Kind, since scheduler.Instant) *harm.Harm {
	return r.Node.harms.Covering(kinds, r.Place(), since)
}

// HadDamagedSegment reports whether a fault has ever damaged a segment file of the log.
func (r *Replica) HadDamagedSegment() bool {
	return r.Node.harms.OfSegments(harm.DamagedFile, r.Place()) != nil
}

// onHarm lowers what the model expects of a log.
func (c *Cluster) onHarm(h *harm.Harm) {
	for _, r := range c.Node(h.Node).Replicas {
		switch {
		case r == nil || r.Partition.Dir != h.Dir:
		case h.Kind == harm.Purged: // as DeleteRecords does
			r.Partition.Start = max(r.Partition.Start, h.To)
			r.startAt(h.To)
		case h.Kind == harm.Cut:
			if r.Partition == c.Metadata {
				c.keep(r)
			}
			if r.Partition == c.Metadata && h.From == 0 {
				r.Node.Voters = Voters{} // they may have been in what is lost
			}
			r.Required = min(r.Required, r.endBelow(h.From))
		}
	}
}

// endCuts ends the cuts of a log that its node has opened, and reports whether it had any. The cuts
// of a log on a missing volume wait for its return.
func (r *Replica) endCuts() (had bool) {
	away := r.Harm(harm.Unmounted, harm.Now)
	for h := r.Harm(harm.Cut, harm.Now); h != nil; h = r.Harm(harm.Cut, harm.Now) {
		if away != nil && h.Began <= away.Began {
			break
		}
		r.Node.harms.End(h)
		had = true
	}
	return had
}

// harmLogs adds a harm for each of some logs of a node.
func (c *Cluster) harmLogs(
	add func(harm.Harm) *harm.Harm, kind harm.Kind, node int32, is func(event.Partition) bool,
) {
	for _, p := range c.Partitions {
		if (p == c.Metadata || c.Find(node, p) != nil) && is(p.ID) {
			add(harm.Harm{Kind: kind, Place: harm.Dir(node, p.Dir)})
		}
	}
}
