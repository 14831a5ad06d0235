package schedule

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// Thin has producers make small batches, and not more often than once in an interval.
func (o *Options) Thin(interval time.Duration) {
	for i := range o.Producers {
		p := &o.Producers[i]
		p.Records, p.Size, p.Interval = 1, min(p.Size, 20), max(p.Interval, interval)
	}
}

// DropLateFaults forgets what never begins.
func (s *Schedule) DropLateFaults() {
	s.Faults = slices.DeleteFunc(s.Faults, func(f Fault) bool { return f.At >= s.Options.For })
}

func (s *Schedule) Earlier(d time.Duration) {
	for i := range s.Faults {
		s.Faults[i].At = max(s.Faults[i].At-d, 0)
	}
}

// KeepOperations leaves a producer the operations all[left].
func (s *Schedule) KeepOperations(all []Operation, left []int) {
	kept := make([][]int, len(s.Options.Producers))
	for _, i := range left {
		kept[all[i].Producer] = append(kept[all[i].Producer], all[i].Tick)
	}
	for i := range kept {
		s.Options.Producers[i].Keep = OperationsOf(kept[i]).String()
	}
}

// FewerBrokers leaves n; topics keep as many replicas as that allows.
func (s *Schedule) FewerBrokers(n int) {
	o := &s.Options
	o.Cluster.Brokers = n
	if o.Live.On() {
		o.Live.Brokers = strings.Join(o.Live.Addresses()[:n], ",")
		s.Inputs = slices.DeleteFunc(s.Inputs, func(in Input) bool { return in.Broker > n })
	}
	if o.Cluster.Combined {
		o.Cluster.Voters, o.Cluster.Controllers = min(o.Cluster.Voters, n), min(o.Cluster.Controllers, n)
	}
	for _, t := range append(o.TopicPointers(), &o.Tier.Log) {
		t.RF, t.MinISR = min(t.RF, n), min(t.MinISR, n)
	}
	s.Retarget()
}

// Retarget gives faults whose host is gone another one of its sort, and forgets those that have none.
// It also removes such hosts from their racks.
func (s *Schedule) Retarget() {
	hosts := HostNames(&s.Options)
	s.Options.Cluster.keepPlaced(hosts)
	for i := range s.Faults {
		f := &s.Faults[i]
		f.dropMissingFromSide(&s.Options)
		f.Peer = s.standInTarget(f.Peer, hosts)
		f.Target = s.standInTarget(f.Target, hosts)
		for _, text := range []*string{&f.On, &f.Until} {
			if name, place, ok := strings.Cut(*text, "@"); ok {
				*text = name + "@" + s.standInTarget(place, hosts)
			}
		}
	}
	s.Faults = slices.DeleteFunc(s.Faults, func(f Fault) bool {
		return f.Target == "" || f.Kind.HasPeer() && (f.Peer == "" || f.Target == f.Peer && f.Peer != RoleAny)
	})
}

// standInTarget does the same for a target that may be a role, as in "leader:t0/1".
func (s *Schedule) standInTarget(target string, hosts []string) string {
	p := ParsePlace(target)
	switch {
	case target == AllBrokers:
		return target
	case p.Role == "" && target != "":
		return standIn(target, hosts)
	case p.Partition.Topic == "":
		return target
	}
	t := s.Options.Topic(p.Partition.Topic)
	if t == nil && s.Options.Live.On() {
		return target // live clients have created it
	}
	if t == nil {
		t = &s.Options.Topics[0]
	}
	p.Partition = event.Partition{Topic: t.Name, Index: p.Partition.Index % int32(t.Partitions)}
	return p.String()
}

// Lines is how many lines of options a schedule has, see Line.
func (o *Options) Lines() int {
	return 1 + len(o.Topics) + len(o.Producers) + len(o.Consumers) + len(o.Groups) + len(o.Txns) + o.tierLines()
}

// Line is the fields of a schedule's n-th line of options: the cluster, then topics, producers, consumers, groups, transactional producers and tiered storage.
func (o *Options) Line(n int) []field {
	if n == 0 {
		return o.Cluster.fields()
	}
	n--
	if n < len(o.Topics) {
		return o.Topics[n].lineFields()
	}
	n -= len(o.Topics)
	if n < len(o.Producers) {
		return o.Producers[n].fields()
	}
	n -= len(o.Producers)
	if n < len(o.Consumers) {
		return o.Consumers[n].fields()
	}
	n -= len(o.Consumers)
	if n < len(o.Groups) {
		return o.Groups[n].fields()
	}
	n -= len(o.Groups)
	if n < len(o.Txns) {
		return o.Txns[n].fields()
	}
	return o.Tier.fields()
}

func (o *Options) tierLines() int {
	if o.HasTier() {
		return 1
	}
	return 0
}

// Become makes a fault one of another kind, that lasts at least so long.
func (s *Schedule) Become(i int, k Kind, least time.Duration) {
	f := &s.Faults[i]
	f.Label = s.freeLabel(k)
	if f.Kind == Split {
		f.Side = ""
	}
	if f.Kind.TakesMessage() {
		f.Message, f.Nth = "", 0
	}
	f.Kind, f.For, f.Peer, f.Size, f.Image, f.Rack = k, max(f.For, least), "", 0, 0, ""
	if k == PowerLoss {
		f.Size = 1
	}
}

// freeLabel is a label of the kind that no fault has.
func (s *Schedule) freeLabel(k Kind) string {
	for n := 0; ; n++ {
		label := fmt.Sprintf("%s/%d", k, n)
		if !slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Label == label }) {
			return label
		}
	}
}

// Clone copies a schedule: what is changed in the copy is not changed in s.
func (s *Schedule) Clone() *Schedule {
	c := *s
	c.Options.Cluster.Nodes = append([]NodeOptions(nil), s.Options.Cluster.Nodes...)
	c.Options.Cluster.Placements = slices.Clone(s.Options.Cluster.Placements)
	c.Options.Cluster.Distances = slices.Clone(s.Options.Cluster.Distances)
	c.Options.Topics = append([]TopicOptions(nil), s.Options.Topics...)
	c.Options.Producers = append([]ProducerOptions(nil), s.Options.Producers...)
	c.Options.Consumers = append([]ConsumerOptions(nil), s.Options.Consumers...)
	c.Options.Groups = append([]GroupOptions(nil), s.Options.Groups...)
	c.Options.Txns = append([]TxnOptions(nil), s.Options.Txns...)
	c.Options.Thresholds = slices.Clone(s.Options.Thresholds)
	c.Faults = append([]Fault(nil), s.Faults...)
	c.Inputs = append([]Input(nil), s.Inputs...)
	c.Checkers = slices.Clone(s.Checkers)
	return &c
}

// Operation is a producer's tick.
type Operation struct{ Producer, Tick int }

// standIn is the host itself, or the one of its sort (n, p, c) that its number means when there are fewer.
func standIn(host string, hosts []string) string {
	if slices.Contains(hosts, host) {
		return host
	}
	var sort []string
	for _, h := range hosts {
		if h[0] == host[0] {
			sort = append(sort, h)
		}
	}
	number := 0
	if _, err := fmt.Sscan(host[1:], &number); err != nil || len(sort) == 0 {
		return ""
	}
	return sort[number%len(sort)]
}
