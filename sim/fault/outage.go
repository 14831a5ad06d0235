package fault

import (
	"slices"

	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// outageAndDisk stops all nodes at once and replaces the disks of one. Each node returns at a random
// time before the end of the fault. The fault may exceed what min.insync.replicas tolerates: the
// checkers then allow the loss of the records that no surviving disk holds. A run with the defaults
// allows no loss, so there it takes only one disk at a time.
func (p *procedure) outageAndDisk(replaced *cluster.Node) bool {
	if !p.mayExceedBudget() || !p.mayReplace(replaced) {
		return false
	}
	if p.plan.Options.IsSafe() && !p.allows(p.strike, replaced) {
		return false
	}
	size, nodes := p.strike.Fault.Size, p.cluster.Present()
	way, rejoin := size%schedule.OutageWays, p.rejoinLater(replaced)
	for _, n := range nodes {
		stop(n, way)
	}
	replaced.ReplaceDisks(p.drawFormat())

	delays := p.drawDelays(len(nodes))
	switch at := slices.Index(nodes, replaced); size - way {
	case schedule.ReplacedReturnsFirst:
		delays[at] = 0
	case schedule.ReplacedReturnsLast:
		delays[at] = p.left()
	}
	p.start(nodes, delays, rejoin)
	return true
}

// mayExceedBudget refuses the fault unless any number of brokers may lose data.
func (p *procedure) mayExceedBudget() bool {
	p.strike.Refused = !p.mayLosePower
	return p.mayLosePower
}
