package main

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

func metricOf(t *testing.T, p *proc, series string) string {
	_, all := get(t, httpOf(p)+"/metrics")
	return value(all, series)
}

func awaitMetric(t *testing.T, p *proc, series, want string) {
	t.Helper()
	eventually(t, series+" is "+want, func() bool { return metricOf(t, p, series) == want })
}

func monitored(t *testing.T, settings ...string) (*proc, *kgo.Client) {
	args := []string{"--set", "http.listeners=127.0.0.1:0"}
	for _, s := range append(settings, "offsets.topic.num.partitions=2",
		"transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1") {
		args = append(args, "--set", s)
	}
	p := single(t, args...)
	return p, newClient(t, []string{p.addr()}, kgo.DefaultProduceTopic(topic))
}

func TestBrokersAreCountedOnceAlsoWhileOneIsDown(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, longSession+"http.listeners=127.0.0.1:0\n")
	awaitBrokers := func(running []*proc) {
		eventually(t, fmt.Sprint("one node reports ", len(running), " brokers"), func() bool {
			var reports []string
			for _, p := range running {
				if n := metricOf(t, p, "kafka_brokers"); n != "none" {
					reports = append(reports, n)
				}
			}
			return len(reports) == 1 && reports[0] == strconv.Itoa(len(running))
		})
	}
	awaitBrokers(nodes)
	// The program's version has its commit, which a test binary does not know.
	printed, err := daemonCommand(t, "--version").Output()
	if err != nil {
		t.Fatal(err)
	}
	version := strings.TrimSpace(strings.TrimPrefix(string(printed), "lockstepd "))
	for i, p := range nodes {
		awaitMetric(t, p, fmt.Sprintf(`kafka_broker_info{address=%q,id="%d"}`, p.addr(), i+1), "1")
		awaitMetric(t, p, "kafka_server_kafkaserver_brokerstate", "3")
		awaitMetric(t, p, fmt.Sprintf("lockstep_build_info{version=%q}", version), "1")
	}
	nodes[2].terminate()
	awaitBrokers(nodes[:2])
}

func TestMetricsOmitAbandonedGroupsFirst(t *testing.T) {
	t.Parallel()
	p, client := monitored(t, "metrics.max.group.partitions=5")
	createTopic(t, client, 2, 1, "1")
	toolUser{t, p.addr()}.prints(groupsTool+"--list", "^$")
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, 0, -1)
	offsets.AddOffset(topic, 1, 0, -1)
	for _, group := range []string{"z-active", "a-abandoned", "m-recent\xff"} {
		eventually(t, "the commit succeeds", func() bool {
			return kadm.NewClient(client).CommitAllOffsets(deadline(t), group, offsets) == nil
		})
		committed := time.Now().UnixMilli()
		eventually(t, "the clock advances", func() bool { return time.Now().UnixMilli() > committed+1 })
	}
	newClient(t, []string{p.addr()}, kgo.ConsumerGroup("z-active"), kgo.ConsumeTopics(topic))
	awaitMetric(t, p, `kafka_consumergroup_members{consumergroup="z-active"}`, "1")
	_, all := get(t, httpOf(p)+"/metrics")
	if value(all, `lockstep_metrics_omitted{kind="consumer_groups"}`) != "1" ||
		strings.Contains(all, "a-abandoned") ||
		strings.Count(all, `kafka_consumergroup_lag{consumergroup="m-recent\\xff~`) != 2 {
		t.Errorf("only the abandoned group must be missing:\n%s", all)
	}
	p.awaitLog("/metrics omits 1 groups because of metrics.max.group.partitions=5")
}

func TestShareBacklogIsReportedWithoutMembersAndAfterARestart(t *testing.T) {
	t.Parallel()
	p, client := monitored(t, "metrics.max.group.partitions=1",
		"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=100")
	createTopic(t, client, 1, 1, "1")
	produce := func(n int) {
		for range n {
			if err := client.ProduceSync(deadline(t), &kgo.Record{}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	produce(1)
	for _, group := range []string{"first", "second"} {
		setGroup(t, client, group, "share.auto.offset.reset", "earliest")
		member := newClient(t, []string{p.addr()}, kgo.ConsumeTopics(topic), kgo.ShareGroup(group))
		eventually(t, "the record is delivered", func() bool {
			records := member.PollFetches(deadline(t)).Records()
			member.MarkAcks(kgo.AckAccept, records...)
			return len(records) > 0
		})
		member.Close()
	}
	produce(7)
	const lag = `kafka_sharegroup_lag{group="first",partition="0",topic="events"}`
	awaitMetric(t, p, lag, "7")
	awaitMetric(t, p, `lockstep_metrics_omitted{kind="share_groups"}`, "1")
	p.terminate()
	p.start()
	p.awaitReady()
	awaitMetric(t, p, lag, "7")
}

// As in Kafka, the age of a transaction is that of its last record.
func TestLateTransactionsAreCounted(t *testing.T) {
	t.Parallel()
	p, client := monitored(t)
	createTopic(t, client, 1, 1, "1")
	producer := newClient(t, []string{p.addr()}, kgo.TransactionalID("slow"), kgo.TransactionTimeout(10*time.Minute))
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	const late = "kafka_server_replicamanager_partitionswithlatetransactionscount"
	const hidden = `kafka_cluster_partition_laststableoffsetlag{partition="0",topic="events"}`
	for i, age := range []time.Duration{16 * time.Minute, 21 * time.Minute} { // the limit is 15 + 5
		r := &kgo.Record{Topic: topic, Timestamp: time.Now().Add(-age)}
		if err := producer.ProduceSync(deadline(t), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
		awaitMetric(t, p, hidden, strconv.Itoa(i+1))
		awaitMetric(t, p, late, strconv.Itoa(i))
	}
	if err := producer.EndTransaction(deadline(t), kgo.TryAbort); err != nil {
		t.Fatal(err)
	}
	awaitMetric(t, p, hidden, "0")
	awaitMetric(t, p, late, "0")
}

func TestOfflineLogDirectoryIsCounted(t *testing.T) {
	t.Parallel()
	second := filepath.Join(t.TempDir(), "second")
	p, _ := monitored(t, "log.dirs=lockstep-data,"+second)
	const offline = "kafka_log_logmanager_offlinelogdirectorycount"
	awaitMetric(t, p, offline, "0")
	p.terminate()
	if err := os.RemoveAll(second); err != nil {
		t.Fatal(err)
	}
	write(t, second, "not a directory")
	p.start()
	p.awaitReady()
	awaitMetric(t, p, offline, "1")
	awaitMetric(t, p, fmt.Sprintf("kafka_log_logmanager_logdirectoryoffline{logDirectory=%q}", second), "1")
}

func TestFailedAuthenticationsAndCertificateExpiryAreReported(t *testing.T) {
	t.Parallel()
	a, keystore := testcerts.New("test CA"), filepath.Join(t.TempDir(), "node.pem")
	write(t, keystore, string(a.Issue("node").PEM()))
	address := fmt.Sprintf("127.0.0.1:%d", freePorts(t, 1)[0])
	p, _ := monitored(t,
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_SSL://"+address+",CONTROLLER://127.0.0.1:0",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
		"ssl.keystore.type=PEM", "ssl.keystore.location="+keystore, "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_ssl.plain.sasl.jaas.config="+
			`org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";`)
	const failed = `kafka_server_socket_server_metrics_failed_authentication_total{listener="SASL_SSL"}`
	ping := func(opts ...kgo.Opt) error {
		client := newClient(t, []string{address}, append(opts, kgo.RequestRetries(0))...)
		defer client.Close()
		return client.Ping(deadline(t))
	}
	as := func(password string) kgo.Opt {
		return kgo.SASL(plain.Auth{User: "alice", Pass: password}.AsMechanism())
	}
	trust := kgo.DialTLSConfig(trusting(a))
	if err := ping(trust, as("secret")); err != nil || metricOf(t, p, failed) != "0" {
		t.Fatalf("with the right password: %v, %s failures", err, metricOf(t, p, failed))
	}
	for name, opts := range map[string][]kgo.Opt{
		"a wrong password": {trust, as("typo")}, "no SASL": {trust}, "no TLS": {as("secret")},
	} {
		before := metricOf(t, p, failed)
		if ping(opts...) == nil {
			t.Fatalf("%s is accepted", name)
		}
		eventually(t, name+" is counted", func() bool { return metricOf(t, p, failed) != before })
	}

	conn, err := tls.Dial("tcp", address, trusting(a))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	expiry := float64(conn.ConnectionState().PeerCertificates[0].NotAfter.Unix())
	awaitMetric(t, p, `lockstep_certificate_expiry_timestamp_seconds{listener="SASL_SSL"}`,
		strconv.FormatFloat(expiry, 'g', -1, 64))
}
