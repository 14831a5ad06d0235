package metrics

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// dashboards are the names in Strimzi's dashboards for Kafka, KRaft and the exporter, without those of the JVM,
// containers and Strimzi itself.
var dashboards = []string{
	"kafka_broker_info", "kafka_cluster_partition_replicascount",
	"kafka_cluster_partition_atminisr", "kafka_cluster_partition_underminisr",
	"kafka_consumergroup_current_offset", "kafka_consumergroup_lag",
	"kafka_controller_controllerstats_uncleanleaderelections_total", "kafka_controller_kafkacontroller_activecontrollercount",
	"kafka_controller_kafkacontroller_offlinepartitionscount", "kafka_log_log_size",
	"kafka_network_socketserver_networkprocessoravgidle_percent",
	"kafka_server_brokertopicmetrics_bytesin_total", "kafka_server_brokertopicmetrics_bytesout_total",
	"kafka_server_brokertopicmetrics_failedfetchrequests_total", "kafka_server_brokertopicmetrics_failedproducerequests_total",
	"kafka_server_brokertopicmetrics_messagesin_total", "kafka_server_brokertopicmetrics_totalfetchrequests_total",
	"kafka_server_brokertopicmetrics_totalproducerequests_total", "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
	"kafka_server_kafkaserver_linux_disk_read_bytes", "kafka_server_kafkaserver_linux_disk_write_bytes",
	"kafka_server_raftchannelmetrics_incoming_byte_total", "kafka_server_raftchannelmetrics_outgoing_byte_total",
	"kafka_server_raftchannelmetrics_request_total", "kafka_server_raftchannelmetrics_response_total",
	"kafka_server_raftmetrics_append_records_rate", "kafka_server_raftmetrics_commit_latency_avg",
	"kafka_server_raftmetrics_current_epoch", "kafka_server_raftmetrics_current_leader", "kafka_server_raftmetrics_current_state",
	"kafka_server_raftmetrics_current_vote", "kafka_server_raftmetrics_fetch_records_rate", "kafka_server_raftmetrics_high_watermark",
	"kafka_server_raftmetrics_log_end_offset", "kafka_server_replicamanager_leadercount", "kafka_server_replicamanager_partitioncount",
	"kafka_server_replicamanager_underreplicatedpartitions", "kafka_server_socket_server_metrics_connection_count",
	"kafka_topic_partition_current_offset", "kafka_topic_partition_in_sync_replica", "kafka_topic_partition_leader_is_preferred",
	"kafka_topic_partition_oldest_offset", "kafka_topic_partition_replicas", "kafka_topic_partition_under_replicated_partition",
	"kafka_topic_partitions", "process_open_fds",
}

func TestDashboardsFindTheirMetrics(t *testing.T) {
	served := servedNames(t)
	for _, name := range dashboards {
		if !served[name] {
			t.Errorf("%s is not served", name)
		}
	}
}

var (
	recorded    = regexp.MustCompile(`record: (\w+)`)
	ofHistogram = regexp.MustCompile(`_(bucket|count)$`)
)

func TestOurDashboardAndAlertsFindTheirMetrics(t *testing.T) {
	served := servedNames(t)
	for _, file := range []string{"dashboard.json", "alerts.yml", "aliases.yml"} {
		text, err := os.ReadFile("../monitoring/" + file)
		if err != nil {
			t.Fatal(err)
		}
		text = recorded.ReplaceAll(text, nil)
		names := regexp.MustCompile(`\b(kafka|lockstep|process)_[a-z_]+`).FindAllString(string(text), -1)
		if len(names) < 5 {
			t.Errorf("%s has only %d names", file, len(names))
		}
		for _, name := range names {
			if strings.HasPrefix(name, "lockstep_standby_") {
				continue // cmd/lockstepd checks them against a running follower
			}
			if !served[name] && !served[ofHistogram.ReplaceAllString(name, "")] {
				t.Errorf("%s wants %s, which is not served", file, name)
			}
		}
	}
}

// servedNames are those of a node that has some of everything.
func servedNames(t *testing.T) map[string]bool {
	registry := prometheus.NewRegistry()
	registry.MustRegister(Collector{fullSample}, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	served := map[string]bool{}
	for _, f := range families {
		served[f.GetName()] = true
	}
	return served
}

// promtool runs these cases; see "make alerts-test".
func TestEveryAlertHasATestInWhichItFires(t *testing.T) {
	rules, err := os.ReadFile("../monitoring/alerts.yml")
	tests, testsErr := os.ReadFile("../monitoring/alerts_test.yml")
	alerts := regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(string(rules), -1)
	if err != nil || testsErr != nil || len(alerts) == 0 {
		t.Fatal(err, testsErr, len(alerts))
	}
	for _, alert := range alerts {
		if !strings.Contains(string(tests), `alertname="`+alert[1]+`"`) {
			t.Errorf("%s has no test", alert[1])
		}
	}
}

func TestEveryAliasHasATest(t *testing.T) {
	rules, err := os.ReadFile("../monitoring/aliases.yml")
	tests, testsErr := os.ReadFile("../monitoring/aliases_test.yml")
	aliases := recorded.FindAllStringSubmatch(string(rules), -1)
	if err != nil || testsErr != nil || len(aliases) == 0 {
		t.Fatal(err, testsErr, len(aliases))
	}
	for _, alias := range aliases {
		if !strings.Contains(string(tests), "labels: '"+alias[1]+"{") {
			t.Errorf("%s has no test", alias[1])
		}
	}
}
