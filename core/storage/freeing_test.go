package storage

import (
	"testing"
	"time"
)

// Retention frees a full disk outside the log's queues. Here it begins just before an operation that
// renames the log's directory, and at each turn of it in which the log is open.
func TestRetentionOnAFullDiskSurvivesARename(t *testing.T) {
	swap := func(n *twoDirs, done func(error)) { n.m.Swap(testPartition, done) }
	for _, c := range []struct {
		name   string
		full   int // the index of the directory
		rename func(n *twoDirs, done func(error))
	}{
		{"delete", 0, func(n *twoDirs, done func(error)) { n.m.Delete(testPartition, done) }},
		{"set aside", 0, func(n *twoDirs, done func(error)) { n.m.SetAside(testPartition, done) }},
		{"move out", 0, swap},
		{"move in", 1, swap},
	} {
		t.Run(c.name, func(t *testing.T) {
			for turns, isLast := -1, false; !isLast; turns++ {
				n, l := withExpiredLogOnAFullDisk(t, c.full)
				pending := 2
				done := func(err error) {
					if pending--; err != nil {
						t.Fatalf("after %d turns: %v; the log's failure: %v", turns, err, l.failure)
					}
				}
				if turns < 0 {
					l.DeleteOldSegments(done)
				}
				c.rename(n, done)
				for range turns {
					n.world.Step()
				}
				isLast = l.closed || pending < 2
				if turns >= 0 {
					l.DeleteOldSegments(done)
				}
				if n.wait(time.Minute); pending != 0 {
					t.Fatalf("after %d turns: %d operations have not ended", turns, pending)
				}
			}
		})
	}
}

// withExpiredLogOnAFullDisk makes a log in directory 0 and its future log in directory 1. It fills
// one of the directories, and returns the log there.
func withExpiredLogOnAFullDisk(t *testing.T, full int) (*twoDirs, *Log) {
	n := newTwoDirs(t)
	n.isPatient = true
	n.disks[full].SetSize(4 << 20)
	n.mustOpen()
	n.must("reserve", func(done func(error)) { n.dirs[full].KeepReserve(func() { done(nil) }) })
	source := n.create(n.dirs[0], testPartition, 1)
	for range 40 {
		n.append(source, batch(0, 0, 1, 1000, 1), 0)
	}
	l := []*Log{source, n.copied(n.dirs[1])}[full]
	n.wait(time.Second)
	l.SetHighWatermark(39)
	l.AdvanceLogStart(39)
	source.SetHighWatermark(39)
	n.disks[full].SetCapacity(n.disks[full].Used())
	n.must("fill", func(done func(error)) {
		WriteFileAtomic(n.dirs[full].env.Disk, "filler", []byte("x"), done)
	})
	if !l.IsFull() {
		t.Fatal("the disk is not full")
	}
	return n, l
}

// A deletion is suspended behind the settling of a later segment, which waits for space.
func TestAFullDiskDeletesTheLeavingSegmentsBeforeAnUnsettledOne(t *testing.T) {
	n, l := withExpiredLogOnAFullDisk(t, 0)
	r := &l.retention
	gone := r.deletable(l.HighWatermark())
	r.dropOldest(gone)
	last := gone[len(gone)-1]
	l.roller.unsettled = append(l.roller.unsettled, settling{seg: last})
	n.must("delete", l.DeleteOldSegments)
	if len(gone) < 2 || len(r.leaving) != 1 || r.leaving[0] != last {
		t.Errorf("%d of %d segments are left", len(r.leaving), len(gone))
	}
}
