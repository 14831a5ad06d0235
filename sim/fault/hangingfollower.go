package fault

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// More requests than a broker keeps in memory for all clients together, over several connections.
const (
	floodLinks    = 5
	floodRequests = 14 // on each link
	floodBytes    = 1_000_000
)

// neighbourWithin is how long a request may take that does not wait for a follower which hangs.
const neighbourWithin = 2 * time.Second

// hang stops a follower of a new topic, and begins to write to that topic and to another one.
func (c *Chaos) hang(s *Strike, n *cluster.Node) {
	leader := c.neighbourOf(n)
	if leader == nil || !c.isCalm(s) || !c.claim(s, "process "+n.Name) || !c.claim(s, "pause "+n.Name) {
		return
	}
	c.callOperator()
	waits, free := c.scratch(), c.scratch()
	waits.Name, waits.Partitions, waits.Replicas = s.topicName(0), 1, fmt.Sprintf("%d,%d", leader.ID, n.ID)
	free.Name, free.Partitions, free.Replicas = s.topicName(1), 1, fmt.Sprint(leader.ID)
	waits.SegmentBytes, free.SegmentBytes = 0, 0
	if c.plan.Options.Tier.CopyQuota > 0 { // a copy of the flood would use up many minutes of it
		waits.Tiered, waits.LocalRetention = false, 0
	}
	c.createOnce(s, free, func() {
		c.createOnce(s, waits, func() {
			n.Loop.Pause()
			s.did, s.undo = happened, n.Loop.Resume
			c.flood(leader, event.Partition{Topic: waits.Name})
			c.visit(s, leader, event.Partition{Topic: free.Name}, 0)
		})
	})
}

// neighbourOf is another broker; nil if there is none.
func (c *Chaos) neighbourOf(n *cluster.Node) *cluster.Node {
	for _, other := range c.cluster.Machines {
		if other != n && other.IsBroker() {
			return other
		}
	}
	return nil
}

// createOnce creates a topic and goes on if that succeeds and nothing else is wrong.
func (c *Chaos) createOnce(s *Strike, t *schedule.TopicOptions, then func()) {
	req, code := client.CreateRequest(t, c.operator.Timeout)
	c.operator.AskOnce(c.livingBroker(), req, func(resp kmsg.Response, err error) {
		if err == nil && code(resp) == 0 && !s.Ended && c.isCalm(s) {
			then()
		}
	})
}

// flood sends a leader large records, and waits for no answer before the next.
func (c *Chaos) flood(leader *cluster.Node, p event.Partition) {
	req := client.ProduceOne(p, -1, time.Minute, c.operator.Loop.UnixMilli(), []string{strings.Repeat("x", floodBytes)})
	for range floodLinks {
		l := &client.Link{Client: c.operator.Client, Broker: leader.ID}
		for range floodRequests {
			c.operator.SendOn(l, req, time.Minute, client.AskerFunc(func(kmsg.Response, error) {}), false)
		}
	}
}

// visit asks a leader for something that needs no follower, again and again, and judges how long that takes.
func (c *Chaos) visit(s *Strike, leader *cluster.Node, p event.Partition, i int) {
	if s.Ended || !c.isCalm(s) {
		return
	}
	began := c.world.Now()
	req := firstRequests[i%len(firstRequests)](p, c.operator.Loop.UnixMilli())
	c.operator.AskOnce(leader.ID, req, func(kmsg.Response, error) {
		compared := c.checks.Compare(judge.LV)
		if took := c.world.Now().Sub(began); took > neighbourWithin && !s.Ended && c.wasCalm(s, began) {
			compared.Fail("P9", "it was sent at "+check.Seconds(began),
				"broker %d took %s for a %s of %s, which does not need the follower that hangs",
				leader.ID, took, kmsg.NameForKey(req.Key()), p)
		}
		c.world.After(LookEvery, func() { c.visit(s, leader, p, i+1) })
	})
}
