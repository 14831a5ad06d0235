package storage

import (
	"testing"
	"time"
)

// expectProducer fails unless a log that is opened after a power loss knows producer 7, though
// retention has deleted its only batch.
func (n *node) expectProducer(o OpenOptions, step int) {
	n.t.Helper()
	n.loop.Kill()
	n.disk.PowerLossTo(0)
	l := n.open(o)
	if p := l.Producers(); l.LogStartOffset() == 0 || len(p) == 0 || p[0].ProducerID != 7 {
		n.t.Fatalf("step %d: the log starts at %d, with the producers %+v", step, l.logStart, p)
	}
}

// logWithExpiredBatch returns a log with one batch of producer 7, which is beyond retention.ms.
func logWithExpiredBatch(t *testing.T) (*node, OpenOptions, *Log) {
	n := newNode(t, 1)
	o := n.options(smallConfig())
	o.Config.RetentionMs = 60_000
	l := n.open(o)
	n.append(l, producerBatch(0, 0, 1, 1000, n.loop.UnixMilli()-70_000, 7, 0, 0), 0)
	return n, o, l
}

// killAfter kills the process after some steps, and reports whether there were as many.
func (n *node) killAfter(steps int) bool {
	for steps > 0 && n.world.Step() {
		steps--
	}
	n.loop.Kill()
	return steps == 0
}

func TestAnInterruptedRollGetsItsSnapshot(t *testing.T) {
	for step, more := 0, true; more; step++ {
		n, o, l := logWithExpiredBatch(t)
		l.roller.roll()
		more = n.killAfter(step)
		l = n.open(o)
		l.SetHighWatermark(1)
		n.must("retention", l.DeleteOldSegments)
		n.expectProducer(o, step)
	}
}

func TestAnInterruptedTruncationGetsItsSnapshot(t *testing.T) {
	for step, more := 0, true; more; step++ {
		n, o, l := logWithExpiredBatch(t)
		n.append(l, batch(0, 0, 1, 1, 1), 0)
		n.must("flush", l.Flush)
		l.recent.releaseAll() // so a new segment begins at the cut
		l.TruncateTo(1, func(error) {})
		more, o.RecoveryPoint = n.killAfter(step), 1
		l = n.open(o)
		l.SetHighWatermark(l.LogEndOffset())
		n.must("retention", l.DeleteOldSegments)
		n.expectProducer(o, step)
	}
}

func TestARollDuringARebuildGetsItsSnapshot(t *testing.T) {
	n, o, l := logWithExpiredBatch(t)
	n.append(l, batch(0, 0, 1, 1, 1), 0)
	l.TruncateTo(1, func(error) {})
	for _, b := range [][]byte{batch(1, 1, 1, 1, 1), batch(2, 1, 1, 1000, n.loop.UnixMilli())} {
		if _, err := l.AppendAsFollower(b, nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	for l.LogEndOffset() < 3 && n.world.Step() {
	}
	l.SetHighWatermark(3)
	n.must("retention", l.DeleteOldSegments)
	n.expectProducer(o, 0)
}

func TestRetentionThatWaitsForASnapshotEndsOnceWhateverInterruptsIt(t *testing.T) {
	for name, interrupt := range map[string]func(*Log, func(error)){
		"close":    (*Log).Close,
		"delete":   (*Log).Delete,
		"truncate": func(l *Log, done func(error)) { l.TruncateTo(1, done) },
	} {
		for step, more := 0, true; more; step++ {
			n, _, l := logWithExpiredBatch(t)
			n.append(l, batch(0, 0, 2, 300, n.loop.UnixMilli()), 0)
			n.settle(l)
			n.must("lose the snapshots", func(done func(error)) {
				l.snapshots.remove(func(int64) bool { return true }, done)
			})
			l.SetHighWatermark(1)
			if len(l.retention.missingSnapshots(l.retention.deletable(l.next))) == 0 {
				t.Fatal("retention needs no snapshot")
			}
			calls := 0
			l.DeleteOldSegments(func(error) { calls++ })
			for range step {
				n.world.Step()
			}
			more = calls == 0
			n.must(name, func(done func(error)) { interrupt(l, done) })
			if n.wait(time.Minute); calls != 1 {
				t.Fatalf("%s after %d steps: retention has ended %d times", name, step, calls)
			}
		}
	}
}

// The close writes a shorter snapshot at the same offset, because producer 8 has expired.
func TestAnInterruptedCloseKeepsTheOnlySnapshot(t *testing.T) {
	for step, more := 0, true; more; step++ {
		n, o, l := logWithExpiredBatch(t)
		n.append(l, producerBatch(0, 0, 1, 1, n.loop.UnixMilli()-90_000, 8, 0, 0), 0)
		l.SetHighWatermark(2)
		n.must("retention", l.DeleteOldSegments)
		l.producers.expire(n.loop.UnixMilli(), 80_000, l.silence.isLong)
		l.Close(func(error) {})
		more = n.killAfter(step)
		n.open(o)
		n.expectProducer(o, step)
	}
}
