package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// installedKafka skips the test if Apache Kafka's jars are missing.
func installedKafka(t *testing.T) harness.Kafka {
	t.Helper()
	lib := os.Getenv("KAFKA_LIB")
	if lib == "" {
		t.Skip("KAFKA_LIB does not say where Apache Kafka's jars are: see make kafka-backup-test")
	}
	return harness.Kafka{Lib: lib}
}

// newKafkas prepares nodes of Apache Kafka, of which node 1 is the only controller. They run until
// the test ends. Their logs are shown if it fails.
func newKafkas(t *testing.T, nodes int, settings ...string) *harness.Cluster {
	t.Helper()
	c, err := harness.NewCluster(context.Background(), t.TempDir(), installedKafka(t), nodes, 1)
	mustSucceed(t, err)
	c.Settings = settings
	t.Cleanup(func() {
		c.Close()
		for _, n := range c.Nodes {
			if t.Failed() && n.Process != nil {
				t.Logf("the log of Apache Kafka's node %d:\n%s", n.ID, n.Log())
			}
		}
	})
	return c
}

// newKafka prepares a cluster of one node, whose log directory is data.
func newKafka(t *testing.T, data string) *harness.Cluster {
	t.Helper()
	c := newKafkas(t, 1, "offsets.topic.replication.factor=1", "group.initial.rebalance.delay.ms=0",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1")
	c.Nodes[0].DataDir = data
	return c
}

// startKafkas starts nodes, and waits until each lists all brokers. Several JVMs may take minutes
// to start on a busy machine.
func startKafkas(t *testing.T, nodes ...*harness.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*patience)
	defer cancel()
	mustSucceed(t, harness.Each(nodes, (*harness.Node).Launch))
	mustSucceed(t, harness.Each(nodes, func(n *harness.Node) error { return n.AwaitBrokers(ctx) }))
}

// standaloneKafka formats and starts one node with a dynamic quorum. stop shuts it down cleanly.
func standaloneKafka(t *testing.T, data string, settings ...string) (addr string, stop func()) {
	t.Helper()
	c := newKafka(t, data)
	n := c.Nodes[0]
	c.Dynamic, n.Settings = true, settings
	mustSucceed(t, c.Format("--standalone"))
	startKafkas(t, n)
	return n.Addr, func() { mustSucceed(t, n.Stop(t.Context())) }
}

// filledKafka runs a new node whose topic has records in three partitions. stop ends it.
func filledKafka(
	t *testing.T, data string, records int,
) (source string, client *kgo.Client, stop func()) {
	t.Helper()
	source, stop = standaloneKafka(t, data)
	client = newClient(t, []string{source})
	createTopic(t, client, 3, 1, "1")
	for i := range records {
		client.Produce(deadline(t), &kgo.Record{Topic: topic, Partition: int32(i % 3), Value: fmt.Append(nil, i)}, nil)
	}
	if err := client.Flush(deadline(t)); err != nil {
		t.Fatal(err)
	}
	return source, client, stop
}

// A cluster moves from Apache Kafka to lockstepd by a backup, and what the backup wrote is a directory that Apache Kafka serves.
func TestBackupsMoveBetweenApacheKafkaAndLockstep(t *testing.T) {
	const records, committed = 5000, 1234
	source, client, stop := filledKafka(t, filepath.Join(t.TempDir(), "data"), records)
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, committed, -1)
	if err := kadm.NewClient(client).CommitAllOffsets(deadline(t), groupID, offsets); err != nil {
		t.Fatal(err)
	}
	dir := backUp(t, []string{source})
	stop()

	verify := func(who, addr string) {
		t.Helper()
		if n := len(readUpTo(t, []string{addr}, topic)); n != records {
			t.Errorf("%s has %d of %d records", who, n, records)
		}
		var at int64
		eventually(t, "the group is loaded", func() bool {
			fetched, err := kadm.NewClient(newClient(t, []string{addr})).FetchOffsets(deadline(t), groupID)
			o, _ := fetched.Lookup(topic, 0)
			at = o.At
			return err == nil && fetched.Error() == nil
		})
		if at != committed {
			t.Errorf("%s: the group is at %d, and has committed %d", who, at, committed)
		}
	}
	verify("lockstepd", restoredAlone(t, dir).addr())

	copied := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	served := newKafka(t, copied).Nodes[0]
	startKafkas(t, served)
	verify("Apache Kafka", served.Addr)
	if log := served.Log(); strings.Contains(log, "stray") {
		t.Errorf("Apache Kafka does not know all logs:\n%s", log)
	}
}
