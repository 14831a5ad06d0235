package backup

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/admin/osseam"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// batchAt is a batch of some records.
func batchAt(offset int64, records int) []byte {
	b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: offset, ProducerID: record.NoProducerID})
	for range records {
		b.Append(0, nil, []byte("x"))
	}
	return b.Build()
}

func TestOneEmptyAnswerIsNoHole(t *testing.T) {
	l := emptyLog(t)
	for n := 1; n < emptyAnswers; n++ {
		if _, err := l.passOver(10); err != nil || l.next != 0 {
			t.Fatalf("after %d empty answers the log is at %d, %v", n, l.next, err)
		}
	}
	if _, err := l.passOver(10); err != nil || l.next != 10 || l.passedTo != 10 {
		t.Errorf("the log is at %d, passed over to %d, %v", l.next, l.passedTo, err)
	}
}

// emptyLog is a copy of t-0 in a new directory.
func emptyLog(t *testing.T) *logCopy {
	t.Helper()
	dir := osseam.BackupDir(t.TempDir())
	t.Cleanup(dir.Close)
	l, err := newFileCopy(dir, event.Partition{Topic: "t"}, [16]byte{1})
	must(t, err)
	return l
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func appendAll(t *testing.T, l *logCopy, end, highWatermark int64, batches ...[]byte) {
	t.Helper()
	_, err := l.append(slices.Concat(batches...), end, highWatermark)
	must(t, err)
}

// mustOpen has a broker open the copy, which must have the given offsets.
func mustOpen(t *testing.T, l *logCopy, start, end int64) {
	t.Helper()
	for _, want := range l.segments.files {
		if got, err := sumFile(l.segments.dir, l.segments.name, want.Name); err != nil || got != want {
			t.Errorf("the file is %+v, and listed as %+v: %v", got, want, err)
		}
	}
	topics := []Topic{{Name: "t", Partitions: []Partition{{Start: start, End: end}}}}
	must(t, writeCheckpoints(l.segments.dir, topics))
	must(t, settle(osseam.NewHost(t.Context()), []seam.Dir{l.segments.dir}, topics))
}

// The records that replaced those in a gap may lie after the end that was asked for.
func TestGapInACompactedLogExtendsTheCopyToTheHighWatermark(t *testing.T) {
	l := emptyLog(t)
	l.isCompacted = true
	appendAll(t, l, 3, 20, batchAt(0, 3), batchAt(3, 1))
	appendAll(t, l, 3, 20, batchAt(0, 3))
	if l.next != 3 || l.tail.hasGap || l.successorsEnd != 0 {
		t.Errorf("without a gap the log is at %d, and must reach %d", l.next, l.successorsEnd)
	}
	appendAll(t, l, 7, 20, batchAt(5, 2), batchAt(7, 4))
	if l.next != 11 || !l.tail.hasGap || l.successorsEnd != 20 {
		t.Errorf("after a gap the log is at %d, and must reach %d", l.next, l.successorsEnd)
	}
}

func TestLogEndsInAGap(t *testing.T) {
	l := emptyLog(t)
	appendAll(t, l, 10, 20, batchAt(0, 3), batchAt(12, 1))
	mustOpen(t, l, 0, 10)
}

// An administrator deletes the first records of a batch, and then more. The leader answers with the
// whole batch.
func TestALogThatBeginsWithinABatchIsCopied(t *testing.T) {
	l := emptyLog(t)
	must(t, l.startAt(1))
	must(t, l.startAt(2))
	appendAll(t, l, 5, 5, batchAt(0, 4), batchAt(4, 1))
	mustOpen(t, l, 2, 5)
	if len(l.segments.files) != 1 {
		t.Errorf("files %+v", l.segments.files)
	}
}

func TestLogIsTruncatedToEachEndOfTheWindow(t *testing.T) {
	for _, end := range []int64{2, 4, 5, 9} {
		l := emptyLog(t)
		must(t, l.startAt(2))
		l.tail.openWindow(l.position())
		appendAll(t, l, 9, 9, batchAt(0, 4), batchAt(4, 1))
		must(t, l.segments.roll(5))
		appendAll(t, l, 9, 9, batchAt(5, 4))
		must(t, l.truncate(end))
		mustOpen(t, l, 2, end)
	}
}
