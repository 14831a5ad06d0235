package storage

import (
	"reflect"
	"testing"
	"time"
)

// newBackfillScene has a log that is not tiered, with Lockstep's default retention.
func newBackfillScene(t fataler) *tieredScene {
	s := newTieredScene(t)
	s.configure(func(c *LogConfig) { *c = ownDefaults() })
	return s
}

func (s *tieredScene) backfill() {
	s.add(batch(0, 0, 1, 9, s.ago(8*day)))
	s.commit()
}

// startAfter is the log start offset after some time, and a retention check.
func (s *tieredScene) startAfter(d time.Duration) int64 {
	s.wait(d)
	s.log.SetHighWatermark(s.log.LogEndOffset())
	s.must("retention", s.log.DeleteOldSegments)
	s.wait(3 * lateWriteDelay)
	return s.log.LogStartOffset()
}

// daysUntilDeletion does something each day, and returns on which the first record is deleted.
func (s *tieredScene) daysUntilDeletion(daily func()) (days int) {
	for s.startAfter(0) == 0 && days < 20 {
		s.startAfter(2 * idleSegmentTime)
		s.wait(day - 2*idleSegmentTime)
		days++
		daily()
	}
	return days
}

func TestABackfillExpiresSevenDaysAfterItsWrite(t *testing.T) {
	for name, daily := range map[string]func(*tieredScene){
		"no restart": func(*tieredScene) {},
		"crashes":    (*tieredScene).restart,
		"shutdowns":  func(s *tieredScene) { s.must("shutdown", s.m.Shutdown); s.restart() },
	} {
		for _, kind := range []string{"active", "closed", "without a write time"} {
			s := newBackfillScene(t)
			if kind == "without a write time" {
				s.log.SetConfig(smallConfig())
			}
			if s.backfill(); kind != "active" {
				s.roll(s.log)
			}
			s.log.SetConfig(s.config)
			if days := s.daysUntilDeletion(func() { daily(s) }); days != 7 {
				t.Errorf("%s, %s: the segment is deleted after %d days", kind, name, days)
			}
		}
	}
}

func TestAClosedSegmentKeepsItsWriteTimeThroughALongShutdown(t *testing.T) {
	s := newBackfillScene(t)
	s.backfill()
	s.roll(s.log)
	s.must("shutdown", s.m.Shutdown)
	s.wait(8 * day)
	if s.restart(); s.startAfter(0) != 1 {
		t.Error("the segment stays")
	}
}

func TestASegmentOfAnOlderReleaseExpiresByItsTimestamps(t *testing.T) {
	s := newTieredScene(t)
	s.configure(func(c *LogConfig) { *c = smallConfig() })
	s.add(batch(0, 0, 1, 9, s.ago(5*day)))
	s.commit()
	s.roll(s.log)
	s.must("shutdown", s.m.Shutdown)
	s.config = ownDefaults()
	s.restart()
	if days := s.daysUntilDeletion(s.restart); days != 2 {
		t.Errorf("a segment of five days ago is deleted %d days after the upgrade, want 2", days)
	}
}

func TestAnOutdatedWriteTimeDoesNotCount(t *testing.T) {
	for name, change := range map[string]func(*tieredScene){
		"an append": func(*tieredScene) {},
		"other records of the same size": func(s *tieredScene) {
			s.must("truncate", func(done func(error)) { s.log.TruncateTo(1, done) })
			s.epoch++
		},
	} {
		s := newBackfillScene(t)
		s.backfill()
		s.backfill()
		s.startAfter(6 * day)
		change(s)
		s.backfill()
		s.restart()
		if s.startAfter(0); s.startAfter(6*day) != 0 || s.startAfter(2*day) == 0 {
			t.Errorf("after %s the segment does not stay for seven days", name)
		}
	}
}

func TestACompactionKeepsTheLatestWriteTime(t *testing.T) {
	s := newBackfillScene(t)
	s.configure(func(c *LogConfig) { c.Compact = true })
	for range 2 {
		s.backfill()
		s.roll(s.log)
		s.wait(3 * day)
	}
	s.clean(s.log)
	if len(s.log.Segments()) != 2 {
		t.Fatalf("the compaction has left %v", s.log.Segments())
	}
	s.restart()
	if s.startAfter(0); s.startAfter(3*day) != 0 || s.startAfter(day) != 2 {
		t.Error("the segment does not stay for seven days after its last record's write")
	}
}

func TestATrickleOfOldRecordsRollsItsSegment(t *testing.T) {
	s := newBackfillScene(t)
	timestamp := s.ago(8 * day)
	write := func() { s.add(batch(0, 0, 1, 9, timestamp)); s.commit() }
	write()
	if days := s.daysUntilDeletion(write); days != 13 || len(s.log.Segments()) != 1 {
		t.Errorf("after %d days the log has %v", days, s.log.Segments())
	}
}

func TestOnlyTheDefaultRetentionCountsFromTheWrite(t *testing.T) {
	s := newBackfillScene(t)
	s.configure(func(c *LogConfig) { c.RetainsFromWrite = false })
	if s.backfill(); s.startAfter(0) != 1 {
		t.Error("retention.ms does not count from the timestamp")
	}
}

func TestLocalRetentionCountsFromTheWriteUnlessItIsSet(t *testing.T) {
	for localMs, want := range map[int64]int64{ownDefaults().RetentionMs: 0, day.Milliseconds(): 1} {
		s := newBackfillScene(t)
		s.configure(func(c *LogConfig) {
			c.Tiered, c.LocalRetentionMs, c.LocalRetentionBytes = true, localMs, -1
		})
		s.backfill()
		s.roll(s.log)
		if s.offload(1); s.log.LocalStartOffset() != want || s.log.LogStartOffset() != 0 {
			t.Errorf("local.retention.ms=%d: the log starts at %d, and on disk at %d",
				localMs, s.log.LogStartOffset(), s.log.LocalStartOffset())
		}
	}
}

func TestAManifestKeepsWriteTimesNextToItsOtherEntries(t *testing.T) {
	want := manifest{removable: 5, hasGap: true, epochs: []EpochEntry{{1, 0}}, segments: []description{
		{base: 0, sums: segmentSums{batches: batchSum{1, 2}}, written: writeTime{3, 4}},
		{base: 9, size: unsettled},
	}}
	want.hasTimes = true
	got, err := parseManifest(want.marshal(testPartition), testPartition)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
