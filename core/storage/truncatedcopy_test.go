package storage

import (
	"bytes"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// logWithTail has 20 batches of 3 records in several segments, of which 15 are committed.
func logWithTail(n *node) (l *Log, batches []record.Batch) {
	l = n.open(n.options(smallConfig()))
	for range 20 {
		n.append(l, batch(0, 0, 3, 50, 1), 2)
	}
	l.SetHighWatermark(45)
	return l, n.content(l)
}

func (n *node) copyTail(l *Log, offset, maxBytes int64) (result TailCopy) {
	n.must("copy", func(done func(error)) {
		l.CopyTail(offset, maxBytes, func(c TailCopy, err error) { result = c; done(err) })
	})
	return result
}

func TestACopyOfTheTailOutlastsTruncationAndRestart(t *testing.T) {
	n := newNode(t, 1)
	l, batches := logWithTail(n)
	got := n.copyTail(l, 30, -1)
	want := TailCopy{Path: "t-0/truncated/00000000000000000030.to-60.epoch-2.log", Records: 30, Committed: 15}
	if got != want {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	n.must("truncate", func(done func(error)) { l.TruncateTo(30, done) })
	n.must("close", l.Close)
	if l = n.open(n.options(smallConfig())); l.LogEndOffset() != 30 {
		t.Errorf("the log ends at %d", l.LogEndOffset())
	}
	if !bytes.Equal(n.disk.Peek(want.Path), slices.Concat(batches[10:]...)) {
		t.Error("the copy does not have the truncated batches")
	}
}

// The log start moves at each turn of a copy. An error would take the log directory offline.
func TestACopyOfTheTailSkipsWhatRetentionDeletes(t *testing.T) {
	for turns, isLast := 0, false; !isLast; turns++ {
		n := newNode(t, 1)
		l, batches := logWithTail(n)
		var got TailCopy
		n.must("copy", func(done func(error)) {
			l.CopyTail(0, -1, func(c TailCopy, err error) { got = c; done(err) })
			for range turns {
				n.world.Step()
			}
			isLast = got.Path != ""
			l.AdvanceLogStart(45)
		})
		if !bytes.HasSuffix(n.disk.Peek(got.Path), slices.Concat(batches[15:]...)) {
			t.Fatalf("after %d turns: the copy lacks retained batches: %+v", turns, got)
		}
	}
}

func TestAllCopiesOfALogShareOneLimit(t *testing.T) {
	n := newNode(t, 1)
	l, batches := logWithTail(n)
	limit := int64(7 * len(batches[0]))
	for _, step := range []struct{ offset, records, leftOut int64 }{
		{45, 15, 0},
		{45, 15, 0}, // as after a crash: the same copy takes no more space
		{30, 6, 24},
		{0, 0, 60},
	} {
		got := n.copyTail(l, step.offset, limit)
		if got.Records != step.records || got.LeftOut != step.leftOut || (got.Path == "") != (got.Records == 0) {
			t.Errorf("from %d: %+v", step.offset, got)
		}
	}
}

func TestACleanShutdownDoesNotVouchForAShortLog(t *testing.T) {
	for name, c := range map[string]struct {
		remove string
		want   int64
	}{
		"intact":           {"", 7},
		"missing log":      {"t-0", -1},
		"missing segments": {"t-0/00000000000000000000.log", -1},
	} {
		n := newNode(t, 1)
		open := func() (m *Manager) {
			n.must("open", func(done func(error)) {
				config := func(event.Partition) LogConfig { return DefaultLogConfig() }
				OpenManager(n.env, oneDir(n.env), config, func(opened *Manager, err error) { m = opened; done(err) })
			})
			return m
		}
		m := open()
		n.must("create", func(done func(error)) {
			m.Create(m.Dirs()[0], testPartition, [16]byte{1}, DefaultLogConfig(), func(_ *Log, err error) { done(err) })
		})
		n.append(m.Get(testPartition), batch(0, 0, 1, 50, 1), 0)
		m.SetBrokerEpoch(7)
		n.must("shut down", m.Shutdown)
		if c.remove != "" {
			n.must("remove", func(done func(error)) { n.disk.Remove(c.remove, done) })
		}
		if got := open().CleanShutdownEpoch(); got != c.want {
			t.Errorf("%s: clean shutdown epoch %d, want %d", name, got, c.want)
		}
	}
}
