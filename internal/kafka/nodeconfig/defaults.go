// Package nodeconfig supplies the values that a node's configuration leaves open: the settings in
// which a small cluster differs from Kafka's defaults, and the values of config providers.
package nodeconfig

import (
	"strconv"

	"github.com/lockstep/lockstep/core/config"
)

// InternalTopics returns the settings with which a cluster of so many brokers can create and write
// all internal topics. With Kafka's defaults a single node serves no groups and no transactions.
func InternalTopics(brokers int, origin string) []config.Property {
	factor := min(brokers, 3)
	replicas, minISR := strconv.Itoa(factor), strconv.Itoa(max(1, factor-1))
	return []config.Property{
		{Key: "offsets.topic.replication.factor", Value: replicas, Origin: origin},
		{Key: "transaction.state.log.replication.factor", Value: replicas, Origin: origin},
		{Key: "transaction.state.log.min.isr", Value: minISR, Origin: origin},
		{Key: "share.coordinator.state.topic.replication.factor", Value: replicas, Origin: origin},
		{Key: "share.coordinator.state.topic.min.isr", Value: minISR, Origin: origin},
	}
}

// Development returns InternalTopics, and lets a new group start without waiting for more members.
func Development(brokers int, origin string) []config.Property {
	noDelay := config.Property{Key: "group.initial.rebalance.delay.ms", Value: "0", Origin: origin}
	return append(InternalTopics(brokers, origin), noDelay)
}
