package composefile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// identityMarks are variables that only a broker or a controller has.
var identityMarks = []string{
	"NODE_ID", "BROKER_ID", "PROCESS_ROLES", "LISTENERS", "ADVERTISED_LISTENERS",
	"ADVERTISED_HOST_NAME", "CONTROLLER_QUORUM_VOTERS", "CONTROLLER_QUORUM_BOOTSTRAP_SERVERS",
	"OFFSETS_TOPIC_REPLICATION_FACTOR",
}

// nodeMarks add the keys that an application may have for its topics. KAFKA_ZOOKEEPER_CONNECT is no
// mark, because tools have it too.
var nodeMarks = slices.Concat(identityMarks,
	[]string{"DEFAULT_REPLICATION_FACTOR", "MIN_INSYNC_REPLICAS", "NUM_PARTITIONS"})

var bootstrapMarks = []string{"BOOTSTRAP_SERVERS", "SPRING_KAFKA_BOOTSTRAP_SERVERS", "BROKERS"}

var brokerImage = regexp.MustCompile(
	`(^|/)((cp-|cp-enterprise-|kubernetes-)?kafka(-native)?|cp-server|confluent-local)([:@][^/]*)?$`)

// hasMark accepts a mark as a variable or as a key.
func hasMark(props []config.Property, marks []string) bool {
	return slices.ContainsFunc(props, func(p config.Property) bool {
		name := strings.TrimPrefix(strings.TrimPrefix(p.Key, "KAFKA_"), "CFG_")
		name = strings.ToUpper(strings.ReplaceAll(name, ".", "_"))
		return slices.Contains(marks, name) && p.Value != "ignored"
	})
}

// isApplication reports whether the settings connect to a cluster, and identify no node of it.
func isApplication(props []config.Property) bool {
	return hasMark(props, bootstrapMarks) && !hasMark(props, identityMarks)
}
