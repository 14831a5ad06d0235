package config

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// harmless says why ignoring a key loses no data, for each key without effect but lossyKeys.
var harmless = []struct{ why, patterns string }{
	{
		"tiered storage is built in, and uses the inter-broker listener",
		`remote.*.class.path remote.log.metadata.manager.listener.name`,
	},
	{"it is the name of a topic key", `remote.copy.lag.*`},
	{
		"it tunes the threads, retries or index cache of Kafka's tiered storage",
		`remote.*.thread.pool.size remote.log.manager.task.retry.* remote.log.index.file.cache.ttl.ms`,
	},
	{
		"it sizes threads, buffers, queues or responses",
		`*.threads num.recovery.threads.* num.replica.fetchers *.buffer.bytes *.cached.buffer.max.bytes
		queued.max.* *.purge.interval.requests *fetch.max.bytes *.fetch.snapshot.max.bytes
		socket.listen.backlog.size max.request.partition.size.limit *preallocate *.offload.enable
		internal.segment.bytes internal.metadata.max.batch.size.in.bytes *.compression.codec`,
	},
	{
		"it times retries, batching or periodic work",
		`*backoff* *.linger.ms *.max.retries *.retry.interval.ms *socket.timeout.ms request.timeout.ms
		socket.connection.setup.* initial.broker.registration.timeout.ms server.max.startup.time.ms
		*.checkpoint.interval.ms producer.id.expiration.check.interval.ms metadata.max.idle.interval.ms
		unclean.leader.election.interval.ms leader.imbalance.per.broker.percentage`,
	},
	{
		"it limits a rate",
		`*.throttled.rate *.io.max.bytes.per.second quota.*.default client.quota.callback.class`,
	},
	{
		"it delays the removal of files whose records are deleted already",
		`file.delete.delay.ms log.segment.delete.delay.ms internal.metadata.delete.delay.millis`,
	},
	{
		"it keeps history of the metadata log that a snapshot replaces",
		`metadata.max.retention.* metadata.log.segment.ms metadata.log.max.snapshot.interval.ms`,
	},
	{
		"it concerns metrics, logging or descriptions",
		`*metrics.* metric.reporters auto.include.jmx.reporter controller.performance.* request.logger
		group.streams.topology.description.plugin.class`,
	},
	{"it decides which member gets which work", `*.assignors *.warmup.replicas`},
	{
		"it concerns access and stores nothing; values that would widen access are rejected",
		`sasl.* ssl.* security.providers principal.builder.class *.policy.class.name`,
	},
	{
		"Kafka 4 ignores it, too",
		`inter.broker.protocol.version log.message.format.version log.message.downconversion.enable
		offsets.commit.required.acks reserved.broker.max.id`,
	},
	{"a node does not start on the feature levels that it permits", `unstable.*`},
}

func keysWithoutEffect() []string {
	names := slices.Clone(inertKeys)
	for _, k := range slices.Concat(BrokerKeys, TopicKeys, GroupKeys, ClientMetricsKeys) {
		if k.Inert {
			names = append(names, k.Name)
		}
	}
	return names
}

func TestEveryKeyWithoutEffectIsReviewed(t *testing.T) {
	open := slices.DeleteFunc(keysWithoutEffect(), func(name string) bool {
		return slices.ContainsFunc(lossyKeys, func(k lossyKey) bool { return k.name == name })
	})
	for _, group := range harmless {
		for _, pattern := range strings.Fields(group.patterns) {
			matches := func(name string) bool {
				ok, _ := path.Match(pattern, name)
				return ok
			}
			if !slices.ContainsFunc(keysWithoutEffect(), matches) {
				t.Errorf("no key without effect matches %s (%s)", pattern, group.why)
			}
			open = slices.DeleteFunc(open, matches)
		}
	}
	if len(open) > 0 {
		t.Errorf("can ignoring these keys lose data? Add them to lossyKeys or harmless: %v", open)
	}
}

func TestValuesThatCannotBeIgnoredAreRefused(t *testing.T) {
	const kafka = "org.apache.kafka.server.share."
	values := map[string]struct{ refused, accepted string }{
		"transaction.two.phase.commit.enable": {"true", "false"},
		"log.cleaner.threads":                 {"0", "4"},
		"group.share.persister.class.name":    {"com.example.Store", kafka + "persister.DefaultStatePersister"},
		"group.share.dlq.manager.class.name":  {"com.example.Letters", ""},
	}
	check := func(key, value string) error {
		c, _, err := Parse([]Property{{Key: key, Value: value}})
		if err != nil {
			t.Fatal(err)
		}
		return c.CheckIgnored()
	}
	for _, k := range lossyKeys {
		v := values[k.name]
		if err := check(k.name, v.refused); err == nil || !strings.HasPrefix(err.Error(), k.name+"="+v.refused) {
			t.Errorf("%s=%s: %v", k.name, v.refused, err)
		}
		if err := check(k.name, v.accepted); err != nil {
			t.Errorf("%s=%s: %v", k.name, v.accepted, err)
		}
	}
	for _, k := range inertShapes {
		if !k.Null && slices.Contains(inertKeys, k.Name) {
			if err := check(k.Name, k.Default); err != nil {
				t.Errorf("Kafka's default: %v", err)
			}
		}
	}
}
