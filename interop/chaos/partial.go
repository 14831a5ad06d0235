package main

import (
	"math/rand/v2"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/netns"
)

// zoneFaults returns the ways to lose a zone.
func zoneFaults() []string { return []string{history.ZoneCrash, history.ZoneSilence} }

// linkFaults returns the ways to degrade a link.
func linkFaults() []string {
	return []string{history.LinkMTU, history.LinkLoss, history.LinkSlow, history.LinkOneWay}
}

// planZone loses a zone of two nodes, more often the one with the active controller.
func planZone(random *rand.Rand, kind string, controller int32) map[int32]fault {
	zone := pick(random, []int32{1, 2})
	if nodes, _ := splitByZone(cluster.Zone(controller)); len(nodes) == 2 && random.IntN(2) == 0 {
		zone = cluster.Zone(controller)
	}
	lost, rest := splitByZone(zone)
	f := fault{kind: kind, length: drawLength(random)}
	if kind == history.ZoneSilence {
		f.filter = netns.Filter{Peers: append(rest, netns.Clients), In: true, Out: true, Percent: 100}
	}
	return map[int32]fault{lost[0]: f, lost[1]: f}
}

// planLink degrades the link between a node and one of another zone, with which it replicates.
func planLink(random *rand.Rand, kind string, node int32) map[int32]fault {
	_, rest := splitByZone(cluster.Zone(node))
	// The receiver drops the packets: the kernel would report a drop at the sender to TCP.
	filter := netns.Filter{Peers: []int32{pick(random, rest)}, In: true, Percent: 100}
	switch kind {
	case history.LinkMTU:
		filter.AboveBytes = pick(random, []int{300, 600, 1400})
	case history.LinkLoss:
		filter.Out, filter.Percent = true, pick(random, []int{5, 20, 40})
	case history.LinkSlow:
		filter.Out, filter.AboveRate = true, pick(random, []int{2000, 3000})
	}
	return map[int32]fault{node: {kind: kind, length: drawLength(random), filter: filter}}
}

func splitByZone(zone int32) (inside, outside []int32) {
	for id := int32(1); id <= cluster.Size; id++ {
		if cluster.Zone(id) == zone {
			inside = append(inside, id)
		} else {
			outside = append(outside, id)
		}
	}
	return inside, outside
}
