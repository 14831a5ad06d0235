package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Dynamic is what is set by broker keys while brokers run (KIP-226): for this broker, and for all of them.
type Dynamic struct {
	Broker, Cluster map[string]string
}

// clusterWideKeys are the broker keys that may be set while brokers run, for one of them or for all, sorted.
var clusterWideKeys = []string{
	"background.threads",
	"compression.gzip.level",
	"compression.lz4.level",
	"compression.type",
	"compression.zstd.level",
	"config.providers",
	"errors.deadletterqueue.auto.create.topics.enable",
	"errors.deadletterqueue.topic.name.prefix",
	"follower.fetch.last.tiered.offset.enable",
	"follower.replication.throttled.rate",
	"group.consumer.assignment.interval.ms",
	"group.coordinator.cached.buffer.max.bytes",
	"group.share.assignment.interval.ms",
	"group.streams.assignment.interval.ms",
	"leader.replication.throttled.rate",
	"log.cleaner.backoff.ms",
	"log.cleaner.dedupe.buffer.size",
	"log.cleaner.delete.retention.ms",
	"log.cleaner.io.buffer.load.factor",
	"log.cleaner.io.buffer.size",
	"log.cleaner.io.max.bytes.per.second",
	"log.cleaner.max.compaction.lag.ms",
	"log.cleaner.min.cleanable.ratio",
	"log.cleaner.min.compaction.lag.ms",
	"log.cleaner.threads",
	"log.cleanup.policy",
	"log.flush.interval.messages",
	"log.flush.interval.ms",
	"log.index.interval.bytes",
	"log.index.size.max.bytes",
	"log.local.retention.bytes",
	"log.local.retention.ms",
	"log.message.timestamp.after.max.ms",
	"log.message.timestamp.before.max.ms",
	"log.message.timestamp.type",
	"log.preallocate",
	"log.remote.copy.lag.bytes",
	"log.remote.copy.lag.ms",
	"log.retention.bytes",
	"log.retention.ms",
	"log.roll.jitter.ms",
	"log.roll.ms",
	KeyScrubRate,
	KeyScrubInterval,
	"log.segment.bytes",
	"log.segment.delete.delay.ms",
	"max.connection.creation.rate",
	"max.connections",
	"max.connections.per.ip",
	"max.connections.per.ip.overrides",
	"max.decompressed.message.bytes",
	"message.max.bytes",
	"metric.reporters",
	"min.insync.replicas",
	KeyMinISRConfirmed,
	"num.io.threads",
	"num.network.threads",
	"num.recovery.threads.per.data.dir",
	"num.replica.fetchers",
	"producer.id.expiration.ms",
	"remote.fetch.max.wait.ms",
	"remote.list.offsets.request.timeout.ms",
	"remote.log.index.file.cache.total.size.bytes",
	"remote.log.manager.copier.thread.pool.size",
	"remote.log.manager.copy.max.bytes.per.second",
	"remote.log.manager.expiration.thread.pool.size",
	"remote.log.manager.fetch.max.bytes.per.second",
	"remote.log.manager.follower.thread.pool.size",
	"remote.log.reader.threads",
	"remote.log.resume.timeout.ms",
	"replica.alter.log.dirs.io.max.bytes.per.second",
	"share.coordinator.cached.buffer.max.bytes",
	"transaction.partition.verification.enable",
	"unclean.leader.election.enable",
}

// perBrokerKeys are the broker keys that in Kafka may be set for a single running broker, sorted. All but CordonedLogDirs are about
// listeners, and cannot change here unless they have no effect.
var perBrokerKeys = []string{
	"cordoned.log.dirs",
	"listener.security.protocol.map",
	"listeners",
	"principal.builder.class",
	"sasl.enabled.mechanisms",
	"sasl.jaas.config",
	"sasl.kerberos.kinit.cmd",
	"sasl.kerberos.min.time.before.relogin",
	"sasl.kerberos.principal.to.local.rules",
	"sasl.kerberos.service.name",
	"sasl.kerberos.ticket.renew.jitter",
	"sasl.kerberos.ticket.renew.window.factor",
	"sasl.login.refresh.buffer.seconds",
	"sasl.login.refresh.min.period.seconds",
	"sasl.login.refresh.window.factor",
	"sasl.login.refresh.window.jitter",
	"sasl.mechanism.inter.broker.protocol",
	"ssl.cipher.suites",
	"ssl.client.auth",
	"ssl.enabled.protocols",
	"ssl.endpoint.identification.algorithm",
	"ssl.engine.factory.class",
	"ssl.key.password",
	"ssl.keymanager.algorithm",
	"ssl.keystore.certificate.chain",
	"ssl.keystore.key",
	"ssl.keystore.location",
	"ssl.keystore.password",
	"ssl.keystore.type",
	"ssl.protocol",
	"ssl.provider",
	"ssl.secure.random.implementation",
	"ssl.trustmanager.algorithm",
	"ssl.truststore.certificates",
	"ssl.truststore.location",
	"ssl.truststore.password",
	"ssl.truststore.type",
}

// dynamicOnlyKeys can be set while brokers run and not in their files, sorted by name.
var dynamicOnlyKeys = []Key{
	{Name: "follower.replication.throttled.rate", Type: Long, Default: "9223372036854775807", Max: anyLong, Doc: "Bytes per second that a broker fetches for the replicas in follower.replication.throttled.replicas."},
	{Name: "leader.replication.throttled.rate", Type: Long, Default: "9223372036854775807", Max: anyLong, Doc: "Bytes per second that a broker sends to followers for the replicas in leader.replication.throttled.replicas."},
	{
		Name: KeyMinISRConfirmed, Type: Boolean, Default: "false",
		Doc: "Whether an operator has chosen the cluster's min.insync.replicas=1, so that the " +
			"controller does not raise it. The controller sets this key with that value.",
	},
	{Name: "replica.alter.log.dirs.io.max.bytes.per.second", Type: Long, Default: "9223372036854775807", Max: anyLong, Doc: "Bytes per second that a broker copies between its log directories."},
}

// FindSettable returns the broker key of that name, be it settable in a file or only while brokers run, or nil.
func FindSettable(name string) *Key {
	if k := DescribedBroker(name); k != nil {
		return k
	}
	if k := FindListenerKey(name); k != nil {
		return k
	}
	if k := findIgnored(name); k != nil {
		own := *k
		own.Name = name
		return &own
	}
	return dynamicOnlyKeysByName[name]
}

// IsDynamic reports whether Kafka lets a broker key be set while brokers run.
func IsDynamic(name string) bool {
	_, clusterWide := slices.BinarySearch(clusterWideKeys, name)
	_, perBroker := slices.BinarySearch(perBrokerKeys, name)
	return clusterWide || perBroker || FindListenerKey(name) != nil || findIgnored(name) != nil
}

// CheckDynamic says what is wrong with setting a broker key while brokers run. A name that is no key of Kafka's is taken, as Kafka takes
// it: somebody may read it back.
func CheckDynamic(name, value string) error {
	_, perBroker := slices.BinarySearch(perBrokerKeys, name)
	switch {
	case name == CordonedLogDirs:
		return nil // only the broker itself knows its directories: see CheckCordoned
	case findIgnored(name) != nil:
		return checkIgnored(name, value)
	case perBroker && slices.Contains(storeKeys, name):
		return fmt.Errorf("%s can only be changed dynamically per listener: use "+
			"listener.name.NAME.%s", name, name)
	case perBroker, strings.HasPrefix(name, listenerPrefix) && !isDynamicOfListener(name):
		return fmt.Errorf("%s: listeners and their authentication settings cannot be changed "+
			"dynamically", name)
	}
	key := FindSettable(name)
	if key == nil {
		return nil
	}
	if !IsDynamic(name) {
		return fmt.Errorf("%s cannot be set while the broker runs", name)
	}
	if name == maxPerIPOverrides {
		_, err := parseByIP(value)
		return err
	}
	return key.Check(value)
}

// CheckDynamicDefault is CheckDynamic for the default of all brokers.
func CheckDynamicDefault(name, value string) error {
	if k := findIgnored(name); k != nil && !slices.Contains(clusterWideKeys, k.Name) {
		return fmt.Errorf("%s can only be changed dynamically for one broker: specify its id", name)
	}
	return CheckDynamic(name, value)
}

// findIgnored returns the key without effect that a name sets for one broker or listener, or nil.
func findIgnored(name string) *Key {
	rest, ofListener := strings.CutPrefix(name, listenerPrefix)
	if !ofListener {
		if slices.Contains(perBrokerKeys, name) && slices.Contains(inertKeys, name) {
			return DescribedBroker(name)
		}
		return nil
	}
	for _, key := range inertKeys {
		if strings.HasSuffix(rest, "."+key) && FindListenerKey(name) == nil {
			return DescribedBroker(key)
		}
	}
	return nil
}

// checkIgnored checks the value for a name that findIgnored knows. As in a file, a value that is
// meant to restrict clients cannot be ignored.
func checkIgnored(name, value string) error {
	key := findIgnored(name)
	for _, refused := range refusedKeys {
		if refused.name == key.Name && !isHarmless(strings.TrimSpace(value), refused.harmless) {
			return fmt.Errorf("%s: %s would have no effect, because Lockstep cannot load classes",
				name, value)
		}
	}
	return FindSettable(name).Check(value)
}

// isDynamicOfListener reports whether a listener's own key may change while the broker runs: a limit, or what its keys and certificates
// are read from.
func isDynamicOfListener(name string) bool {
	if FindListenerKey(name) == nil {
		return false
	}
	isOne := func(key string) bool { return strings.HasSuffix(name, "."+key) }
	return isOne(maxConnections) || isOne(maxConnectionRate) || slices.ContainsFunc(storeKeys, isOne)
}

// dynamicText is the effective value of a broker key that has a default, as its type writes it.
func (c *Config) dynamicText(key string, dynamic Dynamic) string {
	v, _ := c.BrokerValue(key, dynamic)
	return FindBroker(key).Normal(v)
}

func (c *Config) dynamicLong(key string, dynamic Dynamic) int64 {
	n, _ := strconv.ParseInt(c.dynamicText(key, dynamic), 10, 64) // checked when it was set
	return n
}
