package schedule

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// HasCoordination reports whether the brokers have replica.coordination.enable. A schedule without
// that property has Apache Kafka's rules.
func (o *Options) HasCoordination() bool {
	return strings.EqualFold(o.Property(config.KeyCoordination), "true")
}

// HasKafkaDefaults reports whether the keys that a schedule does not set have Apache Kafka's
// defaults. They do unless it sets defaults.profile.
func (o *Options) HasKafkaDefaults() bool {
	return o.Property(config.KeyDefaults) != config.DefaultsLockstep
}

// Value is a broker key's property, or else its default in the schedule's profile.
func (o *Options) Value(key string) string {
	return cmp.Or(o.Property(key), config.FindBroker(key).DefaultFor(o.HasKafkaDefaults()))
}

// IsSafe reports whether the run may use no waiver of unsafe settings.
func (o *Options) IsSafe() bool { return slices.Contains(strings.Split(o.Strict, ","), "unsafe") }

// coordination gives most seeds lockstepd's rules, and the others Apache Kafka's.
func (d *drawing) coordination(r *rand.Rand) {
	if r.IntN(8) > 0 {
		d.Options.setUnlessGiven(config.KeyCoordination, "true")
	}
}

// safeProperties replace what a seed has drawn. A key without a value keeps its default.
var safeProperties = []string{
	KeyRecoveryRule + "=", KeyRecoveryTimeout + "=", "producer.id.expiration.ms=",
	"unclean.leader.election.enable=", config.KeyCoordination + "=true",
	config.KeyDefaults + "=" + config.DefaultsLockstep,
	"default.replication.factor=3", "min.insync.replicas=2", "offsets.topic.replication.factor=3",
	"transaction.state.log.replication.factor=3", "transaction.state.log.min.isr=2",
	"share.coordinator.state.topic.replication.factor=3", "share.coordinator.state.topic.min.isr=2",
}

// safe changes a drawn schedule so that it has the safe settings, and may use no waiver of others.
func (d *drawing) safe(*rand.Rand) {
	o, c := &d.Options, &d.Options.Cluster
	o.Strict = strings.TrimSuffix("unsafe,"+o.Strict, ",")
	o.Unbounded, c.Brokers, c.Metadata, c.Admin.Features = false, max(c.Brokers, 3), 0, 0
	logs := []*TopicOptions{
		&o.Offsets, &o.Transactions.Log, &o.Shares.Log, &o.Shares.Letters, &o.Tier.Log,
	}
	for i := range o.Topics {
		logs = append(logs, &o.Topics[i])
	}
	for _, t := range logs {
		if t.RF != 3 {
			t.Replicas = ""
		}
		if t.Partitions > 0 {
			t.RF, t.MinISR, t.Unclean = 3, 2, false
		}
	}
	for i := range o.Producers {
		o.Producers[i].Acks, o.Producers[i].Idempotent = -1, true
	}
	if o.HasTransactions() {
		o.Transactions.Version = NewestTxnVersion
	}
	for i := range o.Txns {
		o.Txns[i].Old = false
	}
	for i := range o.Groups {
		o.Groups[i].Besides = false
	}
	for _, safe := range safeProperties {
		key, value, _ := strings.Cut(safe, "=")
		o.Properties = slices.DeleteFunc(o.Properties, func(p string) bool {
			return strings.HasPrefix(p, key+"=")
		})
		if value != "" {
			o.Properties = append(o.Properties, safe)
		}
	}
	d.Faults = slices.DeleteFunc(d.Faults, func(f Fault) bool {
		return f.isUnsafe() || f.Check(o) != nil
	})
}

// isUnsafe reports whether a fault leaves the safe settings, or exceeds their budget.
func (f *Fault) isUnsafe() bool {
	switch f.Kind {
	case UpdateFeatures, UpgradeCluster, OutageAndDisk, ReplacedMajority, LostMajority:
		return true
	}
	return f.Kind == ElectLeader && f.Size == 1
}
