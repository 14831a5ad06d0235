package fault

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// cram leaves a disk no space, and restarts its node after a while.
func (c *Chaos) cram(s *Strike, n *cluster.Node) {
	if !n.Up() || !c.claim(s, "process "+n.Name) || !c.claim(s, "disk "+n.Name) {
		return
	}
	c.fill(s, n)
	c.world.After(s.Fault.For/8, func() {
		switch {
		case s.Ended || !n.Up() || n.Stopping:
		case s.Fault.Size == 1:
			n.Restart()
		case s.Fault.Size == 2:
			c.stopCrammed(s, n)
		}
	})
}

// shutdownWithin is how long a controlled shutdown may take where nothing is wrong but a full disk.
const shutdownWithin = 15 * time.Second

// stopCrammed shuts a node down that waits for space, and starts it again.
func (c *Chaos) stopCrammed(s *Strike, n *cluster.Node) {
	began, broker := c.world.Now(), n.Broker
	n.ShutDown(func() {
		c.world.After(0, func() {
			if n.Stopping {
				n.Restart()
			}
		})
	})
	c.world.After(shutdownWithin, func() {
		compared := c.checks.Compare(judge.LV)
		if !s.Ended && n.Broker == broker && n.Stopping && c.health.Calm() <= began.Add(LookEvery) && c.health.HasHealthyQuorum() {
			compared.Fail("P9", "its shutdown was requested at "+check.Seconds(began),
				"broker %d, whose disk is full, has not shut down for %s", n.ID, shutdownWithin)
		}
	})
}

// Watch has the faults that last judge what must work in spite of them.
func (c *Chaos) Watch(now scheduler.Instant) {
	for _, s := range c.Active {
		if watch := blows[s.Fault.Kind].watch; !s.Ended && watch != nil && s.did() {
			watch(c, s, c.cluster.ByName(s.target), now)
		}
	}
}

// watchCrammed judges that a broker without space does not go on leading what a healthy member of
// the ISR could lead. It may lead again for a moment: a replica with a little space left follows,
// is in sync, and is elected.
func (c *Chaos) watchCrammed(s *Strike, n *cluster.Node, now scheduler.Instant) {
	health, o, img := c.health, &c.plan.Options.Cluster, c.cluster.NewestImage()
	led := s.led
	s.led = map[event.Partition]scheduler.Instant{}
	if img == nil || len(n.More) > 0 || !n.Up() || !n.Ready || n.Stopping || now == health.Calm() || !health.HasHealthyQuorum() {
		return
	}
	patience := 3*o.ReplicaLag/2 + o.Session + 2*AckWithin
	img.Partitions(func(p *metadata.Partition) bool {
		at := slices.IndexFunc(p.ISR, func(id int32) bool { return id != n.ID && health.IsHealthy(c.cluster.ByID(id)) })
		own := n.Broker.Replicas().Partition(p.Key())
		compared := c.checks.Compare(judge.LV)
		if p.Leader != n.ID || at < 0 || own == nil || own.Log() == nil || !own.Log().IsFull() {
			return true
		}
		since, known := led[p.Key()]
		if !known {
			since = now
		}
		s.led[p.Key()] = since
		if now.Sub(since) <= patience {
			return true
		}
		cause := "no fault began or ended after the one at " + check.Seconds(health.Calm())
		compared.Fail("P9", cause,
			"broker %d, whose disk is full, has led %s for %s, though broker %d is in sync",
			n.ID, p.Key(), patience, p.ISR[at])
		return false
	})
}
