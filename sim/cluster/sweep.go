package cluster

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/schedule"
)

// withSweep adds what the client that sends every API needs: all group protocols, and internal
// topics that brokers can create in a small cluster. Other settings of the run stay as they are.
func withSweep(props []config.Property, o *schedule.Options) []config.Property {
	if o.Cluster.Sweep == 0 {
		return props
	}
	replicas := strconv.Itoa(min(o.Cluster.Brokers, 3))
	defaults := schedule.Properties([][2]string{
		{"offsets.topic.num.partitions", "1"},
		{"offsets.topic.replication.factor", replicas},
		{"transaction.state.log.num.partitions", "1"},
		{"transaction.state.log.replication.factor", replicas},
		{"transaction.state.log.min.isr", "1"},
		{"share.coordinator.state.topic.num.partitions", "1"},
		{"share.coordinator.state.topic.replication.factor", replicas},
		{"share.coordinator.state.topic.min.isr", "1"},
	})
	if o.IsSafe() && !o.HasKafkaDefaults() { // the brokers derive the replication
		defaults = slices.DeleteFunc(defaults, func(p config.Property) bool {
			return !strings.HasSuffix(p.Key, ".num.partitions")
		})
	}
	defaults = append(append(defaults, groupProperties(o)...), schedule.TransactionProperties()...)
	for i := range props {
		switch p := &props[i]; {
		case p.Key == "group.coordinator.rebalance.protocols" && o.Cluster.Metadata == 0:
			p.Value = "classic,consumer,streams"
		case p.Key == "ssl.principal.mapping.rules":
			p.Value = ownUserRule(DeniedHost) + p.Value
		}
	}
	return append(defaults, props...)
}

// DeniedHost is the host and the user of the sweep's connections that have no ACLs.
const DeniedHost = "sweep-denied"
