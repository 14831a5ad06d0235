package rebuild

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// tieredStage has written so much to orders that most of it is only in the remote store.
func tieredStage(t *testing.T, layout string) *stage {
	s := newStage(t, func(s *schedule.Schedule) {
		s.Options.Tier, s.Options.Cluster.RetentionCheck = schedule.PlainTier(), time.Second
		s.Options.Tier.Layout = layout
		orders := &s.Options.Topics[0]
		orders.SegmentBytes, orders.Tiered, orders.LocalBytes = 1024, true, 2048
	})
	s.write(10 * time.Second)
	return s
}

// copyStore writes the objects into a directory, and returns the files of the segments in order.
func (s *stage) copyStore() (root string, segments []string) {
	root, bucket := filepath.Join(s.t.TempDir(), "the store"), s.live.Cluster().Bucket
	for _, key := range bucket.Keys("") {
		file := filepath.Join(root, key)
		content, _ := bucket.Object(key)
		must(s.t, os.MkdirAll(filepath.Dir(file), 0o755))
		must(s.t, os.WriteFile(file, content, 0o644))
		if strings.HasSuffix(key, ".log") {
			segments = append(segments, file)
		}
	}
	return root, segments
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startOrders starts the copies with only the topic orders.
func startOrders(t *testing.T, paths []string, store string, f Future) (*Report, *schedule.Schedule) {
	t.Helper()
	c, err := Read(paths, Options{Topics: []string{"orders"}, Store: store})
	must(t, err)
	r, recording, err := c.Play(&f, nil)
	must(t, err)
	return r, recording
}

func removeLogs(t *testing.T, paths []string, pattern string) {
	t.Helper()
	for _, path := range paths {
		files, _ := filepath.Glob(filepath.Join(path, pattern))
		for _, file := range files {
			must(t, os.RemoveAll(file))
		}
	}
}

func TestRemoteRecordsAreNeitherLostNorVerifiedWithoutTheStore(t *testing.T) {
	s := tieredStage(t, schedule.LocalLayout)
	r, _ := startOrders(t, of(s.copy(), 1, 2, 3), "", Future{For: 2 * time.Second})
	p := &r.Partitions[0]
	if !p.IsWhole() || p.After.Start != 0 || p.After.End != s.next.Acknowledged {
		t.Errorf("%d records were acknowledged: %+v", s.next.Acknowledged, p)
	}
	if x := p.Remote; x == nil || x.State != RemoteListed || x.From != 0 || x.To < 50 {
		t.Errorf("remote records: %+v", x)
	}
	if next := r.Played[0].Next; next.Acknowledged == 0 || next.Gone > 0 {
		t.Errorf("new records: %+v", next)
	}
}

func TestCopyOfTheStoreIsVerifiedAndRefillsAnEmptyReplica(t *testing.T) {
	for _, layout := range []string{schedule.LocalLayout, schedule.AivenLayout} {
		s := tieredStage(t, layout)
		dirs := s.copy()
		removeLogs(t, dirs[3], "orders-0")
		store, _ := s.copyStore()
		was := print(t, []string{store})
		f := Future{Properties: []string{"unclean.recovery.rule=most-complete"}}
		if r, _ := startOrders(t, of(dirs, 1, 2, 3), "", f); len(r.Partitions[0].After.ISR) != 2 {
			t.Errorf("%s, without the store: %+v", layout, r.Partitions[0].After)
		}
		r, recording := startOrders(t, of(dirs, 1, 2, 3), store, f)
		p := &r.Partitions[0]
		if !p.IsWhole() || p.Remote == nil || p.Remote.State != RemoteVerified || len(p.After.ISR) != 3 {
			t.Errorf("%s: %+v, remote records: %+v", layout, p, p.Remote)
		}
		if print(t, []string{store}) != was {
			t.Errorf("%s: the store has changed", layout)
		}
		again, err := schedule.ParseSchedule(recording.String())
		must(t, err)
		if replay := run.Run(again, run.RunOptions{}); replay.Expected().Digest != r.Digest {
			t.Errorf("%s: the replay differs: %s", layout, replay.Reason())
		}
	}
}

func TestMissingAndCorruptObjectsAreNamed(t *testing.T) {
	s := tieredStage(t, schedule.LocalLayout)
	store, segments := s.copyStore()
	must(t, os.Remove(segments[0]))
	content, err := os.ReadFile(segments[2])
	must(t, err)
	content[len(content)-3]++
	must(t, os.WriteFile(segments[2], content, 0o644))
	r, _ := startOrders(t, of(s.copy(), 1, 2, 3), store, Future{})
	p := &r.Partitions[0]
	gaps := p.Remote.Missing
	if p.IsWhole() || len(gaps) != 2 || r.Played[0].RemoteMissing != p.Remote.missing() {
		t.Fatalf("%+v", p.Remote)
	}
	for i, want := range []string{"has no object", "is corrupt"} {
		first, next := filepath.Base(segments[2*i]), filepath.Base(segments[2*i+1])
		if first[:20] != segmentName(gaps[i].From)[:20] || next[:20] != segmentName(gaps[i].To)[:20] ||
			!strings.Contains(gaps[i].Reason, want) {
			t.Errorf("%s is reported as %+v", first, gaps[i])
		}
	}
}

func TestLostMetadataMakesRemoteRecordsMissing(t *testing.T) {
	paths := of(tieredStage(t, schedule.LocalLayout).copy(), 1, 2, 3)
	removeLogs(t, paths, "__remote_log_metadata-0/0*")
	r, _ := startOrders(t, paths, "", Future{})
	p := &r.Partitions[0]
	if p.IsWhole() || p.Remote == nil || p.Remote.missing() != p.Before[0].Remote {
		t.Errorf("%+v, remote records: %+v", p, p.Remote)
	}
}

func TestRemoteRecordsOfAnEmptyLeaderAreLost(t *testing.T) {
	paths := of(tieredStage(t, schedule.LocalLayout).copy(), 1, 2, 3)
	removeLogs(t, paths, "orders-0")
	r, _ := startOrders(t, paths, "", Future{})
	p := &r.Partitions[0]
	if len(p.Lost) != 1 || p.Lost[0].From != 0 || p.Lost[0].Remote < 50 || p.IsWhole() {
		t.Errorf("%+v", p)
	}
}

// Apache Kafka's rule elects the last member of the ISR, although its log is empty.
func TestLossCountsTheRemoteRecordsOfACopy(t *testing.T) {
	s := tieredStage(t, schedule.LocalLayout)
	dirs := s.copy()
	removeLogs(t, dirs[3], "orders-0")
	r, _ := startOrders(t, of(dirs, 1, 2, 3), "", Future{})
	p := &r.Partitions[0]
	if p.After.Node != 3 || r.Played[0].Lost != s.next.Acknowledged || p.Lost[0].Remote < 50 {
		t.Errorf("%d records were acknowledged: %+v", s.next.Acknowledged, p)
	}
}

func TestSettingsOfTheRealStoreStayOutOfTheSimulation(t *testing.T) {
	got, err := Properties("server.properties", `remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
rsm.config.storage.s3.bucket.name=production
rsm.config.storage.aws.access.key.id=id
log.local.retention.ms=1000`)
	want := []string{"remote.log.storage.system.enable=true", "log.local.retention.ms=1000"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}
