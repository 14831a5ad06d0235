package serve

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/run"
)

// Condition is something that a caller can wait for.
type Condition struct {
	// For is one of the names in Conditions.
	For string `json:"for" values:"conditions"`
	// Partition is "orders/0", or "orders" for all partitions of the topic. Of leader and isr empty
	// means all topics.
	Partition string `json:"partition,omitempty"`
	// Node is the broker that is to lead, as "n2"; empty: any.
	Node string `json:"node,omitempty"`
	// Group is a consumer group's id.
	Group string `json:"group,omitempty"`
	// Count is how many members the group is to have, or replicas an ISR. 0: some members, or all
	// replicas.
	Count int `json:"count,omitempty"`
	// Offset is what the group is to have committed in each partition, at least.
	Offset int64 `json:"offset,omitempty"`
	// Timeout is how much simulated time may pass. 0: a minute.
	Timeout Duration `json:"timeout,omitempty"`
	// Fault is the label of a fault that is to hit Count requests, or one if Count is 0.
	Fault string `json:"fault,omitempty"`
}

// Conditions are the names of what one can wait for, each with what it means.
var Conditions = [][2]string{
	{"well", "every broker is ready, every partition has a leader, and every ISR is full"},
	{"leader", "a partition has a live leader, which is node if that is given"},
	{"isr", "the ISR of a partition has all replicas, or count of them"},
	{"group", "a consumer group is stable, with count members if that is given"},
	{"committed", "a consumer group has committed an offset in a partition"},
	{"hits", "a fault of a client or of requests has hit count requests, or one"},
}

// Wait waits until a condition holds. Elections and followers take no time: until they are through
// time passes as fast as it can be simulated. What depends on clients takes as long as they do.
func (s *Server) Wait(ctx context.Context, c Condition) error {
	if err := c.check(); err != nil {
		return err
	}
	missing, err := c.missing()
	if c.For == "hits" {
		missing, err = s.hitsMissing(&c)
	}
	if err != nil {
		return err
	}
	if c.Node != "" {
		err := s.Do(func(l *run.Live) error {
			if l.Cluster().ByName(c.Node) == nil {
				return noNode(l, c.Node)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	timeout := time.Duration(c.Timeout)
	if timeout == 0 {
		timeout = s.waitTimeout
	}
	return s.wait(ctx, &waiter{missing: missing}, timeout)
}

// check finds what does not belong to the condition, or lacks.
func (c *Condition) check() error {
	isGroups := c.For == "group" || c.For == "committed"
	switch {
	case !slices.Contains(conditionNames(), c.For):
		return fmt.Errorf("there is no condition %q; there are: %s", c.For, strings.Join(conditionNames(), ", "))
	case isGroups && c.Group == "":
		return fmt.Errorf("%s needs the id of a group", c.For)
	case !isGroups && c.Group != "":
		return fmt.Errorf("%s takes no group", c.For)
	case c.For == "committed" && c.Partition == "":
		return fmt.Errorf("committed needs a partition, as in orders/0")
	case c.For == "hits" && c.Fault == "":
		return fmt.Errorf("hits needs the label of a fault")
	case c.For != "hits" && c.Fault != "":
		return fmt.Errorf("%s takes no fault", c.For)
	case (c.For == "group" || c.For == "well" || c.For == "hits") && c.Partition != "":
		return fmt.Errorf("%s takes no partition", c.For)
	case c.Node != "" && c.For != "leader":
		return fmt.Errorf("%s takes no node", c.For)
	case c.Count != 0 && c.For != "isr" && c.For != "group" && c.For != "hits":
		return fmt.Errorf("%s takes no count", c.For)
	case c.Offset != 0 && c.For != "committed":
		return fmt.Errorf("%s takes no offset", c.For)
	case c.Count < 0 || c.Offset < 0 || c.Timeout < 0:
		return fmt.Errorf("count, offset and timeout must not be negative")
	}
	return nil
}

func conditionNames() (names []string) {
	for _, known := range Conditions {
		names = append(names, known[0])
	}
	return names
}

// missing says what keeps the condition from holding.
func (c *Condition) missing() (func(l *run.Live) lack, error) {
	p, all, err := parsePartition(c.Partition)
	if err != nil {
		return nil, err
	}
	switch c.For {
	case "well":
		return func(l *run.Live) lack { return lack{what: l.Cluster().Ailment()} }, nil
	case "group":
		return c.groupMissing, nil
	case "leader":
		return eachPartition(p, all, c.leaderMissing), nil
	case "isr":
		return eachPartition(p, all, c.isrMissing), nil
	}
	return eachPartition(p, all, c.commitMissing), nil
}

// parsePartition reads "topic/partition"; all says that no partition is named.
func parsePartition(s string) (p event.Partition, all bool, err error) {
	topic, index, ok := strings.Cut(s, "/")
	if !ok {
		return event.Partition{Topic: topic}, true, nil
	}
	n, err := strconv.ParseInt(index, 10, 32)
	if err != nil || n < 0 || topic == "" {
		return p, false, fmt.Errorf("%q is not a partition such as orders/0", s)
	}
	return event.Partition{Topic: topic, Index: int32(n)}, false, nil
}

// eachPartition asks for one partition, for all of a topic, or for all. One that does not exist is
// what is missing.
func eachPartition(
	of event.Partition, all bool, missing func(*cluster.Cluster, *metadata.Partition) lack,
) func(*run.Live) lack {
	return func(l *run.Live) (first lack) {
		found := false
		img := l.Cluster().NewestImage()
		if img == nil {
			return lack{what: "no broker is alive"}
		}
		img.Partitions(func(p *metadata.Partition) bool {
			if k := p.Key(); k == of || all && (of.Topic == "" || of.Topic == k.Topic) {
				found = true
				first = missing(l.Cluster(), p)
			}
			return first.what == ""
		})
		switch {
		case found || of.Topic == "":
			return first
		case all:
			return lack{fmt.Sprintf("there is no topic %s", of.Topic), true}
		}
		return lack{fmt.Sprintf("there is no partition %s/%d", of.Topic, of.Index), true}
	}
}

func (c *Condition) leaderMissing(in *cluster.Cluster, p *metadata.Partition) lack {
	leader := in.ByID(p.Leader)
	switch {
	case leader == nil || !leader.Up():
		return lack{what: fmt.Sprintf("%s has no leader", p.Key())}
	case !run.LeaderIs(p.Key(), p.Leader)(in):
		return lack{what: fmt.Sprintf("%s does not know yet that it leads %s", leader.Name, p.Key())}
	case c.Node != "" && leader.Name != c.Node:
		return lack{what: fmt.Sprintf("%s leads %s, not %s", leader.Name, p.Key(), c.Node)}
	}
	return lack{}
}

func (c *Condition) isrMissing(_ *cluster.Cluster, p *metadata.Partition) lack {
	want := c.Count
	if want == 0 {
		want = len(p.Replicas)
	}
	if len(p.ISR) != want {
		return lack{what: fmt.Sprintf("the ISR of %s is %v, of replicas %v", p.Key(), p.ISR, p.Replicas)}
	}
	return lack{}
}

func (c *Condition) groupMissing(l *run.Live) lack {
	g := findGroup(l.Cluster(), c.Group)
	switch {
	case g == nil:
		return lack{fmt.Sprintf("there is no group %s", c.Group), true}
	case g.State != "Stable" || c.Count > 0 && g.Members != c.Count:
		return lack{fmt.Sprintf("group %s is %s with %d members", c.Group, g.State, g.Members), true}
	}
	return lack{}
}

func (c *Condition) commitMissing(in *cluster.Cluster, p *metadata.Partition) lack {
	g := findGroup(in, c.Group)
	if g == nil {
		return lack{fmt.Sprintf("there is no group %s", c.Group), true}
	}
	at := slices.IndexFunc(g.Offsets, func(o group.Committed) bool { return o.Partition == p.Key() })
	switch {
	case at < 0:
		return lack{fmt.Sprintf("group %s has committed nothing in %s", c.Group, p.Key()), true}
	case g.Offsets[at].Offset < c.Offset:
		return lack{fmt.Sprintf("group %s has committed offset %d in %s", c.Group, g.Offsets[at].Offset, p.Key()), true}
	}
	return lack{}
}

// groups are the consumer groups of all brokers.
func groups(in *cluster.Cluster) (all []group.Progress) {
	for _, n := range in.Machines {
		if n.Up() && n.Ready {
			all = append(all, n.Broker.Measure().Groups...)
		}
	}
	return all
}

func findGroup(in *cluster.Cluster, id string) *group.Progress {
	all := groups(in)
	at := slices.IndexFunc(all, func(g group.Progress) bool { return g.Group == id })
	if at < 0 {
		return nil
	}
	return &all[at]
}
