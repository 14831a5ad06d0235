package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/netns"
)

// outage is history.Kill for all nodes at once.
const outage = "outage"

// commonFaults returns the kinds of fault that the old release must survive too.
func commonFaults() []string {
	return []string{history.Kill, history.Pause, history.Drop, history.Reject}
}

// fault is what happens to one node in a round.
type fault struct {
	kind          string
	delay, length time.Duration
	filter        netns.Filter
}

func (f fault) String() string {
	text := fmt.Sprintf("%s for %v", f.kind, f.length.Round(time.Second/10))
	if f.filter.Peers == nil {
		return text
	}
	direction := "from and to"
	if !f.filter.In {
		direction = "to"
	} else if !f.filter.Out {
		direction = "from"
	}
	packets := "packets"
	if f.filter.AboveBytes > 0 {
		packets += fmt.Sprintf(" above %d bytes", f.filter.AboveBytes)
	} else if f.filter.AboveRate > 0 {
		packets += fmt.Sprintf(" above %d bytes/s", f.filter.AboveRate)
	}
	return fmt.Sprintf("%s, %d%% of the %s %s hosts %v",
		text, f.filter.Percent, packets, direction, f.filter.Peers)
}

// plan draws the faults of a round, by node. It prefers the active controller, and adds an
// overlapping fault on another node to one round in three. A zone or a link fails alone.
func plan(random *rand.Rand, kind string, controller int32) map[int32]fault {
	faults := map[int32]fault{}
	if kind == outage {
		for node := range int32(cluster.Size) {
			faults[node+1] = draw(random, history.Kill, node+1)
		}
		return faults
	}
	if slices.Contains(zoneFaults(), kind) {
		return planZone(random, kind, controller)
	}
	node := 1 + random.Int32N(cluster.Size)
	if random.IntN(4) == 0 {
		node = controller
	}
	if slices.Contains(linkFaults(), kind) {
		return planLink(random, kind, node)
	}
	faults[node] = draw(random, kind, node)
	if random.IntN(3) == 0 {
		other := pick(random, others(node))
		second := draw(random, pick(random, commonFaults()), other)
		second.delay = time.Duration(random.Int64N(int64(faults[node].length)))
		faults[other] = second
	}
	return faults
}

// drawLength is mostly short. A few outlast the timeouts of sessions, transactions and the ISR.
func drawLength(random *rand.Rand) time.Duration {
	limit := pick(random, []time.Duration{1, 3, 3, 6, 6, 6, 12, 12, 20, 40}) * time.Second
	return limit/2 + time.Duration(random.Int64N(int64(limit/2)))
}

func draw(random *rand.Rand, kind string, node int32) fault {
	f := fault{kind: kind, length: drawLength(random)}
	if kind == history.Drop || kind == history.Reject {
		nodes, direction := others(node), random.IntN(4)
		peers := pick(random, [][]int32{
			nodes, slices.Concat(nodes, []int32{netns.Clients}),
			{netns.Clients}, {pick(random, nodes[:2]), pick(random, nodes[2:])},
		})
		f.filter = netns.Filter{
			Peers: peers, In: direction != 0, Out: direction != 1,
			Percent: pick(random, []int{20, 100, 100}), Reject: kind == history.Reject,
		}
	}
	return f
}

func others(node int32) []int32 {
	var nodes []int32
	for id := int32(1); id <= cluster.Size; id++ {
		if id != node {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }
