package storage

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/network"
)

func TestLogsShareTheMemoryOfTheirUncommittedBatches(t *testing.T) {
	const size = 256 << 10
	var all heldMemory
	logs := make([]recent, 20)
	held := 0 // batches whose frame is not free
	for round := range 40 {
		for i := range logs {
			r := &logs[i]
			r.all = &all
			held++
			b := batch(int64(round), 0, 1, size, 1)
			f := network.NewFrame(b, func(*network.Frame) { held-- })
			r.push(b, nil, 0, f)
			f.Release() // the request's own reference
			if r.bytes > mostBytes {
				t.Fatalf("a log holds %d bytes", r.bytes)
			}
		}
		if limit := allBytes + len(logs)*ownBytes; all.bytes > limit {
			t.Fatalf("all hold %d bytes, more than %d", all.bytes, limit)
		}
	}
	if all.bytes < allBytes/2 {
		t.Errorf("only %d bytes are held where %d may", all.bytes, allBytes)
	}
	for i := range logs {
		logs[i].releaseAll()
	}
	if held != 0 || all.bytes != 0 {
		t.Errorf("%d frames and %d bytes are left", held, all.bytes)
	}
}

func TestUnwrittenBatchesAfterAGapAreNotOnDisk(t *testing.T) {
	g := &segment{size: 500}
	l := &Log{fetchable: 13}
	l.recent.pushStored(&record.Header{BaseOffset: 12}, g, 0)
	l.recent.pushStored(&record.Header{BaseOffset: 20}, g, 141)
	for _, state := range []string{"remembered", "forgotten"} {
		if size := l.writtenSize(g); size != 141 {
			t.Errorf("the last written batch is %s: %d bytes count as written, want 141", state, size)
		}
		l.recent.forget(1, l.fetchable)
	}
}

func TestATruncationIntoAGapDropsTheUnwrittenBatchesAfterIt(t *testing.T) {
	s := describedScene(t, false)
	l, epoch := s.log, s.log.LatestEpoch()
	end := l.LogEndOffset()
	l.recent.forget(0, end)
	l.AppendAsFollower(batch(end+10, epoch, 1, 1, 1), nil, func(error) {})
	s.must("truncate", func(done func(error)) { l.TruncateTo(end+5, done) })
	next := batch(end+7, epoch, 1, 1, 1)
	s.must("append", func(done func(error)) { l.AppendAsFollower(next, nil, done) })
	s.restart()
	all := s.content(s.log)
	if a, b := all[len(all)-2].NextOffset(), all[len(all)-1].BaseOffset(); a != end || b != end+7 {
		t.Errorf("the last gap is from %d to %d, want from %d to %d", a, b, end, end+7)
	}
}
