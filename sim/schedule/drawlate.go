package schedule

import (
	"math/rand/v2"
	"time"
)

// stuckRevocation is longer than any bound of a rebalance: only the coordinator can end the wait.
const stuckRevocation = 2 * time.Minute

// drawWraps has the sequences of every other idempotent producer wrap during the main phase. It
// runs when the seed has all its producers and partitions.
func (o *Options) drawWraps(r *rand.Rand) {
	partitions := 0
	for i := range o.Topics {
		partitions += o.Topics[i].Partitions
	}
	for i := range o.Producers {
		p := &o.Producers[i]
		if !p.Idempotent || r.IntN(2) == 0 {
			continue
		}
		batches := int(o.For/p.Interval) * max(p.Spread, 1) / max(partitions, 1)
		records := batches * (1 + p.Records) / 2 // that the producer sends to one partition
		p.Wrap = 1 + r.IntN(1+records*3/4)
	}
}

// drawLateMembers has the members of some groups revoke late, and commit for earlier assignments.
// Fewer groups without churn revoke late, because A9 checks more in a plain group. Their few
// rebalances are those that A6 times, so their members mostly get stuck.
func (o *Options) drawLateMembers(r *rand.Rand) {
	for i := range o.Groups {
		g := &o.Groups[i]
		g.Stale = r.IntN(4) > 0 && !g.Copies()
		if g.Churn == 0 {
			if r.IntN(3) == 0 {
				g.Revoke = pick(r, 2*g.Rebalance, stuckRevocation, stuckRevocation, stuckRevocation)
			}
			continue
		}
		if r.IntN(2) == 0 {
			g.Revoke = drawRevocation(r, g.Rebalance)
		}
		g.Cooperative = r.IntN(2) == 0 && g.Protocol != NativeProtocol && g.mayCooperate()
	}
	if c := &o.Cluster; c.Threads > 0 {
		if r.IntN(2) == 0 {
			c.ThreadRevoke = drawRevocation(r, time.Second)
		}
		c.ThreadStale = c.ThreadCommits * min(r.IntN(4), 1)
	}
}

// drawRevocation draws the longest delay of members: none of them, half of them, or nearly all miss
// the rebalance timeout.
func drawRevocation(r *rand.Rand, timeout time.Duration) time.Duration {
	return pick(r, timeout/2, 2*timeout, stuckRevocation)
}

// mayCooperate reports whether the members can use cooperative rebalancing. A static member that
// restarts causes no rebalance, so a partition that it was about to revoke would have no owner.
func (g *GroupOptions) mayCooperate() bool { return !g.Static && !g.Copies() }
