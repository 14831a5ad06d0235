package fault

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// retireNodes removes the nodes that permanent faults have taken, when the main phase ends. The
// final checks then apply to the survivors. They need a cluster that can work, so a node returns
// after all if the quorum or a partition cannot do without it.
func (c *Chaos) retireNodes() {
	for _, s := range c.Active {
		n := c.cluster.ByName(s.target)
		switch {
		case !s.Fault.Permanent || n == nil || n.Absent || !s.did():
		case c.survivesWithout(n):
			c.tell(s.Fault, "is permanent", n.Name)
			c.cluster.Retire(n)
		default:
			c.tell(s.Fault, "cannot be permanent: the cluster needs the node", n.Name)
		}
	}
}

// survivesWithout reports whether the other nodes have a majority of the voters, and for each
// partition min.insync.replicas replicas, of which one is running and in sync.
func (c *Chaos) survivesWithout(lost *cluster.Node) bool {
	stays := func(id int32) bool { return id != lost.ID && !c.cluster.ByID(id).Absent }
	isReady := func(id int32) bool { return stays(id) && c.cluster.ByID(id).IsServing() }
	voters, img := c.cluster.QuorumVoters(), c.cluster.NewestImage()
	survives := img != nil && 2*countIDs(voters, stays) > len(voters)
	// A student's rule may be the reason why there is no leader, and must not get the node back.
	hasRule := c.plan.Options.Rule.On()
	// Without a working controller, the next one may commit records that change the ISRs.
	controller := c.cluster.Controller()
	if !survives || (controller == nil || !isReady(controller.ID)) && !hasRule {
		return false
	}
	img.Partitions(func(p *metadata.Partition) bool {
		mayLead := slices.ContainsFunc(p.ISR, isReady) ||
			hasRule && slices.ContainsFunc(p.ELR, isReady)
		survives = countIDs(p.Replicas, stays) >= minISROf(&c.plan.Options, p) &&
			mayLead && !slices.Contains(p.Adding, lost.ID)
		return survives
	})
	return survives
}

func minISROf(o *schedule.Options, p *metadata.Partition) int {
	if t := o.Topic(p.Topic); t != nil {
		return min(t.MinISR, len(p.Replicas))
	}
	return 1
}

func countIDs(ids []int32, counts func(id int32) bool) (n int) {
	for _, id := range ids {
		if counts(id) {
			n++
		}
	}
	return n
}
