package fault

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// createWithout shuts a broker down and creates a topic without it.
func (c *Chaos) createWithout(s *Strike, n *cluster.Node) {
	if !n.Up() || !n.IsBroker() || n.Stopping || !c.claim(s, "process "+n.Name) || !c.claim(s, "created-without") {
		return
	}
	c.callOperator()
	stopped := false
	n.ShutDown(func() {
		stopped = true
		c.world.After(0, func() {
			switch {
			case !n.Stopping: // another fault killed it meanwhile
			case s.Ended:
				n.Restart()
			default:
				n.Crash(false)
				session := c.plan.Options.Cluster.Session
				c.world.After(2*session, func() { c.mustCreate(s, s.topicName(0)) })
			}
		})
	})
	s.undo = func() {
		if stopped && !n.Up() {
			n.Start()
		}
	}
}

// topicName is that of the i-th topic of a fault, which no other has.
func (s *Strike) topicName(i int) string {
	label := strings.ReplaceAll(s.Fault.Label, "/", ".")
	if name := fmt.Sprintf("%s.%d", label, i); metadata.TopicNameFault(name) == "" {
		return name
	}
	return fmt.Sprintf("fault-%08x.%d", crc32.ChecksumIEEE([]byte(label)), i) // a label is any text
}

// mustCreate asks once for a topic of up to three replicas. A refusal breaks P9, unless something else than the stopped broker is wrong.
func (c *Chaos) mustCreate(s *Strike, name string) {
	if s.Ended || !c.isCalm(s) || c.anyCordoned() || !c.areRegistered() {
		return
	}
	began, t := c.world.Now(), c.scratch()
	session := c.plan.Options.Cluster.Session
	hears := began.Sub(c.health.Calm()) > 3*session/2 // one that stood still hears late of the broker that has stopped
	if began.Sub(c.health.ControllerSince()) < 2*session || !hears || c.anyFenced(s) {
		c.world.After(2*session, func() { c.mustCreate(s, name) }) // a new controller gives each broker its time to be heard
		return
	}
	t.Name = name
	req, code := client.CreateRequest(t, c.operator.Timeout)
	c.operator.AskOnce(c.livingBroker(), req, func(resp kmsg.Response, err error) {
		if err == nil {
			err = kerr.ErrorForCode(code(resp))
		}
		compared := c.checks.Compare(judge.LV)
		switch {
		case err == nil || err == kerr.TopicAlreadyExists: // a broker passes a request on again when it has heard nothing
			s.did = happened
		case !s.Ended && c.wasCalm(s, began):
			compared.Fail("P9", name+" was requested at "+check.Seconds(began),
				"no topic of %d replicas can be created while one broker is stopped: %v", t.RF, err)
		}
	})
}

// anyCordoned reports whether a living broker takes no new replicas, for its disk was full a moment ago.
func (c *Chaos) anyCordoned() (yes bool) {
	c.cluster.NewestImage().Brokers(func(b *metadata.Broker) bool {
		yes = yes || len(b.CordonedDirs) > 0 && !b.Fenced
		return !yes
	})
	return yes
}

// anyFenced reports whether a broker that a fault leaves alone is fenced, as it is for a while after it was cut off.
func (c *Chaos) anyFenced(s *Strike) (yes bool) {
	c.cluster.NewestImage().Brokers(func(b *metadata.Broker) bool {
		yes = yes || b.Fenced && !s.Strikes(schedule.NodeName(b.ID))
		return !yes
	})
	return yes
}

// areRegistered reports whether the cluster knows all brokers: one that was unregistered, and stopped before it registered again, can have no
// replica.
func (c *Chaos) areRegistered() bool {
	img := c.cluster.NewestImage()
	return !slices.ContainsFunc(c.cluster.Machines, func(n *cluster.Node) bool { return n.IsBroker() && img.Broker(n.ID) == nil })
}

// livingBroker is the first broker that runs.
func (c *Chaos) livingBroker() int32 {
	for _, n := range c.cluster.Machines {
		if n.IsBroker() && n.Up() && n.Ready && !n.Stopping {
			return n.ID
		}
	}
	return c.cluster.Machines[0].ID
}

// isCalm reports whether the cluster is well but for one fault: no other one is under way, the
// nodes that it leaves alone are well, and a node that serves clients is the active controller.
func (c *Chaos) isCalm(s *Strike) bool {
	for _, n := range c.cluster.Machines {
		if !s.Strikes(n.Name) && (!n.Up() || !n.Ready || n.Stopping || n.IsOffline()) {
			return false
		}
	}
	active := c.cluster.Controller()
	return active != nil && !c.Lasts(func(k *Strike) bool { return k != s })
}

// wasCalm reports whether it is calm, and was all the time since an instant.
func (c *Chaos) wasCalm(s *Strike, since scheduler.Instant) bool {
	return c.isCalm(s) && !slices.ContainsFunc(c.Active, func(k *Strike) bool { return k != s && k.EndedAt > since })
}

func (c *Chaos) useNewTopics(s *Strike, _ *cluster.Node) {
	if c.claim(s, "new-topics") {
		c.callOperator()
		c.createAndUse(s, 0)
	}
}

// The first requests to a new partition, in turn.
var firstRequests = []func(p event.Partition, now int64) kmsg.Request{
	func(p event.Partition, now int64) kmsg.Request {
		return client.ProduceOne(p, -1, client.FirstTimeout, now, []string{"first"})
	},
	func(p event.Partition, _ int64) kmsg.Request { return client.FetchOne(p) },
	func(p event.Partition, _ int64) kmsg.Request { return client.ListOne(p) },
	func(p event.Partition, _ int64) kmsg.Request { return client.MetadataOf(p.Topic) },
}

// mostNewTopics bounds how many a fault creates.
const mostNewTopics = 12

// createAndUse creates the i-th topic, or every third time gives the last one another partition, and uses it.
func (c *Chaos) createAndUse(s *Strike, i int) {
	if s.Ended || i == mostNewTopics {
		return
	}
	again := func() { c.world.After(20*time.Millisecond, func() { c.createAndUse(s, i+1) }) }
	t, known := c.scratch(), c.cluster.NewestImage()
	t.Name, t.Partitions = s.topicName(i-i%3), 1+i%3
	req, code := client.CreateRequest(t, c.operator.Timeout)
	if i%3 > 0 {
		req, code = client.PartitionsRequest(t.Name, t.Partitions, c.operator.Timeout)
	}
	c.operator.AskOnce(c.livingBroker(), req, func(resp kmsg.Response, err error) {
		p := event.Partition{Topic: t.Name, Index: int32(t.Partitions - 1)}
		if err != nil || code(resp) != 0 || !c.isLedByOneWhoKnows(p, known) {
			again()
			return
		}
		c.useNew(s, p, i, again)
	})
}

// isLedByOneWhoKnows reports whether a partition's leader has metadata that is not new any more,
// and knows the active controller. A leader that was cut off, or whose controller has lost its
// power, may not have heard of that yet.
func (c *Chaos) isLedByOneWhoKnows(p event.Partition, known *metadata.Image) bool {
	n, active := c.cluster.Leader(p), c.cluster.Controller()
	if n == nil || n.Broker == nil || n.Broker.Raft() == nil || known == nil || active == nil {
		return false
	}
	_, epoch := n.Broker.Raft().LeaderAndEpoch()
	return epoch == c.controllerEpoch() && n.Broker.Image().Offset() >= known.Offset()
}

// useNew sends a new partition its first request.
func (c *Chaos) useNew(s *Strike, p event.Partition, i int, done func()) {
	n := c.cluster.Leader(p)
	if n == nil || !c.isCalm(s) {
		done()
		return
	}
	began, reg := c.world.Now(), c.cluster.Registration(p)
	epoch := c.controllerEpoch()
	req := firstRequests[i%len(firstRequests)](p, c.operator.Loop.UnixMilli())
	c.operator.AskOnce(n.ID, req, func(resp kmsg.Response, err error) {
		if err == nil {
			err = kerr.ErrorForCode(firstError(resp))
		}
		compared := c.checks.Compare(judge.LV)
		s.did = happened
		// A controller that resigns may not have told the leader that the topic is committed.
		isUndisturbed := !s.Ended && c.wasCalm(s, began) && c.controllerEpoch() == epoch
		isUndisturbed = isUndisturbed && !c.needsSnapshot(n)
		if err != nil && isUndisturbed && isSame(reg, c.cluster.Registration(p)) {
			compared.Fail("P9", "it was sent at "+check.Seconds(began),
				"leader %d returned %v for the first %s to %s, which was just created",
				n.ID, err, kmsg.NameForKey(req.Key()), p)
		}
		done()
	})
}

// needsSnapshot reports whether the active controller's log no longer has a node's next metadata.
// A run's tiny chunks and pauses can make that snapshot take longer than a broker holds a request.
func (c *Chaos) needsSnapshot(n *cluster.Node) bool {
	start := c.cluster.Controller().Broker.Raft().Log().LogStartOffset()
	return n.IsServing() && n.Broker.Image().Offset() < start
}

// controllerEpoch is the epoch of the active controller. There must be one.
func (c *Chaos) controllerEpoch() int32 {
	return c.cluster.Controller().Broker.Controller().Epoch()
}

// isSame reports whether a partition has the leader that it had.
func isSame(before, now *metadata.Partition) bool {
	return before != nil && now != nil && before.Leader == now.Leader && before.LeaderEpoch == now.LeaderEpoch
}

// firstError is what the answer to one of firstRequests says of the partition.
func firstError(resp kmsg.Response) int16 {
	switch r := resp.(type) {
	case *kmsg.ProduceResponse:
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.FetchResponse:
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.ListOffsetsResponse:
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.MetadataResponse:
		return r.Topics[0].ErrorCode
	}
	panic(cluster.HarnessError(fmt.Sprintf("%T is not a response to a first request", resp)))
}
