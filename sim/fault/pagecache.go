package fault

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/schedule"
)

// cacheRand is a fault's random stream for what the page cache does.
func (c *Chaos) cacheRand(s *Strike, n *cluster.Node) *rand.Rand {
	return c.world.Stream(c.plan.Seed, "cache/"+n.Name+"/"+s.Fault.Label)
}

// putInFolio decides how the page cache shows a corruption. Simulated segments are small, so a
// folio has only 1 to 16 sectors.
func (c *Chaos) putInFolio(s *Strike, x *corruption) {
	r, isCached := c.cacheRand(s, x.node), s.Fault.Size >= schedule.CorruptUnderCache
	if x.InFolio(512<<r.IntN(5), isCached); isCached {
		c.evictLater(r, x.node)
	}
}

// evictLater has a node's page cache drop its clean pages within 8 seconds, often much sooner.
func (c *Chaos) evictLater(r *rand.Rand, n *cluster.Node) {
	c.world.After(time.Duration(r.Int64N(int64(8*time.Second)>>r.IntN(8))), func() {
		if n.Forgetful { // the checkers still expect the lost bytes in its files
			return
		}
		for _, d := range n.Disks() {
			d.Evict()
		}
	})
}

// restartAfterFailedWrite is the operator's response to a bad sector that has failed an append or a
// truncation. The sector stays, and the broker must start with it.
func (c *Chaos) restartAfterFailedWrite(x *corruption) {
	if n := x.node; x.HasFailedWrite() && x.failedIn == 0 && n.Ready && n.IsOffline() {
		x.failedIn = n.Incarnation
		n.Restart()
	}
}

// HasFailedWrite reports whether a bad sector has failed a write of a node's running process.
// A damaged file counts too, because fileDamage checks why its node stops.
func (c *Chaos) HasFailedWrite(n *cluster.Node) bool {
	hasFailed := func(x *corruption) bool {
		return x.node == n && x.HasFailedWrite() && x.failedIn == 0
	}
	return slices.ContainsFunc(c.corruptions, hasFailed) ||
		c.harms.Covering(harm.DamagedFile, harm.Node(n.ID), harm.Now) != nil
}
