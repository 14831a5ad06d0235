package storage

import (
	"bytes"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// tieredScene is a broker with one tiered log, and every batch that the log has had in either tier.
type tieredScene struct {
	*twoDirs
	log       *Log
	config    LogConfig
	history   []record.Batch
	epoch     int32
	sequences int32
}

// tieredConfig keeps nothing on disk that is copied, apart from the active segment.
func tieredConfig() LogConfig {
	c := smallConfig()
	c.Tiered, c.LocalRetentionBytes, c.LocalRetentionMs = true, 1, -1
	c.RetentionMs, c.ProducerIDExpirationMs = -1, Never
	return c
}

func newTieredScene(t fataler) *tieredScene {
	s := &tieredScene{twoDirs: newTwoDirs(t), config: tieredConfig()}
	s.hasTier, s.isPatient, s.disk = true, true, s.disks[0]
	s.mustOpen()
	s.log = s.create(s.dirs[0], testPartition, 1)
	s.log.SetConfig(s.config)
	return s
}

// storyScene has five segments and three epochs. Producer 1 has an open transaction from offset 1.
// Producer 2 aborts one in the first segment, and one from there to the fourth. All is committed.
func storyScene(t fataler) *tieredScene {
	s := newTieredScene(t)
	for i := range 5 {
		s.epoch = int32(i+1) / 2 * 2
		s.add(batch(0, 0, 1, 300, s.loop.UnixMilli()+int64(i)))
		switch i {
		case 0:
			s.add(s.inTxn(1), s.inTxn(2), marker(2, 0, false), s.inTxn(2))
		case 3:
			s.add(s.inTxn(1), marker(2, 0, false))
		}
		if i < 4 {
			s.roll(s.log)
		}
	}
	s.commit()
	return s
}

// storyBases are the base offsets of storyScene's segments, and its end.
var storyBases = []int64{0, 5, 6, 7, 10, 11}

func (s *tieredScene) inTxn(pid int64) record.Batch {
	s.sequences++
	return txnBatch(pid, 0, s.sequences, 1, 100)
}

// add appends as a follower does, which checks no sequences.
func (s *tieredScene) add(batches ...record.Batch) {
	s.t.Helper()
	for _, b := range batches {
		b.SetBaseOffset(s.log.NextOffset())
		b.SetLeaderEpoch(s.epoch)
		s.history = append(s.history, bytes.Clone(b))
		s.replicate(s.log, b)
	}
}

func (s *tieredScene) replicate(l *Log, b record.Batch) {
	s.t.Helper()
	s.must("append", func(done func(error)) {
		if _, err := l.AppendAsFollower(bytes.Clone(b), nil, done); err != nil {
			s.t.Fatalf("append: %v", err)
		}
	})
}

func (s *tieredScene) commit() {
	s.settle(s.log)
	s.log.SetHighWatermark(s.log.LogEndOffset())
}

// offload applies retention to a log that is copied up to an offset.
func (s *tieredScene) offload(copied int64) {
	s.t.Helper()
	s.log.SetCopiedUpTo(copied)
	s.must("retention", s.log.DeleteOldSegments)
}

func (s *tieredScene) configure(change func(*LogConfig)) {
	change(&s.config)
	s.log.SetConfig(s.config)
}

// crash loses the power and opens the log, which has not got its configuration yet.
func (s *tieredScene) crash() {
	s.t.Helper()
	s.loop.Kill()
	for _, d := range s.disks {
		d.WorstPowerLoss()
	}
	s.mustOpen()
	s.log = s.m.Get(testPartition)
}

func (s *tieredScene) export(base int64) (x *ExportedSegment, err error) {
	s.t.Helper()
	err = s.await("export", func(done func(error)) {
		s.log.Export(base, func(made *ExportedSegment, err error) { x = made; done(err) })
	})
	return x, err
}

// stateAt is what a follower gets of the remote segment that ends at end.
func (s *tieredScene) stateAt(logStart, end int64) RemoteState {
	var epochs epochCache
	for _, b := range s.history {
		epochs.assign(b.LeaderEpoch(), b.BaseOffset())
	}
	return RemoteState{logStart, end, s.snapshotOf(end), marshalEpochs(epochs.entries)}
}

func (s *tieredScene) between(from, upTo int64) []record.Batch {
	return slices.DeleteFunc(slices.Clone(s.history), func(b record.Batch) bool {
		return b.NextOffset() <= from || b.BaseOffset() >= upTo
	})
}

// snapshotOf derives the producers at an offset from the whole history.
func (s *tieredScene) snapshotOf(end int64) []byte {
	p := producers{states: map[int64]*ProducerState{}}
	for _, b := range s.between(0, end) {
		p.update(b)
	}
	return marshalSnapshot(p.sorted())
}

func (s *tieredScene) expect(logStart, localStart, end int64) {
	s.t.Helper()
	l := s.log
	if l.LogStartOffset() != logStart || l.LocalStartOffset() != localStart || l.NextOffset() != end {
		s.t.Fatalf("log start %d, local start %d, end %d; want %d, %d, %d",
			l.LogStartOffset(), l.LocalStartOffset(), l.NextOffset(), logStart, localStart, end)
	}
	s.verify(s.node, l)
}

// verify compares a log of node n with the history up to the log's end.
func (s *tieredScene) verify(n *node, l *Log) {
	s.t.Helper()
	start, local, end := l.LogStartOffset(), l.LocalStartOffset(), l.LogEndOffset()
	for _, b := range s.between(start, end) {
		at := max(start, b.BaseOffset())
		if got := l.EpochAt(at); got != b.LeaderEpoch() && at < end {
			s.t.Fatalf("offset %d has epoch %d in %v, want %d", at, got, l.Epochs(), b.LeaderEpoch())
		}
		got, err := n.read(l, ReadRequest{Offset: at, MaxBytes: 1, UpTo: end, MinOneBatch: true})
		if at < local && err == nil || at >= local && !bytes.Equal(got, b) {
			s.t.Fatalf("read at %d, local start %d: %d bytes, %v", at, local, len(got), err)
		}
	}
	if start == end {
		return
	}
	if got := marshalSnapshot(l.Producers()); !bytes.Equal(got, s.snapshotOf(end)) {
		s.t.Fatalf("log [%d, %d, %d) has the producers %+v", start, local, end, l.Producers())
	}
	want, stable := decided(s.between(0, end), l.HighWatermark())
	want = slices.DeleteFunc(want, func(t AbortedTxn) bool { return t.LastOffset < local })
	got := slices.DeleteFunc(l.AbortedTxns(start, end), func(t AbortedTxn) bool { return t.LastOffset < local })
	for i := range got {
		got[i].LastStableOffset = 0
	}
	if !slices.Equal(got, want) || l.LastStableOffset() != max(start, stable) {
		s.t.Fatalf("aborted %v, want %v; last stable offset %d, want %d", got, want, l.LastStableOffset(), stable)
	}
}

// eachCrash runs an operation, and opens the log in every state that a power loss may leave of it.
// It returns how often it found each combination of log start, local start and end.
func (s *tieredScene) eachCrash(start func(done func(error)), check func(*node, *Log)) map[[3]int64]int {
	s.t.Helper()
	found, seen, ended := map[[3]int64]int{}, map[[2]uint64]bool{}, false
	try := func(a, b *simdisk.Image) {
		c := newTwoDirs(s.t, a, b)
		c.hasTier = s.hasTier
		c.mustOpen()
		l := c.m.Get(testPartition)
		l.SetConfig(s.config)
		found[[3]int64{l.LogStartOffset(), l.LocalStartOffset(), l.LogEndOffset()}]++
		check(c.node, l)
	}
	s.wait(time.Second)
	start(func(err error) {
		if ended = true; err != nil {
			s.t.Fatalf("%v", err)
		}
	})
	for last, more := [2]uint64{}, true; more; more = s.world.Step() {
		if now := [2]uint64{s.disks[0].Version(), s.disks[1].Version()}; now != last {
			last = now
			for a := range s.disks[0].CrashStates() {
				for b := range s.disks[1].CrashStates() {
					if key := [2]uint64{a.Hash(), b.Hash()}; !seen[key] {
						seen[key] = true
						try(a, b)
					}
				}
			}
		}
	}
	if !ended {
		s.t.Fatalf("the operation never ends")
	}
	return found
}
