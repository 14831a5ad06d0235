package quorum

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I22, strays: recovered metadata may lack the creation or the reassignment that gave a broker a
// log. The broker must then set the log aside, because it may have the last copy of its records.

// stray is an in-sync replica that the recovered metadata does not know.
type stray struct {
	*logmodel.Replica
	removedBy  int32 // the node's incarnation that stopped hosting its records; 0: none has
	isSetAside bool
}

func (c *Checker) noteStrays(recovered *metadata.Image) {
	for _, p := range c.Partitions {
		reg := p.In(recovered)
		for _, r := range p.Replicas {
			isKnown := reg != nil && reg.HasReplica(r.Node.ID)
			if !isKnown && !p.Deleted && slices.Contains(p.Registration.ISR, r.Node.ID) {
				c.strays = append(c.strays, stray{Replica: r})
			}
		}
	}
}

func (c *Checker) onStrayEvent(r *logmodel.Replica, e *event.Event) {
	switch i := slices.IndexFunc(c.strays, func(s stray) bool { return s.Replica == r }); {
	case i < 0:
	case e.Kind == event.LogSetAside:
		c.strays[i].isSetAside = true
	case e.Kind == event.ReplicaRemoved && len(r.Slots) > 0:
		c.strays[i].removedBy = r.Node.Incarnation
	default: // it has no records, or the operator has assigned it again
		c.strays = slices.Delete(c.strays, i, i+1)
	}
}

// checkStrays leaves out a broker that has restarted, which may have interrupted the rename.
func (c *Checker) checkStrays(open *logmodel.Replica, _ inspect.Replica) {
	for _, s := range c.strays {
		n := open.Node
		if s.Node != n || s.removedBy != n.Incarnation {
			continue
		}
		if check := c.ledger.Compare(judge.I22); !s.isSetAside {
			check.Fail("P12", n.LastEnd(), "broker %d has not set aside its log of %s, which the "+
				"recovered metadata does not know", n.ID, s.Partition.ID)
		}
	}
}
