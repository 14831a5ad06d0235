package serve

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Plain is a cluster as tests want it: as many brokers, which are controllers too, topics that come
// into being when they are used, and short timeouts, since nothing is far away.
func Plain(brokers int, seed uint64) *schedule.Schedule {
	c := schedule.DefaultCluster()
	c.Brokers, c.Voters = brokers, min(brokers, 3)
	if c.Voters == 2 {
		c.Voters = 1 // two would stop when either dies
	}
	c.Session, c.Heartbeat = 3*time.Second, 500*time.Millisecond
	c.ReplicaLag, c.QuorumTimeout = 10*time.Second, time.Second
	c.MaxLinkDelay, c.DiskSync = 100*time.Microsecond, time.Millisecond
	c.RetentionCheck = time.Second
	s := &schedule.Schedule{Scenario: "serve", Seed: seed, Options: schedule.Options{Cluster: c}}
	s.Options.For = time.Second // a recording says how long it was
	s.Options.Unbounded = true  // the test decides what dies
	factor := min(brokers, 3)
	for _, p := range []struct {
		key   string
		value any
	}{
		{"auto.create.topics.enable", true},
		{"default.replication.factor", factor},
		{"min.insync.replicas", max(1, factor-1)},
		{"offsets.topic.replication.factor", factor},
		{"offsets.topic.num.partitions", 3},
		{"transaction.state.log.replication.factor", factor},
		{"transaction.state.log.min.isr", max(1, factor-1)},
		{"transaction.state.log.num.partitions", 3},
		{"share.coordinator.state.topic.replication.factor", factor},
		{"share.coordinator.state.topic.min.isr", max(1, factor-1)},
		{"share.coordinator.state.topic.num.partitions", 3},
		{"internal.share.version", 2},
		{"group.initial.rebalance.delay.ms", 0},
		{"group.coordinator.rebalance.protocols", "classic,consumer"},
		{"offsets.retention.check.interval.ms", 1000},
	} {
		s.Options.Properties = append(s.Options.Properties, fmt.Sprintf("%s=%v", p.key, p.value))
	}
	return s
}

// Adopt gives a schedule that was made for simulated clients what live ones expect, where it does
// not say otherwise itself.
func Adopt(s *schedule.Schedule) *schedule.Schedule {
	s = s.Clone()
	s.Options.Live.Users = "" // they were another run's, and their passwords are not recorded
	own := s.Options.Properties
	s.Options.Properties = Plain(s.Options.Cluster.Brokers, s.Seed).Options.Properties
	if s.Options.Cluster.Threads > 0 {
		s.Set("group.coordinator.rebalance.protocols=classic,consumer,streams")
	}
	s.Set(own...)
	return s
}

// AddTopic has a cluster begin with a topic. The properties of its brokers say what is not said here, as
// for topics that clients create; 0 partitions are num.partitions.
func AddTopic(s *schedule.Schedule, name string, partitions int) {
	number := func(key string) int {
		n, err := strconv.Atoi(strings.TrimSpace(s.Options.Property(key)))
		if err != nil {
			return 1 // Kafka's default; brokers refuse a value that is no number
		}
		return n
	}
	if partitions == 0 {
		partitions = number("num.partitions")
	}
	s.Options.Topics = append(s.Options.Topics, schedule.TopicOptions{
		Name: name, Partitions: partitions,
		RF: number("default.replication.factor"), MinISR: number("min.insync.replicas"),
		Unclean: strings.TrimSpace(s.Options.Property("unclean.leader.election.enable")) == "true",
	})
}

// SetProperties gives every broker properties, "key=value". One that no broker has is an error: it
// would change nothing.
func SetProperties(s *schedule.Schedule, properties ...string) error {
	for _, p := range properties {
		key, _, isProperty := strings.Cut(p, "=")
		if !isProperty || key == "" {
			return fmt.Errorf("%s is not KEY=VALUE", config.Quotable(p))
		}
		if !config.HasSettings([]config.Property{{Key: key}}) {
			return fmt.Errorf("no broker has the key %s", key)
		}
	}
	s.Set(properties...)
	return nil
}
