package verdict

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
)

// role is the part of a cluster that obeys a key.
type role int

const (
	brokers role = iota
	controllers
)

// obeyed are the keys of server.properties that a run takes over, and whose values count.
var obeyed = map[string]role{
	"default.replication.factor":               brokers,
	"min.insync.replicas":                      brokers,
	"unclean.leader.election.enable":           brokers,
	"log.flush.interval.messages":              brokers,
	"log.flush.interval.ms":                    brokers,
	"offsets.topic.replication.factor":         brokers,
	"transaction.state.log.replication.factor": brokers,
	"transaction.state.log.min.isr":            brokers,
	"replica.lag.time.max.ms":                  brokers,
	"replica.fetch.wait.max.ms":                brokers,
	"broker.heartbeat.interval.ms":             brokers,
	"broker.session.timeout.ms":                controllers,
	"controller.quorum.fetch.timeout.ms":       controllers,
	config.KeyDefaults:                         brokers,
	config.KeyFastFailover:                     controllers,
	config.KeyCoordination:                     brokers,
	config.KeyPipelining:                       brokers,
	config.KeyFetchPipelining:                  brokers,
	config.KeySilence:                          controllers,
	electionrule.Key:                           controllers,
}

const remoteMetadataReplicas = "rlmm.config.remote.log.metadata.topic.replication.factor"

// shaping are the keys that say which nodes a cluster has. Only numbers are kept of their values.
var shaping = []string{
	"node.id", "broker.id", "process.roles", "broker.rack",
	"controller.quorum.voters", "controller.quorum.bootstrap.servers", "zookeeper.connect",
}

// common are other keys by which a broker's file is known.
var common = []string{"log.dirs", "log.dir", "listeners", "num.partitions"}

// ofProducers are the keys of a producer that a run takes over.
var ofProducers = []string{"acks", "enable.idempotence", "request.timeout.ms", "transactional.id"}

// clientMarks are keys by which a client's file is known.
var clientMarks = append([]string{
	"batch.size", "bootstrap.servers", "buffer.memory", "delivery.timeout.ms",
	"key.serializer", "linger.ms", "value.serializer",
}, ofProducers...)

// workerMarks are keys that only files of Kafka Connect have.
var workerMarks = []string{
	"config.storage.topic", "key.converter", "offset.storage.file.filename", "offset.storage.topic",
}

// isServers reports whether only brokers and controllers have a key.
func isServers(key string) bool {
	_, isObeyed := obeyed[key]
	return isObeyed || slices.Contains(shaping, key) || slices.Contains(common, key)
}

// keyOf is a key as server.properties has it. Containers get it as a variable, such as
// KAFKA_MIN_INSYNC_REPLICAS or KAFKA_CFG_MIN_INSYNC_REPLICAS.
func keyOf(name string) string {
	rest, isVariable := strings.CutPrefix(name, "KAFKA_")
	if !isVariable || strings.ToUpper(rest) != rest {
		return name
	}
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(rest, "CFG_"), "_", "."))
}

// plain is a value without the quotes that it has in YAML.
func plain(value string) string {
	for _, quote := range []string{`"`, `'`} {
		if len(value) > 1 && strings.HasPrefix(value, quote) && strings.HasSuffix(value, quote) {
			return value[1 : len(value)-1]
		}
	}
	return value
}

// blanks are the marks by which a value is known that a tool has to fill in.
var blanks = []string{"${", "{{", "<%", "@@", "%(", "$("}

// isPlaceholder reports whether a tool has to fill in a value.
func isPlaceholder(value string) bool {
	for _, mark := range blanks {
		if strings.Contains(value, mark) {
			return true
		}
	}
	isTagged := strings.HasPrefix(value, "<") && strings.HasSuffix(value, ">")
	return isTagged || strings.HasPrefix(value, "$")
}

// fallback is what a placeholder says that it is for want of a value, as in ${REPLICAS:-3}.
func fallback(value string) (rest string, ok bool) {
	inner, isShell := strings.CutPrefix(value, "${")
	if !isShell || !strings.HasSuffix(inner, "}") {
		return "", false
	}
	_, rest, ok = strings.Cut(strings.TrimSuffix(inner, "}"), ":-")
	return rest, ok && !isPlaceholder(rest)
}
