package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A container cannot reach the port that its broker advertises for the host.
func TestAHealthCheckNeedsOnlyTheBootstrapServer(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 3)
	at := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", ports[i]) }
	single(t, "--set=listeners=PLAINTEXT://"+at(0)+",HOST://"+at(1)+",CONTROLLER://127.0.0.1:0",
		"--set=advertised.listeners=PLAINTEXT://"+at(0)+",HOST://"+at(2),
		"--set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT")
	toolUser{t, at(0)}.prints("kafka-broker-api-versions.sh", "Fetch(1): 4 to ")
	toolUser{t, at(1)}.prints("kafka-broker-api-versions.sh", "-> ERROR: unable to dial")
}

// An init container starts before the broker, and its commands run unchanged.
func TestToolsOfAnInitContainer(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 2)
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	u := toolUser{t, "PLAINTEXT://" + address}
	impatient := filepath.Join(t.TempDir(), "client.properties")
	write(t, impatient, "default.api.timeout.ms=300\n")
	u.fails("kafka-topics.sh --list --command-config "+impatient, "timed out after 300ms")
	u.fails("kafka-broker-api-versions.sh", "connection refused")
	created := make(chan struct{})
	go func() {
		defer close(created)
		u.prints("kafka-topics.sh --create --topic t --config retention.ms=5000", "Created topic t.")
	}()
	single(t, "--set", fmt.Sprintf("listeners=PLAINTEXT://%s,CONTROLLER://127.0.0.1:%d", address, ports[1]))
	<-created

	u.prints("kafka-cluster.sh cluster-id", "^Cluster ID: ")
	u.eventuallyPrints("kafka-topics.sh --alter --topic t --partitions 3", "^$")
	u.fails("kafka-topics.sh --alter --topic t --partitions 2", "INVALID_PARTITIONS")
	u.fails("kafka-topics.sh --alter --topic missing --partitions 2", "does not exist")
	u.prints("kafka-topics.sh --alter --if-exists --topic missing --partitions 2", "^$")
	u.eventuallyPrints("kafka-topics.sh --describe --topic t,missing", "PartitionCount: 3")
	u.prints("kafka-topics.sh --describe --topics-with-overrides", "retention.ms=5000$")

	const configs = "kafka-configs.sh "
	u.prints(configs+"--alter --user u --add-config producer_byte_rate=1024", "for user u.")
	u.prints(configs+"--alter --entity-type clients --entity-default --entity-type users --entity-name u "+
		"--add-config request_percentage=2.5", "Completed")
	u.eventuallyPrints(configs+"--describe --user u",
		"^Quota configs for user-principal 'u' are producer_byte_rate=1024.0$")
	u.eventuallyPrints(configs+"--describe --entity-type users --entity-type clients",
		"^Quota configs for user-principal 'u', the default client-id are request_percentage=2.5$")
	u.prints(configs+"--alter --user u --delete-config producer_byte_rate", "Completed")
	u.eventuallyPrints(configs+"--describe --entity-type users", "^$")
	u.fails(configs+"--alter --user u --add-config producer_byte_rate=1,SCRAM-SHA-256=[password=p]", "both")
	u.prints(configs+"--alter --broker-defaults --add-config max.connections=900", "default config for brokers")
	u.eventuallyPrints(configs+"--describe --entity-type brokers",
		"in the cluster are: | max.connections=900 sensitive=false")
	u.prints(configs+"--describe --broker 1 --all", "| node.id=1 sensitive=false")
	u.prints(configs+"--alter --broker-logger 1 --add-config org.apache.kafka.raft=WARN", "Completed")
	u.prints(configs+"--describe --broker-logger 1", "org.apache.kafka.raft=WARN")
}

func TestToolsShowWhatABrokerFailureAffects(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, longSession+"offsets.topic.num.partitions=1\nhttp.listeners=127.0.0.1:0\n")
	u := toolUser{t, nodes[0].addr()}
	const topics = "kafka-topics.sh --describe --exclude-internal "
	u.eventuallyPrints("kafka-cluster.sh list-endpoints", "| 3 127.0.0.1")
	u.eventuallyPrints("kafka-topics.sh --create --topic pair --replica-assignment 1:3 --config min.insync.replicas=2", "Created")
	u.eventuallyPrints("kafka-topics.sh --create --topic solo --replica-assignment 1", "Created")
	u.eventuallyPrints("kafka-topics.sh --alter --topic solo --partitions 2 --replica-assignment 1,3", "^$")
	u.eventuallyPrints(groupsTool+"--reset-offsets --group g --topic solo --to-earliest --execute", "g solo 1 0")
	u.prints(topics+"--under-replicated-partitions --unavailable-partitions --under-min-isr-partitions", "^$")
	u.prints(topics+"--at-min-isr-partitions --topic pair", "^Topic: pair Partition: 0 Leader: 1 Replicas: 1,3 Isr: 1,3 ")
	u.eventuallyPrints("kafka-metadata-quorum.sh describe --replication", "Follower")
	for _, p := range nodes { // two of them are standby controllers
		properties, err := os.ReadFile(filepath.Join(p.dir, "server.properties"))
		if err != nil {
			t.Fatal(err)
		}
		controller := regexp.MustCompile(`CONTROLLER://([\d.:]+)`).FindSubmatch(properties)[1]
		toolUser{t: t}.eventuallyPrints("kafka-metadata-quorum.sh describe --status --bootstrap-controller "+
			string(controller), `CurrentVoters: [{"id": 1`)
	}

	nodes[2].terminate()
	u.eventuallyPrints(topics+"--unavailable-partitions", "^Topic: solo Partition: 1 Leader: none")
	u.eventuallyPrints(topics+"--under-replicated-partitions --topic pair", "Replicas: 1,3 Isr: 1 Elr: 3 ")
	u.prints(topics+"--under-min-isr-partitions", "^Topic: pair Partition: 0 ")
	u.eventuallyPrints("kafka-cluster.sh list-endpoints --include-fenced-brokers", " fenced broker$")
	u.eventuallyPrints(groupsTool+"--describe --group g", "g solo 0 0 0 0 - - - | g solo 1 0 - - - - -$")
	u.fails(groupsTool+"--reset-offsets --group g --all-topics --to-latest", "solo-1 does not exist or has no leader")
	eventually(t, "the active controller counts the fenced broker", func() bool {
		_, first := get(t, httpOf(nodes[0])+"/metrics")
		_, second := get(t, httpOf(nodes[1])+"/metrics")
		return strings.Contains(first+second, "fencedbrokercount 1\n")
	})
	u.prints("kafka-cluster.sh unregister --id 3", "Broker 3 is no longer registered.")
}
