package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/osseam"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/rebuild"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The topic "archive" has one partition of 40 records. Each takes a batch of 200 kB, and about a
// quarter of them stay on disk.
const (
	archiveRecords    = 40
	archiveRecordSize = 200_000
	archiveLocal      = "log.local.retention.bytes=1500000"
)

// quickTiering are settings with which Lockstep and Apache Kafka copy and delete segments at once.
func quickTiering(store string) string {
	return `
remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage
remote.log.metadata.manager.listener.name=PLAINTEXT
remote.log.manager.task.interval.ms=100
rlmm.config.remote.log.metadata.topic.num.partitions=1
rlmm.config.remote.log.metadata.topic.replication.factor=1
rlmm.config.remote.log.metadata.topic.min.isr=1
log.initial.task.delay.ms=1
log.retention.check.interval.ms=100
rsm.config.dir=` + filepath.ToSlash(store) + "\n"
}

// archive is a cluster with that topic, and its directory store.
type archive struct {
	*moving
	store string
}

func newArchiveNode(t *testing.T) (*proc, *archive) {
	t.Helper()
	store := t.TempDir()
	p := newCluster(t, 1, quickTiering(store)+archiveLocal)[0]
	return p, fillArchive(t, p.addr(), store)
}

func fillArchive(t *testing.T, addr, store string) *archive {
	t.Helper()
	a := &archive{newMoving(t, []string{addr}), store}
	a.expect("kafka-topics.sh --create --topic archive --partitions 1 --replication-factor 1 "+
		"--config remote.storage.enable=true --config segment.bytes=1048576", exitOK)
	for i := range int64(archiveRecords) {
		r := &kgo.Record{Topic: "archive", Value: archiveValue(i)}
		a.must(a.client.ProduceSync(deadline(t), r).FirstErr())
	}
	a.awaitLocalRetention()
	return a
}

func archiveValue(offset int64) []byte {
	return bytes.Repeat([]byte{byte(offset)}, archiveRecordSize)
}

// awaitLocalRetention waits until all seven closed segments are copied, and only two are on disk.
func (a *archive) awaitLocalRetention() {
	a.t.Helper()
	eventually(a.t, "old segments leave the disk", func() bool {
		return a.offset("earliest-local") == 30 && a.offset("latest-tiered") == 34
	})
}

// offset returns -1 if kafka-get-offsets.sh prints none.
func (a *archive) offset(time string) int64 {
	out, _ := a.command("kafka-get-offsets.sh --topic archive --time " + time).Output()
	number := strings.TrimSpace(strings.TrimPrefix(string(out), "archive:0:"))
	offset, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return -1
	}
	return offset
}

func (a *archive) expectRecordsFrom(start int64) {
	a.t.Helper()
	records := readTopic(a.t, a.seeds, "archive")
	for i, r := range records {
		if r.Offset != start+int64(i) || !bytes.Equal(r.Value, archiveValue(r.Offset)) {
			a.t.Fatalf("record %d has offset %d, or another value", i, r.Offset)
		}
	}
	if start+int64(len(records)) != archiveRecords {
		a.t.Fatalf("%d records from offset %d on", len(records), start)
	}
}

// segments returns the names of the log objects in the store.
func (a *archive) segments() (names []string) {
	a.must(fs.WalkDir(os.DirFS(a.store), ".", func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, ".log") {
			names = append(names, name)
		}
		return err
	}))
	return names
}

// unmountStore makes every request to the store fail until mount.
func (a *archive) unmountStore() (mount func()) {
	away := filepath.Join(a.t.TempDir(), "away")
	a.must(os.Rename(a.store, away))
	write(a.t, a.store, "")
	return func() {
		a.must(os.Remove(a.store))
		a.must(os.Rename(away, a.store))
	}
}

// restoreArchive restores a backup for a node with some settings, and starts it.
func restoreArchive(t *testing.T, dir, settings string, args ...string) (*archive, string) {
	t.Helper()
	ports := freePorts(t, 2)
	p := newProc(t, "restored", "--config", "server.properties")
	write(t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf("node.id=1\n"+
		"listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d\n"+
		"controller.quorum.voters=1@127.0.0.1:%[2]d\n%s", ports[0], ports[1], settings))
	args = append(args, dir, "--config", "server.properties")
	out := mustRun(t, p.dir, append([]string{"restore"}, args...)...)
	startAll([]*proc{p})
	return &archive{moving: newMoving(t, []string{p.addr()})}, out
}

// expectTieredRestore restores a backup into the source's store, without the source's
// log.local.retention.bytes. The restored cluster then deletes its topic.
func (a *archive) expectTieredRestore(dir string) {
	a.t.Helper()
	before := a.segments()
	restored, out := restoreArchive(a.t, dir, quickTiering(a.store))
	if !strings.Contains(out, "of which 7.6 MB are the local and remote records") ||
		!strings.Contains(out, "never reads or deletes the source's objects") {
		a.t.Errorf("restore printed:\n%s", out)
	}
	restored.awaitLocalRetention()
	restored.expectRecordsFrom(0)
	if now := a.segments(); len(before) != 7 || len(now) != 14 {
		a.t.Errorf("the store had %d segments, and has %d", len(before), len(now))
	}
	restored.expect("kafka-topics.sh --delete --topic archive", exitOK)
	eventually(a.t, "only the source's segments are left", func() bool {
		return slices.Equal(a.segments(), before)
	})
}

func TestTieredTopicIsRestoredWithBothTiers(t *testing.T) {
	t.Parallel()
	_, a := newArchiveNode(t)
	dir := backUp(t, a.seeds)
	if manifest := read(t, filepath.Join(dir, "backup.json")); strings.Contains(manifest, "__remote") {
		t.Errorf("the backup has the metadata of the source's segments:\n%s", manifest)
	}
	a.expectTieredRestore(dir)
	a.expectRecordsFrom(0)

	into := t.TempDir()
	code, out := runCommand(t, into, "restore", dir)
	if left, _ := os.ReadDir(into); code != exitFailed || len(left) > 0 ||
		!strings.Contains(out, "remote.log.storage.system.enable=false") {
		t.Errorf("a restore without tiered storage wrote %v, with exit code %d: %s", left, code, out)
	}
	plain, _ := restoreArchive(t, dir, "", "--without-tiering")
	plain.expectRecordsFrom(0)

	served := single(t, "--set", "log.dirs="+dir) // the backup itself needs no store
	(&archive{moving: newMoving(t, []string{served.addr()})}).expectRecordsFrom(0)
}

func TestBackupWaitsForTheStoreUnlessItSkipsRemoteRecords(t *testing.T) {
	t.Parallel()
	_, a := newArchiveNode(t)
	mount := a.unmountStore()
	whole := filepath.Join(t.TempDir(), "whole")
	waiting := newProc(t, "backup", "backup", "--bootstrap-server", a.seeds[0], "--out", whole)
	waiting.start()

	tail := filepath.Join(t.TempDir(), "tail")
	a.expect("backup --skip-remote --out "+tail, exitOK, "archive is incomplete", "left out 30 offsets")
	restored, out := restoreArchive(t, tail, "", "--without-tiering")
	if restored.expectRecordsFrom(30); !strings.Contains(out, "archive is incomplete") {
		t.Errorf("restore printed:\n%s", out)
	}

	waiting.awaitLog("archive-0: offsets 0 to 29 are in the remote store")
	mount()
	if code := waiting.awaitExit(); code != exitOK {
		t.Fatalf("exit code %d", code)
	}
	var m backup.Manifest
	a.must(json.Unmarshal([]byte(read(t, filepath.Join(whole, "backup.json"))), &m))
	if m.Size() < archiveRecords*archiveRecordSize || m.Notes != nil {
		t.Errorf("the backup has %d bytes, and the notes %q", m.Size(), m.Notes)
	}
}

// tightDir has space for the local records of the archive, but not for all.
type tightDir struct{ seam.Dir }

func (tightDir) Free() (int64, error) { return 4 << 20, nil }

func TestRemoteRecordsCountInTheChecksOfSpace(t *testing.T) {
	t.Parallel()
	_, a := newArchiveNode(t)
	into, from := osseam.BackupDir(t.TempDir()), osseam.BackupDir(backUp(t, a.seeds))
	defer into.Close()
	defer from.Close()
	host := osseam.NewHost(t.Context())
	_, err := backup.Run(backup.Options{
		Host: host, Dir: tightDir{into}, Client: osseam.NewClient(t.Context(), a.client),
	})
	wantText(t, fmt.Sprint(err), "has 4 MB free, and the records take 8 MB")

	data := t.TempDir()
	logDir, err := osseam.LogDir(data)
	a.must(err)
	defer logDir.Close()
	_, err = backup.Restore(backup.RestoreOptions{
		Host: host, Dir: from, Config: config.Default(), LogDirs: []seam.Dir{tightDir{logDir}},
		WithoutTiering: true,
	})
	wantText(t, fmt.Sprint(err), "have 4 MB free. Tiered topics take 8 MB")
}

func TestDecommissionMovesTheLocalTailAndWaitsForTheStore(t *testing.T) {
	t.Parallel()
	p, a := newArchiveNode(t)
	second := addBroker(t, []*proc{p}, quickTiering(a.store)+archiveLocal)[1]
	for _, move := range a.report("decommission 1").Plan.Moves {
		if move.Topic == "archive" && move.Bytes/archiveRecordSize != 10 {
			t.Errorf("the plan moves %d bytes, and 10 records are on disk", move.Bytes)
		}
	}
	mount := a.unmountStore()
	a.expect("decommission 1 --execute --timeout 3s", exitFailed,
		"broker 2 copies nothing of archive-0, whose records below offset 30 are in the remote store")
	mount()
	a.expect("decommission 1 --execute", exitOK)
	if files, _ := filepath.Glob(filepath.Join(second.data(), "archive-0", "*.log")); len(files) > 2 {
		t.Errorf("broker 2 has copied remote segments: %q", files)
	}
	a.expectRecordsFrom(0)
}

func TestToolsShowBothTiers(t *testing.T) {
	t.Parallel()
	p, a := newArchiveNode(t)
	for time, want := range map[string]int64{ // order: each alone
		"earliest": 0, "-4": 30, "earliest-pending-upload": 35, "latest": 40, "1": 0,
		"9999999999999": -1,
	} {
		if got := a.offset(time); got != want {
			t.Errorf("--time %s: offset %d, want %d", time, got, want)
		}
	}
	a.expect("kafka-get-offsets.sh --topic-partitions other,arch.*:-1", exitOK, "archive:0:40\n")
	a.expect("kafka-get-offsets.sh --topic archive --partitions 1", exitFailed, "no partition matches")

	metadata := filepath.Join(p.data(), "__remote_log_metadata-0", "00000000000000000000.log")
	out := mustRun(t, ".", "kafka-dump-log.sh", "--remote-log-metadata-decoder", "--files", metadata)
	wantText(t, out, "startOffset=30, endOffset=34", "COPY_SEGMENT_FINISHED")
	out = mustRun(t, a.store, "kafka-dump-log.sh", "--files", a.segments()[1])
	if !strings.Contains(out, "Log starting offset: 5\n") || strings.Count(out, "isvalid: true") != 5 {
		t.Errorf("a remote segment:\n%s", out)
	}
}

// expectRebuilt starts a stopped node's directory in the simulator, with the store.
func (a *archive) expectRebuilt(data string) {
	a.t.Helper()
	c, err := rebuild.Read([]string{data}, rebuild.Options{Topics: []string{"archive"}, Store: a.store})
	a.must(err)
	r, _, err := c.Play(&rebuild.Future{}, nil)
	a.must(err)
	p := &r.Partitions[0]
	if !p.IsWhole() || p.After.Start != 0 || p.After.End != archiveRecords || p.Remote == nil ||
		p.Remote.To != 30 || p.Remote.State != rebuild.RemoteVerified {
		a.t.Errorf("%+v, remote records: %+v", p, p.Remote)
	}
}

func TestTieredNodeIsRebuiltAndRecovered(t *testing.T) {
	t.Parallel()
	p, a := newArchiveNode(t)
	p.kill()
	a.expectRebuilt(p.data())
	mustRun(t, p.dir, "check", "server.properties")
	_, out := runCommand(t, p.dir, "recover", "-c", "server.properties")
	_, code, _ := strings.Cut(out, "--confirm ")
	mustRun(t, p.dir, "recover", "-c", "server.properties", "--confirm", strings.TrimSpace(code))
	startAll([]*proc{p})
	a.awaitLocalRetention()
	a.expectRecordsFrom(0)
}

func TestTieredTopicOfApacheKafkaIsBackedUpAndRebuilt(t *testing.T) {
	data, store := filepath.Join(t.TempDir(), "data"), t.TempDir()
	source, stop := standaloneKafka(t, data, quickTiering(store)+archiveLocal)
	a := fillArchive(t, source, store)
	dir := backUp(t, a.seeds)
	stop()
	a.expectRebuilt(data)
	a.expectTieredRestore(dir)
}
