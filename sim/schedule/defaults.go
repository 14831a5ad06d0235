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

// IsSafe reports whether the run may use no waiver of other settings than the defaults.
func (o *Options) IsSafe() bool { return slices.Contains(strings.Split(o.Strict, ","), "unsafe") }

// coordination gives most seeds lockstepd's rules, and the others Apache Kafka's.
func (d *drawing) coordination(r *rand.Rand) {
	if r.IntN(8) > 0 {
		d.Options.setUnlessGiven(config.KeyCoordination, "true")
	}
}

// unsetByDefaults are the keys that a seed with the defaults does not set, whatever it has drawn.
var unsetByDefaults = []string{
	KeyRecoveryRule, KeyRecoveryTimeout, config.KeyVerifyFetches, "producer.id.expiration.ms",
	"log.flush.interval.messages", "unclean.leader.election.enable",
	"default.replication.factor", "min.insync.replicas", "offsets.topic.replication.factor",
	"transaction.state.log.replication.factor", "transaction.state.log.min.isr",
	"share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr",
}

// profile gives most seeds lockstepd's defaults. Some others have them only where their topics and
// properties are silent, like a cluster whose operator has chosen fewer replicas. The rest has
// Apache Kafka's.
func (d *drawing) profile(r *rand.Rand) {
	v := &d.variant
	isKafka := v.Model == config.RuleKafka || v.Model == "" && d.copiesUnsyncedTopic()
	needsOthers := isKafka || v.Rule == config.RuleKafka || v.Unbounded ||
		slices.ContainsFunc(d.Faults, func(f Fault) bool { return f.isUnsafe() })
	switch lot := r.IntN(16); {
	case v.Safe || lot < 10 && !needsOthers:
		d.defaults()
	case isKafka:
	case lot%3 == 0 || v.Model != "" || d.Options.Cluster.Metadata > 0 && lot%3 == 1:
		d.Options.setUnlessGiven(config.KeyDefaults, config.DefaultsLockstep)
	}
}

// copiesUnsyncedTopic reports whether a backup or a standby copies a topic that is meant to lose
// records with a power loss. lockstepd's defaults would keep them.
func (d *drawing) copiesUnsyncedTopic() bool {
	topics := d.Options.Topics
	if !CopiesCluster(d.Faults) || len(topics) == 0 {
		return false
	}
	last := topics[len(topics)-1]
	return last.RF == 1 && last.FlushMessages == 0
}

// defaults changes a drawn schedule so that it has lockstepd's defaults, and may use no waiver of
// other settings.
func (d *drawing) defaults() {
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
		if t != &o.Tier.Log { // the brokers create that one with its own value
			t.FlushMessages = 0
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
	o.Properties = slices.DeleteFunc(o.Properties, func(p string) bool {
		key, _, _ := strings.Cut(p, "=")
		isFlag := key == KeyRecoveryRule && d.variant.Rule != ""
		return slices.Contains(unsetByDefaults, key) && !isFlag || key == config.KeyCoordination
	})
	o.setUnlessGiven(config.KeyDefaults, config.DefaultsLockstep)
	o.setUnlessGiven(config.KeyCoordination, "true")
	o.setUnlessGiven(config.KeyJournalBytes, config.DefaultJournalBytes)
	d.Faults = slices.DeleteFunc(d.Faults, func(f Fault) bool {
		return f.isUnsafe() || f.Check(o) != nil
	})
}

// isUnsafe reports whether a fault leaves the defaults, or exceeds their budget.
func (f *Fault) isUnsafe() bool {
	switch f.Kind {
	case UpdateFeatures, UpgradeCluster, ReplacedMajority, LostMajority:
		return true
	}
	return f.Kind == ElectLeader && f.Size == 1
}
