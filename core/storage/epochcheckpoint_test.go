package storage

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// syncCounter counts the fsyncs of files and directories.
type syncCounter struct {
	disk.Disk
	syncs int
}

type syncCountedFile struct {
	disk.File
	counter *syncCounter
}

func (d *syncCounter) SyncDir(dir string, done func(error)) { d.syncs++; d.Disk.SyncDir(dir, done) }
func (f syncCountedFile) Sync(done func(error))             { f.counter.syncs++; f.File.Sync(done) }

func (d *syncCounter) Open(name string, done func(disk.File, int64, error)) {
	d.Disk.Open(name, func(f disk.File, size int64, err error) {
		done(syncCountedFile{f, d}, size, err)
	})
}

func (n *node) smallManager() (m *Manager) {
	n.must("open", func(done func(error)) {
		OpenManager(n.env, oneDir(n.env), func(event.Partition) LogConfig { return smallConfig() },
			func(opened *Manager, err error) { m = opened; done(err) })
	})
	return m
}

func (n *node) smallLog(m *Manager) (l *Log) {
	n.must("create", func(done func(error)) {
		m.Create(m.Emptiest(), testPartition, [16]byte{1}, smallConfig(),
			func(made *Log, err error) { l = made; done(err) })
	})
	return l
}

func (n *node) wantEpochFile(want ...EpochEntry) {
	n.t.Helper()
	got, err := parseEpochs(n.disk.Peek(testPartition.String() + "/" + epochFile))
	if err != nil || !slices.Equal(got, want) {
		n.t.Fatalf("the epoch checkpoint has %v, want %v: %v", got, want, err)
	}
}

func TestNewLogWaitsForThreeFsyncsAndNewEpochsForNone(t *testing.T) {
	n := newNode(t, 1)
	d := &syncCounter{Disk: n.env.Disk}
	n.env.Disk = d
	m := n.smallManager()
	d.syncs = 0
	l := n.smallLog(m)
	n.append(l, batch(0, 0, 1, 10, 0), 0)
	n.append(l, batch(0, 1, 1, 10, 0), 1)
	if d.syncs != 3 {
		t.Errorf("%d fsyncs", d.syncs)
	}
	l.AssignEpoch(2, 2)
	n.wait(2 * lateWriteDelay)
	n.wantEpochFile(EpochEntry{0, 0}, EpochEntry{1, 1})
	n.append(l, batch(0, 2, 1, 10, 0), 2)
	n.wait(2 * lateWriteDelay)
	n.wantEpochFile(l.Epochs()...)
}

func TestNewLogIsDurableWithItsTopicID(t *testing.T) {
	n := newNode(t, 1)
	n.smallLog(n.smallManager())
	n.losePower()
	if l := n.smallManager().Get(testPartition); l == nil || l.TopicID() != [16]byte{1} {
		t.Error("the log or its topic id is lost")
	}
}

func TestRecoveredEpochsAreWrittenInTheBackground(t *testing.T) {
	n := newNode(t, 1)
	l := n.smallLog(n.smallManager())
	n.append(l, batch(0, 3, 1, 10, 0), 3)
	n.must("flush", l.Flush)
	n.losePower()
	n.smallManager()
	n.wantEpochFile()
	n.wait(2 * lateWriteDelay)
	n.wantEpochFile(EpochEntry{3, 0})
}

// stallingDisk opens the other logs so late that the test log's deferred write comes first, and
// fails that write.
type stallingDisk struct {
	disk.Disk
	n *node
}

func (d stallingDisk) Open(name string, done func(disk.File, int64, error)) {
	switch {
	case strings.HasSuffix(name, epochFile+".tmp"):
		d.n.loop.AfterFunc(0, func() { done(nil, 0, disk.ErrIO) })
	case strings.HasPrefix(name, "slow-0/"):
		d.n.loop.AfterFunc(2*lateWriteDelay, func() { d.Disk.Open(name, done) })
	default:
		d.Disk.Open(name, done)
	}
}

func TestLogThatFailsWhileOthersAreOpenedFailsItsDirectory(t *testing.T) {
	n := newNode(t, 1)
	m := n.smallManager()
	n.create(m, event.Partition{Topic: "slow"}, 2)
	l := n.smallLog(m)
	n.append(l, batch(0, 3, 1, 10, 0), 3)
	n.must("flush", l.Flush)
	n.losePower()
	n.env.Disk = stallingDisk{n.env.Disk, n}
	err := n.await("open", func(done func(error)) {
		OpenManager(n.env, oneDir(n.env), func(event.Partition) LogConfig { return smallConfig() },
			func(_ *Manager, err error) { done(err) })
	})
	if !errors.Is(err, disk.ErrIO) || !strings.Contains(err.Error(), "deferred epochs") {
		t.Errorf("OpenManager returned %v", err)
	}
}

func TestEpochOfLostBatchesLeavesTheCheckpointBeforeTheNextBatch(t *testing.T) {
	n := newNode(t, 1)
	l := n.smallLog(n.smallManager())
	n.append(l, batch(0, 0, 1, 10, 0), 0)
	n.must("flush", l.Flush)
	l.AssignEpoch(5, 1)
	n.must("epochs", l.checkpoint.write)
	n.append(l, batch(0, 6, 1, 10, 0), 6)
	n.wantEpochFile(EpochEntry{0, 0}, EpochEntry{6, 1})
}

func TestEveryCrashStateOfDeferredEpochsRecovers(t *testing.T) {
	for name, act := range map[string]func(*crashScene, *Manager){
		"background": func(s *crashScene, _ *Manager) { s.wait() },
		"shutdown":   func(s *crashScene, m *Manager) { s.do("shutdown", m.Shutdown) },
		"roll": func(s *crashScene, m *Manager) {
			s.append(s.ofProducer(3, 900), 1)
			s.loop.AfterFunc(lateWriteDelay/2, func() { m.Checkpoint(func(error) {}) })
			s.wait()
		},
		"truncation": func(s *crashScene, m *Manager) {
			s.must("flush", s.log.Flush)
			s.must("checkpoint", m.Checkpoint)
			s.log.recent.forget(0, s.log.LogEndOffset()) // so a new segment begins at the cut
			s.truncate(2, func() {})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, m := newManagedScene(t)
			s.append(s.ofProducer(0, 20), 0)
			s.wait()
			s.append(s.ofProducer(1, 20), 1)
			s.append(s.ofProducer(2, 20), 1)
			act(s, m)
			s.report(10)
		})
	}
}

func TestCheckpointedLogStartDoesNotPassADeferredEpoch(t *testing.T) {
	n := newNode(t, 1)
	m := n.smallManager()
	l := n.smallLog(m)
	n.append(l, batch(0, 0, 2, 10, 0), 0)
	n.wait(2 * lateWriteDelay)
	n.append(l, batch(0, 1, 4, 10, 0), 1)
	n.must("flush", l.Flush)
	l.SetHighWatermark(6)
	l.AdvanceLogStart(5)
	if start := l.saved().logStart; start != 2 {
		t.Errorf("a checkpoint would have the log start %d before it has epoch 1", start)
	}
	n.wait(lateWriteDelay / 2)
	n.must("checkpoint", m.Checkpoint)
	n.losePower()
	l = n.smallManager().Get(testPartition)
	if l.LogStartOffset() != 5 || l.LogEndOffset() != 6 || l.LatestEpoch() != 1 {
		t.Errorf("the log goes from %d to %d with the epochs %v",
			l.LogStartOffset(), l.LogEndOffset(), l.Epochs())
	}
}
