package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const eightDays = 8 * 24 * time.Hour

// ageBackup makes a backup eight days old.
func ageBackup(t *testing.T, dir string) {
	t.Helper()
	file := filepath.Join(dir, "backup.json")
	var m backup.Manifest
	mustSucceed(t, json.Unmarshal([]byte(read(t, file)), &m))
	m.Taken = m.Taken.Add(-eightDays)
	text, err := json.Marshal(m)
	mustSucceed(t, err)
	write(t, file, string(text))
}

// expectConfigs checks some effective configs of a topic, each as key=value.
func expectConfigs(t *testing.T, seeds []string, name string, want ...string) {
	t.Helper()
	described, err := kadm.NewClient(newClient(t, seeds)).DescribeTopicConfigs(deadline(t), name)
	mustSucceed(t, err)
	var got strings.Builder
	for _, c := range described[0].Configs {
		fmt.Fprintf(&got, " %s=%s\n", c.Key, c.MaybeValue())
	}
	for _, config := range want {
		mustMention(t, got.String(), " "+config+"\n")
	}
}

func TestRestoreKeepsTheRecordsOfAnOldBackup(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "log.initial.task.delay.ms=3600000")
	m := leaveLag(t, []string{p.addr()}, 1)
	ages := map[string]time.Duration{
		"week": eightDays, "backfill": 100 * 24 * time.Hour, "own": eightDays,
	}
	configs := map[string]string{"own": " --config retention.ms=604800000"}
	for name, age := range ages {
		m.expect("kafka-topics.sh --create --topic "+name+configs[name], exitOK)
		r := &kgo.Record{Topic: name, Timestamp: time.Now().Add(-age)}
		m.must(m.client.ProduceSync(deadline(t), r).FirstErr())
	}
	m.expect("kafka-topics.sh --create --topic unused", exitOK)
	dir := backUp(t, m.seeds)
	if out := mustRun(t, t.TempDir(), "restore", dir); strings.Contains(out, "retention") {
		t.Errorf("a fresh backup: %s", out)
	}
	ageBackup(t, dir)

	q := newProc(t, "restored", append(p.args, "--set", "log.retention.check.interval.ms=50")...)
	code, out := runCommand(t, q.dir, "restore", dir, "--set", "offsets.retention.minutes=10080")
	if code != exitFailed || !strings.Contains(out, "would delete them at once") {
		t.Errorf("with a retention of offsets: exit code %d: %s", code, out)
	}
	mustMention(t, mustRun(t, q.dir, "restore", dir), "retention was extended",
		"retention.ms=1299600000 for own")
	startAll([]*proc{q})
	m = newMoving(t, []string{q.addr()})
	m.expect("kafka-topics.sh --create --topic canary --config retention.ms=1", exitOK)
	m.must(m.client.ProduceSync(deadline(t), &kgo.Record{Topic: "canary"}).FirstErr())
	eventually(t, "retention has run", func() bool {
		starts, _ := m.admin.ListStartOffsets(deadline(t), "canary")
		return starts["canary"][0].Offset == 1
	})
	for name := range ages {
		if n := len(readUpTo(t, m.seeds, name)); n != 1 {
			t.Errorf("%s has %d records", name, n)
		}
	}
	expectConfigs(t, m.seeds, "unused", "retention.ms=604800000")
	expectConfigs(t, m.seeds, "backfill", "retention.ms=604800000")
}

// kafkaNode has what a single node of Apache Kafka, or of an older release, has stored.
const kafkaNode = "defaults.profile=kafka\noffsets.topic.num.partitions=1\n" +
	"offsets.topic.replication.factor=1\ntransaction.state.log.num.partitions=1\n" +
	"transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"

func kafkaSource(t *testing.T) (seeds []string) {
	m := newMoving(t, addrs(newCluster(t, 1, kafkaNode)))
	m.expect("kafka-topics.sh --create --topic "+topic, exitOK)
	m.produce("a")
	_, _, err := newClient(t, m.seeds, kgo.TransactionalID("id")).ProducerID(deadline(t))
	mustSucceed(t, err)
	return m.seeds
}

func expectSafeDefaults(t *testing.T, seeds []string) {
	t.Helper()
	awaitFullISR(t, kadm.NewClient(newClient(t, seeds)), 3)
	expectConfigs(t, seeds, topic, "min.insync.replicas=2", "flush.messages=1")
	expectOffsets(t, seeds, "0:a")
	awaitStatus(t, statusArgs(seeds[0]), exitOK, "is healthy")
}

func TestARestoredClusterHasTheDefaultsOfANewOne(t *testing.T) {
	t.Parallel()
	dir, nodes := backUp(t, kafkaSource(t)), newStandby(t, 3, quickElections).nodes
	for _, p := range nodes {
		mustRun(t, p.dir, "restore", dir, "--config", "server.properties", "--brokers", "1,2,3")
		p.args = ownConfig
	}
	startAll(nodes)
	expectSafeDefaults(t, addrs(nodes))
	expectConfigs(t, addrs(nodes), "__transaction_state", "min.insync.replicas=2")
}

func TestAPromotedClusterHasTheDefaultsOfANewOne(t *testing.T) {
	t.Parallel()
	s := newStandby(t, 3, quickElections).follow(kafkaSource(t))
	expectSafeDefaults(t, s.promote(s.nodes))
}

// laterHost has a clock that is eight days ahead.
type laterHost struct{ seam.Host }

func (h laterHost) Now() time.Time { return h.Host.Now().Add(eightDays) }

func TestPromotionKeepsTheRecordsOfAnOldStandby(t *testing.T) {
	t.Parallel()
	s := newStandby(t, 1, "log.dirs="+t.TempDir()+"\n").follow(kafkaSource(t))
	p := s.nodes[0]
	p.terminate()
	o := &promoteOptions{}
	file := filepath.Join(p.dir, "server.properties")
	node, release, err := o.node.open(o.flags(io.Discard), []string{"--config", file})
	mustSucceed(t, err)
	mustSucceed(t, o.read(node, io.Discard))
	o.Host, o.Confirm = laterHost{o.Host}, func(*standby.Promotion) error { return nil }
	promotion, err := standby.Promote(o.PromoteOptions)
	release()
	mustSucceed(t, err)
	mustMention(t, fmt.Sprint(promotion.Warnings), "retention was extended")
	p.args = ownConfig
	startAll(s.nodes)
	expectConfigs(t, addrs(s.nodes), topic, "retention.ms=1299600000")
}

func TestNoRestoreOrPromotionBeginsOnANodeThatDeletesMore(t *testing.T) {
	t.Parallel()
	const sooner = "transactional.id.expiration.ms=1000\n"
	seeds := kafkaSource(t)
	p := newStandby(t, 1, sooner).nodes[0]
	args := append([]string{"restore", backUp(t, seeds)}, ownConfig...)
	code, out := runCommand(t, p.dir, args...)
	if names, _ := os.ReadDir(p.data()); code != exitFailed || len(names) > 0 {
		t.Errorf("exit code %d, and the files %v", code, names)
	}
	mustMention(t, out, "set transactional.id.expiration.ms=604800000", "--accept-deletions")
	mustRun(t, p.dir, append(args, "--accept-deletions")...)

	s := newStandby(t, 1, sooner).follow(seeds)
	s.expect(s.nodes[0], "promote --yes", exitFailed, "--accept-deletions")
	s.expect(s.nodes[0], "promote --yes --accept-deletions", exitOK, "can start now")
}
