package fault

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ofPartition is what an operator does about a partition. It counts when it was granted and changed something.
func ofPartition(does func(c *Chaos, s *Strike, p event.Partition, reg *metadata.Partition)) begin {
	return func(c *Chaos, s *Strike, _ *cluster.Node) {
		c.callOperator()
		p := schedule.ParsePlace(s.Fault.Target).Partition
		if reg := c.cluster.Registration(p); reg != nil {
			does(c, s, p, reg)
		}
	}
}

// moveLogDir asks the broker itself, again and again while the fault lasts: it may be down, or about to make the replica.
func (c *Chaos) moveLogDir(s *Strike, p event.Partition, reg *metadata.Partition) {
	n := c.cluster.ByID(reg.Replicas[int(s.Fault.Size)%len(reg.Replicas)])
	if n == nil || len(n.More) == 0 {
		return
	}
	req, code := client.MoveLogDirRequest(p, n.OtherDir(p))
	c.wish(s, client.Wish{Req: req, Code: code, To: func() int32 { return n.ID }})
}

// callOperator has the operator there, from the first time on that there is something to do.
func (c *Chaos) callOperator() {
	if c.operator == nil {
		c.operator = client.NewOperator(c.clients)
	}
}

// wish asks for something while the fault lasts; the fault has had an effect if it is granted.
func (c *Chaos) wish(s *Strike, w client.Wish) {
	if w.Over == nil {
		w.Over = s.isOver
	}
	done := w.Done
	w.Done = func(ok bool) {
		if ok {
			s.did = happened
		}
		if done != nil {
			done(ok)
		}
	}
	s.Claims = append(s.Claims, "operator "+s.Fault.Label)
	c.operator.Ask(w)
}

func (s *Strike) isOver() bool { return s.Ended }

func (c *Chaos) electLeader(s *Strike, p event.Partition, _ *metadata.Partition) { c.elect(s, p) }

// elect has the preferred leader of a partition lead it as soon as that can be. If it leads
// already, another replica becomes the preferred one: so operators move leaders. With the size 2 that
// is so, too, where the preferred one cannot lead now. In an unclean election any replica may win, if
// the topic allows that and has no leader.
func (c *Chaos) elect(s *Strike, p event.Partition) {
	o, reg := c.plan.Options.Topic(p.Topic), c.cluster.Registration(p)
	if s.Ended || reg == nil || len(reg.Replicas) < 2 {
		return
	}
	unclean := s.Fault.Size == 1 && o != nil && o.Unclean && reg.Leader < 0
	isStuck := s.Fault.Size == schedule.ElectAnother && !c.mayLead(reg, reg.Replicas[0])
	if !unclean && (reg.Leader == reg.Replicas[0] || isStuck) && c.prefer(s, p, reg) {
		return
	}
	req, code := client.ElectRequest(p, unclean)
	c.wish(s, client.Wish{Req: req, Code: code, Done: func(ok bool) {
		if !ok {
			c.world.After(client.RetryBackoff, func() { c.elect(s, p) })
		}
	}})
}

// prefer makes a living follower the preferred leader of a partition, and then has it elected. It reports whether there is one.
func (c *Chaos) prefer(s *Strike, p event.Partition, reg *metadata.Partition) bool {
	at := slices.IndexFunc(reg.Replicas, func(id int32) bool { return id != reg.Leader && c.mayLead(reg, id) })
	if at < 0 || !c.claim(s, "assignment of "+p.String()) {
		return false
	}
	replicas := slices.Clone(reg.Replicas)
	replicas[0], replicas[at] = replicas[at], replicas[0]
	req, code := client.ReassignRequest(p, replicas)
	c.operator.Ask(client.Wish{Req: req, Code: code, Over: s.isOver, Done: func(bool) { c.elect(s, p) }})
	return true
}

// mayLead reports whether a replica is in sync, and its broker alive.
func (c *Chaos) mayLead(reg *metadata.Partition, id int32) bool {
	return slices.Contains(reg.ISR, id) && c.cluster.ByID(id).Up()
}

// reassign moves a replica to a broker that has none, or changes the order if all have one: then the preferred leader moves. One
// that is not through at the end is taken back.
func (c *Chaos) reassign(s *Strike, p event.Partition, reg *metadata.Partition) {
	if !c.claim(s, "assignment of "+p.String()) {
		return
	}
	req, code := client.ReassignRequest(p, c.otherReplicas(reg, s.Fault.Size))
	c.wish(s, client.Wish{Req: req, Code: code})
	s.undo = func() {
		if s.Fault.Size%2 == 1 { // else it goes on
			req, code := client.ReassignRequest(p, nil)
			c.operator.Ask(client.Wish{Req: req, Code: code})
		}
	}
}

func (c *Chaos) otherReplicas(reg *metadata.Partition, size int64) []int32 {
	replicas := slices.Clone(reg.Replicas)
	free := c.brokersWithout(reg)
	at := int(size/2) % len(replicas)
	if len(free) == 0 {
		return append(replicas[at:], replicas[:at]...)
	}
	replicas[at] = free[int(size/16)%len(free)]
	return replicas
}

// alterConfig changes a setting and takes it back at the end.
func (c *Chaos) alterConfig(s *Strike, p event.Partition, _ *metadata.Partition) {
	topic := p.Topic
	o := c.plan.Options.Topic(topic)
	k := &client.Settings[int(s.Fault.Size)%len(client.Settings)]
	if o == nil || config.IsInternal(topic) || k.Value(o) == k.Normal(o) || !c.claim(s, k.Key+" of "+topic) {
		return
	}
	undo := func() {
		req, code := client.ConfigRequest(topic, k.Key, k.Text(k.Normal(o)))
		c.operator.Ask(client.Wish{Req: req, Code: code})
	}
	isAnswered, isOver := false, false
	req, code := client.ConfigRequest(topic, k.Key, k.Text(k.Value(o)))
	c.wish(s, client.Wish{Req: req, Code: code, Done: func(bool) {
		if isAnswered = true; isOver {
			undo()
		}
	}})
	s.undo = func() { // not before the answer: both could take effect at once, in whichever order
		if isOver = true; isAnswered {
			undo()
		}
	}
}

// maxPartitions is how many partitions a topic is given at most.
const maxPartitions = 8

func (c *Chaos) addPartitions(s *Strike, of event.Partition, _ *metadata.Partition) {
	topic := of.Topic
	img := c.cluster.NewestImage()
	count := 0
	img.Partitions(func(p *metadata.Partition) bool {
		if p.Key().Topic == topic {
			count++
		}
		return true
	})
	if count += int(s.Fault.Size); count > maxPartitions || config.IsInternal(topic) { // groups would move
		return
	}
	req, code := client.PartitionsRequest(topic, count, c.operator.Timeout)
	c.wish(s, client.Wish{Req: req, Code: code})
}

// tieredScratchPause is the time between the writes to a tiered scratch topic, and its segment.ms.
const tieredScratchPause = 200 * time.Millisecond

// scratch is the topic that operators create and delete.
func (c *Chaos) scratch() *schedule.TopicOptions {
	rf := min(3, c.plan.Options.Cluster.Brokers)
	t := &schedule.TopicOptions{Name: "scratch", Partitions: 2, RF: rf, MinISR: 1, SegmentBytes: 16 << 10}
	if c.plan.Options.IsSafe() {
		t.MinISR = min(2, rf)
	}
	if c.plan.Options.HasTier() {
		t.Tiered, t.SegmentTime, t.LocalRetention = true, tieredScratchPause, tieredScratchPause
	}
	return t
}

// recreate creates a topic, writes to it, deletes it and begins anew.
func (c *Chaos) recreate(s *Strike, _ *cluster.Node) {
	c.callOperator()
	if s.left = s.Fault.Size; c.claim(s, "scratch") {
		c.create(s, s.Fault.Size)
	}
}

func (c *Chaos) create(s *Strike, times int64) {
	req, code := client.CreateRequest(c.scratch(), c.operator.Timeout)
	c.wish(s, client.Wish{Req: req, Code: code, Done: func(bool) {
		for i := range c.scratch().Partitions {
			c.writeScratch(s, event.Partition{Topic: c.scratch().Name, Index: int32(i)}, times)
		}
		c.world.After(s.Fault.For/time.Duration(2*max(s.Fault.Size, 1)), func() { c.drop(s, times) })
	}})
}

// writeScratch sends a few records to the leader of a partition of the topic, until it has taken
// them or others are to be written. A tiered topic gets more, so that it has remote segments.
func (c *Chaos) writeScratch(s *Strike, p event.Partition, times int64) {
	again := func() { c.world.After(client.RetryBackoff/4, func() { c.writeScratch(s, p, times) }) }
	n := c.cluster.Leader(p)
	switch {
	case s.Ended || s.left != times:
		return
	case n == nil:
		again()
		return
	}
	req := client.ProduceOne(p, -1, time.Second, c.operator.Loop.UnixMilli(), []string{"a", "b", "c"})
	c.operator.Send(n.ID, req, c.operator.Timeout, client.AskerFunc(func(resp kmsg.Response, err error) {
		if err != nil || resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode != 0 {
			again()
		} else if c.plan.Options.HasTier() {
			c.world.After(tieredScratchPause, func() { c.writeScratch(s, p, times) })
		}
	}), false)
}

// drop deletes the topic, and begins anew if it is to be created more often.
func (c *Chaos) drop(s *Strike, times int64) {
	req, code := client.DeleteRequest(c.scratch().Name, c.operator.Timeout)
	c.wish(s, client.Wish{Req: req, Code: code, Done: func(bool) {
		if s.left = times - 1; s.left > 0 && !s.Ended {
			c.create(s, s.left)
		}
	}})
}

// updateFeatures turns ELR off (KIP-966) and on again. The budget allows no loss of power or of a
// disk until the downgrade can no longer take effect, because ELR is what protects from them.
//
// If the first attempt at the downgrade is not granted, that time is unknown, and the budget
// allows no loss for the rest of the run:
//
//  1. The downgrade times out at a paused broker. Another broker grants the retry, and the upgrade.
//  2. The last member of an ISR loses power.
//  3. The paused broker resumes and forwards the first downgrade. The controller drops the ELR.
func (c *Chaos) updateFeatures(s *Strike, _ *cluster.Node) {
	c.callOperator()
	img := c.cluster.NewestImage()
	if img == nil || !hasELR(img) || c.budget.anyLost() || !c.claim(s, "features") {
		return
	}
	c.budget.downgrades++
	attempts, grants := 0, 0
	isOver := func() bool { // Ask calls it before each attempt
		attempts++
		return s.Ended
	}
	done := func(granted bool) {
		if granted {
			grants++
		}
		if grants == 2 && attempts == 1 {
			c.budget.downgrades--
		}
	}
	req, code := client.ELRRequest(0, client.UnsafeDowngrade)
	c.wish(s, client.Wish{Req: req, Code: code, Over: isOver, Done: done})
	s.undo = func() {
		req, code := client.ELRRequest(1, client.Upgrade)
		c.operator.Ask(client.Wish{Req: req, Code: code, Done: done})
	}
}

// unregister kills a broker and has the cluster forget it. The broker registers again when the
// fault ends. The last member of an ISR is spared, because no other replica could lead.
func (c *Chaos) unregister(s *Strike, n *cluster.Node) {
	if !n.Up() || !c.claim(s, "process "+n.Name) || !n.IsBroker() || c.isLastOfISR(n) {
		return
	}
	c.callOperator()
	n.Crash(false)
	asked := true
	req, code := client.UnregisterRequest(n.ID)
	c.wish(s, client.Wish{Req: req, Code: code, Done: func(bool) { asked = false }})
	s.undo = func() { c.startWhenAnswered(n, &asked) }
}

// startWhenAnswered starts a node when no request about it is under way any more.
func (c *Chaos) startWhenAnswered(n *cluster.Node, asked *bool) {
	if *asked {
		c.world.After(client.RetryBackoff, func() { c.startWhenAnswered(n, asked) })
		return
	}
	if !n.Up() {
		n.Start()
	}
}

func (c *Chaos) isLastOfISR(n *cluster.Node) bool {
	img := c.cluster.NewestImage()
	if img == nil {
		return true
	}
	last := false
	img.Partitions(func(p *metadata.Partition) bool {
		last = p.HasReplica(n.ID) && !slices.ContainsFunc(p.ISR, func(id int32) bool { return id != n.ID && c.cluster.ByID(id).Up() })
		return !last
	})
	return last
}
