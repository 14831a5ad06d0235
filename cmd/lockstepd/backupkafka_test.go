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

// kafka is an Apache Kafka of one node, with its data in a folder.
type kafka struct {
	t          *testing.T
	installed  harness.Kafka
	dir        string
	properties string
	addr       string
}

// installedKafka skips the test if Apache Kafka's jars are missing.
func installedKafka(t *testing.T) harness.Kafka {
	t.Helper()
	lib := os.Getenv("KAFKA_LIB")
	if lib == "" {
		t.Skip("KAFKA_LIB does not say where Apache Kafka's jars are: see make kafka-backup-test")
	}
	return harness.Kafka{Lib: lib}
}

// newKafka is a node that is not formatted yet.
func newKafka(t *testing.T, quorum, data string) *kafka {
	t.Helper()
	ports := freePorts(t, 2)
	k := &kafka{t: t, installed: installedKafka(t), dir: t.TempDir(), addr: harness.Addr(ports[0])}
	k.properties = filepath.Join(k.dir, "server.properties")
	write(t, k.properties, fmt.Sprintf("process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d\ncontroller.listener.names=CONTROLLER\n"+
		"%s127.0.0.1:%d\nlog.dirs=%s\noffsets.topic.replication.factor=1\ntransaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\ngroup.initial.rebalance.delay.ms=0\n",
		ports[0], ports[1], quorum, ports[1], data))
	return k
}

func (k *kafka) format(options ...string) error {
	return k.installed.Format(k.t.Context(), k.properties, "4L6g3nShT-eMCtK--X86sw", options...)
}

// launch runs the node until the test ends. The log is shown if the test fails.
func (k *kafka) launch() *harness.Process {
	k.t.Helper()
	node, err := k.installed.Start(context.Background(), k.properties, filepath.Join(k.dir, "log"))
	mustSucceed(k.t, err)
	k.t.Cleanup(func() {
		if node.Kill(); k.t.Failed() {
			k.t.Logf("the log of %s:\n%s", k.addr, node.Log())
		}
	})
	return node
}

// start launches the node and waits until it serves. stop shuts it down cleanly.
func (k *kafka) start() (stop func()) {
	k.t.Helper()
	node := k.launch()
	admin := kadm.NewClient(newClient(k.t, []string{k.addr}))
	eventually(k.t, "Apache Kafka serves", func() bool {
		_, err := admin.ListTopics(deadline(k.t))
		return err == nil
	})
	return func() { mustSucceed(k.t, node.Stop(k.t.Context())) }
}

// filledKafka runs a new node whose topic has records in three partitions. stop ends it.
func filledKafka(t *testing.T, data string, records int) (source *kafka, client *kgo.Client, stop func()) {
	t.Helper()
	source = newKafka(t, "controller.quorum.bootstrap.servers=", data)
	mustSucceed(t, source.format("--standalone"))
	stop = source.start()
	client = newClient(t, []string{source.addr})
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
	dir := backUp(t, []string{source.addr})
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
	served := newKafka(t, "controller.quorum.voters=1@", copied)
	served.start()
	verify("Apache Kafka", served.addr)
	if log := read(t, filepath.Join(served.dir, "log")); strings.Contains(log, "stray") {
		t.Errorf("Apache Kafka does not know all logs:\n%s", log)
	}
}
