package main

import (
	"archive/zip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// promptRetention makes a node apply retention at once and often.
const promptRetention = "log.initial.task.delay.ms=1\nlog.retention.check.interval.ms=50\n"

// produceOld writes records that are a month old, to the first partitions in turn.
func produceOld(t *testing.T, client *kgo.Client, name string, partitions, records int) {
	t.Helper()
	var all []*kgo.Record
	for i := range records {
		all = append(all, &kgo.Record{
			Topic: name, Partition: int32(i % partitions), Value: fmt.Append(nil, i),
			Timestamp: time.Now().AddDate(0, -1, 0),
		})
	}
	if err := client.ProduceSync(deadline(t), all...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// awaitRetention returns when each broker has applied its default retention to a new topic.
func awaitRetention(t *testing.T, seeds []string) {
	t.Helper()
	client := newClient(t, seeds, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	admin := kadm.NewClient(client)
	week := map[string]*string{"retention.ms": new("604800000")} // it counts from the timestamps
	if _, err := admin.CreateTopic(deadline(t), int32(len(seeds)), 1, week, "expires"); err != nil {
		t.Fatal(err)
	}
	produceOld(t, client, "expires", len(seeds), len(seeds))
	eventually(t, "retention has deleted the old records of a new topic", func() bool {
		starts, err := admin.ListStartOffsets(deadline(t), "expires")
		deleted := 0
		starts.Each(func(o kadm.ListedOffset) { deleted += int(max(o.Offset, 0)) })
		return err == nil && deleted == len(seeds)
	})
}

func awaitCommittedOffset(t *testing.T, seeds []string, group string, want int64) {
	t.Helper()
	admin := kadm.NewClient(newClient(t, seeds))
	eventually(t, fmt.Sprintf("group %s is at offset %d", group, want), func() bool {
		offsets, err := admin.FetchOffsets(deadline(t), group)
		o, _ := offsets.Lookup(topic, 0)
		return err == nil && o.At == want
	})
}

func mustMention(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("the output lacks %q:\n%s", text, out)
		}
	}
}

// The steps of "Restore from a backup" in docs/recovery.md. All disks are lost, and so are the
// lines of server.properties that kept old records and offsets.
func TestProcedureRestoreFromABackup(t *testing.T) {
	t.Parallel()
	const partitions, records, committed = 3, 90, 7
	const keeps = "log.retention.hours=-1\noffsets.retention.minutes=525600\n"
	nodes := newCluster(t, 3, quickElections+promptRetention+"offsets.topic.num.partitions=3\n"+keeps)
	client := newClient(t, addrs(nodes), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	createTopic(t, client, partitions, 3, "2")
	produceOld(t, client, topic, partitions, records)
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, committed, -1)
	if err := kadm.NewClient(client).CommitAllOffsets(deadline(t), groupID, offsets); err != nil {
		t.Fatal(err)
	}
	dir := backUp(t, addrs(nodes))

	for _, p := range nodes {
		p.kill()
	}
	for _, p := range nodes {
		if err := os.Rename(p.data(), p.data()+".old"); err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(p.dir, "server.properties")
		write(t, file, strings.Replace(read(t, file), keeps, "", 1))
		out := mustRun(t, p.dir, "restore", dir, "--config", "server.properties")
		if strings.Contains(out, "lacks") || strings.Contains(out, "differs") ||
			strings.Contains(out, "replicas") || strings.Contains(out, "retention") {
			t.Errorf("a needless warning:\n%s", out)
		}
	}
	startAll(nodes)

	seeds := addrs(nodes)
	client = newClient(t, seeds)
	awaitFullISR(t, kadm.NewClient(client), 3)
	awaitRetention(t, seeds)
	if n := len(readUpTo(t, seeds, topic)); n != records {
		t.Errorf("%d of %d records are there", n, records)
	}
	awaitCommittedOffset(t, seeds, groupID, committed)
	if err := client.ProduceSync(deadline(t), &kgo.Record{Topic: topic}).FirstErr(); err != nil {
		t.Error(err)
	}
}

// The source has Kafka's default retention. The restored node's file would delete or compact all.
func TestRestoreKeepsTheSourcesDefaultsOnAStricterNode(t *testing.T) {
	t.Parallel()
	p := single(t)
	createTopic(t, newClient(t, []string{p.addr()}), 1, 1, "1")
	dir := backUp(t, []string{p.addr()})
	stricter := []string{"--set", "log.retention.ms=1", "--set", "log.cleanup.policy=compact,delete"}
	q := newProc(t, "restored", append(stricter, p.args...)...)
	mustRun(t, q.dir, append([]string{"restore", dir}, stricter...)...)
	q.start()
	q.awaitReady()
	expectConfigs(t, []string{q.addr()}, topic, "retention.ms=604800000", "cleanup.policy=delete")

	// A broker that is no controller cannot set topic configs.
	args := append([]string{"restore", dir, "--brokers", "1,2,3", "--replication-factor", "1",
		"--set", "process.roles=broker", "--set", "listeners=PLAINTEXT://127.0.0.1:0",
		"--set", "controller.quorum.voters=9@127.0.0.1:9093"}, stricter...)
	if code, out := runCommand(t, t.TempDir(), args...); code != exitFailed {
		t.Errorf("exit code %d: %s", code, out)
	}
	out := mustRun(t, t.TempDir(), append(args, "--accept-deletions")...)
	mustMention(t, out, "retention.ms=604800000 for "+topic, "every controller",
		"3 brokers, but these topics have fewer than 3 replicas, as in the backup: "+topic)
}

// earlierBackup unpacks a backup that a release without retention in its manifest has written: ten
// records of a committed transaction in two partitions, and group "readers" at offset 3.
func earlierBackup(t *testing.T) (dir string) {
	t.Helper()
	archive, err := zip.OpenReader("testdata/backup-without-retention.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	dir = filepath.Join(t.TempDir(), "backup")
	if err := os.CopyFS(dir, archive); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestBackupOfAnEarlierReleaseIsRestoredWithAWarning(t *testing.T) {
	t.Parallel()
	p := newProc(t, "restored", "--set", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
		"--set", "log.retention.hours=-1", "--set", "offsets.retention.minutes=100000000")
	if code, out := runCommand(t, p.dir, "restore", earlierBackup(t)); code != exitFailed {
		t.Errorf("exit code %d: %s", code, out)
	}
	mustMention(t, mustRun(t, p.dir, "restore", earlierBackup(t), "--accept-deletions"),
		"warning: the backup lacks the retention",
		"retention.ms=604800000 for events", "warning: the backup lacks the source's "+
			"offsets.retention.minutes")
	p.start()
	p.awaitReady()
	if got := readCommitted(t, []string{p.addr()}); len(got[0]) != 5 || len(got[1]) != 5 {
		t.Errorf("records: %v", got)
	}
	awaitCommittedOffset(t, []string{p.addr()}, "readers", 3)
}
