package schedule

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// failureSizes are what seeds draw in place of the size of a way.
var failureSizes = map[Kind][]int64{
	PowerLoss: {0, 1}, Pause: {0, 1}, SlowLink: {100, 1 << 10}, DelayedLink: {20_000, 100_000},
	LossyLink: {2, 90},
}

// singleFailure draws a FailureCase with a short lag time. Each way is as likely as any other, and
// so is each sort of place, although most places are links.
func (d *drawing) singleFailure(r *rand.Rand) {
	way, topology := pick(r, failureWays...), pick(r, combinedControllers, separateControllers)
	sorts := slices.DeleteFunc([]shape{aNode, aRack, aLink, aDirection, allLinks},
		func(s shape) bool { return way.at&s == 0 })
	sort := pick(r, sorts...)
	places := slices.DeleteFunc(failurePlaces(zonedCluster(topology)),
		func(p failurePlace) bool { return p.shape != sort })
	c := FailureCase{topology, way.name, pick(r, places...).name}
	s := c.withLag(d.Seed, pick(r, 8*time.Second, 12*time.Second))
	d.Options, d.Faults = s.Options, s.Faults

	// Half of the faults meet the requests of a round under way.
	late := pick(r, 0, span{0, 10 * time.Millisecond}.draw(r))
	sizes, which := failureSizes[d.Faults[0].Kind], r.IntN(2)
	for i := range d.Faults {
		if d.Faults[i].At += late; sizes != nil {
			d.Faults[i].Size = sizes[which]
		}
	}
}

// lockstepdRules gives a seed the rules that P15 needs, unless a flag has chosen others.
func (d *drawing) lockstepdRules(*rand.Rand) {
	d.Options.setUnlessGiven(config.KeyCoordination, "true")
	d.Options.useFastFailover()
}
