package verdict

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/sim/schedule"
)

// layout is which nodes of the simulated cluster a machine is, by its place in Setup.Machines.
type layout struct {
	combined bool
	nodes    [][]int32 // a broker's is the last
}

// layout gives each machine its nodes. The simulator has controllers that are brokers too, or that
// are nodes of their own. Where a cluster has both, or a disk dies, a machine with both roles is
// two nodes that share its fate: the simulator keeps the disks of controllers.
func (s *Setup) layout(t Trouble) (l layout) {
	l.combined = t != Disk && s.combined() == s.controllers()
	broker, voter := int32(1), int32(schedule.FirstVoter)
	if l.combined {
		broker, voter = int32(1+s.controllers()), 1 // the first brokers are the controllers
	}
	for _, m := range s.Machines {
		var nodes []int32
		if m.Controller {
			nodes = append(nodes, voter)
			voter++
		}
		if m.Broker && !(l.combined && m.Controller) {
			nodes = append(nodes, broker)
			broker++
		}
		l.nodes = append(l.nodes, nodes)
	}
	return l
}

// broker is the node of a machine that is a broker.
func (l *layout) broker(machine int) int32 { return l.nodes[machine][len(l.nodes[machine])-1] }

// replicaList is where replicas are as a schedule says it.
func (l *layout) replicaList(machines []int) string {
	var ids []string
	for _, m := range machines {
		ids = append(ids, strconv.Itoa(int(l.broker(m))))
	}
	return strings.Join(ids, ",")
}

// place has the controller's own rule say on which machines a partition's replicas are, the leader
// first. There are at most as many replicas as brokers.
func (s *Setup) place(r *rand.Rand, factor int) (machines []int) {
	var racks []string
	var brokers []int
	for i, m := range s.Machines {
		if !m.Broker {
			continue
		}
		brokers = append(brokers, i)
		if racks = append(racks, ""); s.RacksAreKnown {
			racks[len(racks)-1] = strconv.Itoa(m.Rack)
		}
	}
	placed, err := controller.Place(r, racks, factor)
	invariant.Check(err == nil, "%d replicas on %d brokers: %v", factor, len(brokers), err)
	for _, at := range placed {
		machines = append(machines, brokers[at])
	}
	return machines
}

// sharing are the machines that a trouble strikes if it strikes one of them.
func (s *Setup) sharing(t Trouble, struck int) []int {
	if !t.strikesRack() {
		return []int{struck}
	}
	var all []int
	for i, m := range s.Machines {
		if m.Rack == s.Machines[struck].Rack {
			all = append(all, i)
		}
	}
	invariant.Check(slices.Contains(all, struck), "machine %d is not in its own rack", struck)
	return all
}
