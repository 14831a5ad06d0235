package storage

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// slowSync is what a sync of newSlowNode takes: longer than any number of writes here.
const slowSync = 10 * time.Second

// newSlowNode is a node whose disk takes long to sync.
func newSlowNode(t *testing.T, seed uint64) *node {
	n := newNode(t, seed)
	n.disk = simdisk.New(n.loop, seed, simdisk.Options{SyncDelay: simdisk.Range{Min: slowSync, Max: slowSync}, Writeback: simdisk.Range{Min: time.Hour, Max: time.Hour}})
	n.env.Disk = n.disk
	return n
}

func TestAppendsGoOnWhileSegmentsAreSettled(t *testing.T) {
	n := newSlowNode(t, 1)
	l := n.open(n.options(smallConfig()))
	n.append(l, batch(0, 0, 1, 600, 0), 0) // the first of an epoch waits for the epoch checkpoint
	begin := n.loop.Now()
	for i := range 12 {
		n.append(l, batch(0, 0, 1, 600, int64(i)), 0)
	}
	if took := n.loop.Now().Sub(begin); took >= slowSync || len(l.roller.unsettled) < 5 {
		t.Fatalf("twelve appends took %v, with %d segments to be settled", took, len(l.roller.unsettled))
	}
	if l.RecoveryPoint() != 0 {
		t.Errorf("recovery point %d, before anything is synced", l.RecoveryPoint())
	}
	n.settle(l)
	if l.RecoveryPoint() != l.active.base {
		t.Errorf("recovery point %d when all segments before %d are settled", l.RecoveryPoint(), l.active.base)
	}
}

func TestAppendsGoOnWhileRetentionDeletes(t *testing.T) {
	n := newSlowNode(t, 1)
	c := smallConfig()
	c.RetentionMs, c.RetentionBytes = -1, 1000
	l := n.open(n.options(c))
	for i := range 12 {
		n.append(l, batch(0, 0, 1, 600, int64(i)), 0)
	}
	l.SetHighWatermark(12)
	deleted := false
	l.DeleteOldSegments(func(err error) { deleted = err == nil })
	begin := n.loop.Now()
	n.append(l, batch(0, 0, 1, 600, 12), 0)
	if took := n.loop.Now().Sub(begin); took >= slowSync || deleted || l.LogStartOffset() == 0 {
		t.Fatalf("an append took %v; the log starts at %d, its old segments are deleted: %t", took, l.LogStartOffset(), deleted)
	}
	n.run("retention", &deleted)
}

// A deletion takes an fsync for each segment. Meanwhile the log rolls more often than mostBehind.
func TestRollsDoNotWaitForALongDeletion(t *testing.T) {
	const old, mostSyncs = 100, 20
	n := newSlowNode(t, 1)
	c := smallConfig()
	c.RetentionMs, c.RetentionBytes = -1, 1000
	l := n.open(n.options(c))
	for range 2 * old {
		n.append(l, batch(0, 0, 1, 600, 0), 0)
	}
	n.settle(l)
	pending := 0
	for i := range 6 * mostBehind {
		l.SetHighWatermark(l.LogEndOffset())
		pending++
		l.DeleteOldSegments(func(err error) {
			if pending--; err != nil {
				t.Error(err)
			}
		})
		begin := n.loop.Now()
		n.append(l, batch(0, 0, 1, 600, 0), 0)
		if took := n.loop.Now().Sub(begin); took > mostSyncs*slowSync {
			t.Fatalf("append %d waited for %d fsyncs", i, took/slowSync)
		}
		if got := len(l.roller.unsettled); got > mostBehind+2 {
			t.Fatalf("%d segments are not settled after append %d", got, i)
		}
	}
	n.settle(l)
	if pending > 0 || len(l.retention.leaving) > 0 {
		t.Errorf("%d deletions and %d segments are left", pending, len(l.retention.leaving))
	}
}

// What is flushed is behind segments that are not settled: all of them must be durable, with their names, before the answer.
func TestAFlushCoversTheSegmentsBefore(t *testing.T) {
	for _, everyAppend := range []bool{false, true} {
		n := newSlowNode(t, 1)
		o := n.options(smallConfig())
		l := n.open(o)
		for i := range 6 {
			n.append(l, batch(0, 0, 1, 600, int64(i)), 0)
		}
		if everyAppend {
			o.Config.FlushMessages = 1
			l.SetConfig(o.Config)
			n.append(l, batch(0, 0, 1, 600, 6), 0)
		} else {
			n.must("flush", l.Flush)
		}
		end, point := l.LogEndOffset(), l.RecoveryPoint()
		n.loop.Kill()
		n.disk.WorstPowerLoss()
		if o.RecoveryPoint = point; n.open(o).LogEndOffset() != end {
			t.Errorf("flush.messages=1 %t: the log ended at %d, and ends at %d", everyAppend, end, n.open(o).LogEndOffset())
		}
	}
}

func TestAFailedSyncBehindTheAppendsIsFinal(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(smallConfig()))
	n.append(l, batch(0, 0, 1, 600, 0), 0)
	n.append(l, batch(0, 0, 1, 600, 1), 0)
	n.disk.FailNextOf(func(name string) bool { return name == l.pathOf(0, logSuffix) }, simdisk.OpSync, disk.ErrIO)
	failed := false
	l.OnFailure(func(err error) { failed = errors.Is(err, disk.ErrIO) })
	n.append(l, batch(0, 0, 1, 600, 2), 0)
	n.run("settle", &failed)
	if _, err := n.lead(l, batch(0, 0, 1, 600, 3), 0, nil); !errors.Is(err, ErrOffline) || l.RecoveryPoint() != 0 {
		t.Errorf("an append after it is answered %v; recovery point %d", err, l.RecoveryPoint())
	}
}

// TestALowerRecoveryPointIsOnTheDiskFirst: a checkpoint that is ahead would have recovery trust segments that were written since.
func TestALowerRecoveryPointIsOnTheDiskFirst(t *testing.T) {
	p := event.Partition{Topic: "x", Index: 0}
	for name, lower := range map[string]func(n *node, m *Manager){ // order: cases are independent
		"truncate": func(n *node, m *Manager) {
			n.must("truncate", func(done func(error)) { m.Get(p).TruncateTo(2, done) })
		},
		"truncate fully": func(n *node, m *Manager) {
			n.must("truncate", func(done func(error)) { m.Get(p).TruncateFullyAndStartAt(1, done) })
		},
		"create anew": func(n *node, m *Manager) {
			n.must("delete", func(done func(error)) { m.Delete(p, done) })
			n.create(m, p, 2)
		},
	} {
		n := newSlowNode(t, 1)
		m := n.openManager()
		l := n.create(m, p, 1)
		for range 20 {
			n.append(l, batch(0, 0, 1, 600, 1), 0)
		}
		n.settle(l)
		n.must("checkpoint", m.Checkpoint)
		lower(n, m)
		l = m.Get(p)
		for range 20 {
			n.append(l, batch(0, 0, 1, 600, 2), 0)
		}
		for left := len(l.roller.unsettled) - 3; len(l.roller.unsettled) > left; { // the names of the others are durable by then, and nothing in them
			n.world.Step()
		}
		n.loop.Kill()
		n.disk.WorstPowerLoss()
		l = n.openManager().Get(p)
		if l.Size() == 0 || l.LogEndOffset() > 12 {
			t.Errorf("%s: the log ends at %d, and has %d bytes", name, l.LogEndOffset(), l.Size())
			continue
		}
		n.content(l)
	}
}

// A log that gets much at a time is synced behind its appends, so that little is left to do when its segment rolls.
func TestMuchThatIsWrittenIsSyncedUnasked(t *testing.T) {
	n := newNode(t, 1)
	c := DefaultLogConfig()
	l := n.open(n.options(c))
	for i := range 40 {
		n.append(l, batch(0, 0, 1, 900_000, int64(i)), 0)
	}
	n.world.RunUntil(n.loop.Now().Add(writeBackDelay + time.Second))
	if l.synced != 40 || l.RecoveryPoint() != 39 || !slices.Equal(n.segmentsOf(), []int64{0}) {
		t.Errorf("synced up to %d of 40, recovery point %d, segments %v", l.synced, l.RecoveryPoint(), n.segmentsOf())
	}
}

// A log that rolls faster than its disk settles segments has appends wait, and not ever more segments to recover or to close.
func TestUnsettledSegmentsAreFew(t *testing.T) {
	n := newNode(t, 1)
	c := smallConfig()
	c.SegmentBytes = 700
	l := n.open(n.options(c))
	n.disk.SetSlow(20)
	acked, most := 0, 0
	for range 100 {
		if _, err := n.lead(l, batch(0, 0, 1, 600, 1), 0, func(error) { acked++ }); err != nil {
			t.Fatal(err)
		}
		for seen := acked; acked == seen && n.world.Step(); {
			most = max(most, len(l.roller.unsettled))
		}
	}
	if acked != 100 || most <= mostBehind || most > mostBehind+2 {
		t.Errorf("%d of 100 appends are done; up to %d segments were not settled", acked, most)
	}
}

func TestARollThatWaitsForTheBacklogEndsWithItsLog(t *testing.T) {
	for name, end := range map[string]func(*Log){
		"deleted": func(l *Log) { l.Delete(func(error) {}) },
		"failed":  func(l *Log) { l.stop("log directory", disk.ErrIO) },
	} {
		n := newNode(t, 1)
		l := n.open(n.options(smallConfig()))
		for range mostBehind + 1 { // none begins in this turn
			l.upkeep.queue("test", func(done func(error)) { done(nil) }, nil)
		}
		caughtUp := false
		if l.upkeep.catchUp(func() { caughtUp = true }); caughtUp {
			t.Fatal("the roll does not wait")
		}
		end(l)
		n.run("the roll of a log that is "+name, &caughtUp)
	}
}

func TestANewSegmentEmptiesAFileThatHasItsName(t *testing.T) {
	for name, begin := range map[string]func(*node, *Log){
		"roll": func(_ *node, l *Log) { l.roller.roll() },
		"truncation": func(n *node, l *Log) {
			n.must("truncate", func(done func(error)) { l.TruncateFullyAndStartAt(1, done) })
		},
	} {
		n := newNode(t, 1)
		l := n.open(n.options(smallConfig()))
		n.append(l, batch(0, 0, 1, 10, 1), 0)
		file := l.pathOf(1, logSuffix)
		if err := n.disk.Put(file, batch(1, 0, 5, 100, 1)); err != nil {
			t.Fatal(err)
		}
		begin(n, l)
		b, written := batch(0, 0, 1, 10, 2), false
		size := len(b)
		n.lead(l, b, 0, func(err error) { written = err == nil })
		if n.wait(time.Second); !written || len(n.disk.Peek(file)) != size {
			t.Errorf("%s: written: %t, %d bytes, want %d", name, written, len(n.disk.Peek(file)), size)
		}
	}
}
