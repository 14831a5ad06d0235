package storage

import (
	"path"
	"slices"
	"strings"
	"testing"
	"time"
)

// copiesAfter returns what is in the log's subdirectories after some time and some checks.
func (s *tieredScene) copiesAfter(d time.Duration) []string {
	s.wait(d)
	for range 12 {
		if remove := ExpiredCopies(s.log); remove != nil {
			remove()
		}
		s.startAfter(0)
	}
	return slices.DeleteFunc(s.disk.Names(), func(name string) bool {
		return !strings.HasPrefix(name, "t-0/") || strings.Count(name, "/") < 2
	})
}

// newCopiesScene has a copy of each kind, with old timestamps.
func newCopiesScene(t *testing.T) *tieredScene {
	s := newBackfillScene(t)
	s.backfill()
	s.copyTail(s.log, 0, -1)
	for name, content := range map[string][]byte{
		"corrupt/00000000000000000000.at-5.log":  append([]byte("corrupt"), s.history[0]...),
		"damaged-1/00000000000000000000.log":     s.history[0],
		"damaged-2/00000000000000000001.damaged": []byte("no batch"),
		"truncated/" + unfinished:                s.history[0],
	} {
		s.must("mkdir", func(done func(error)) { s.disk.Mkdir("t-0/"+path.Dir(name), done) })
		s.putFile("t-0/"+name, content)
	}
	s.must("shutdown", s.m.Shutdown)
	s.adjust = func(c *LogConfig) { *c = s.config }
	s.restart()
	return s
}

func TestCopiesExpireByTheRetentionAcrossRestarts(t *testing.T) {
	s := newCopiesScene(t)
	s.copiesAfter(0)
	for range 6 {
		s.restart()
		isCopy := func(name string) bool { return !strings.Contains(name, copyMark) }
		if left := s.copiesAfter(day); len(left) != 8 || len(slices.DeleteFunc(left, isCopy)) != 4 {
			t.Fatalf("within the retention the log has %v", s.disk.Names())
		}
	}
	if left := s.copiesAfter(day); len(left) > 0 || strings.Contains(s.list("t-0"), damagedPrefix) {
		t.Errorf("after the retention the log has %v in %s", left, s.list("t-0"))
	}
}

func TestACopyStaysUntilItsLargestTimestampHasExpired(t *testing.T) {
	s := newBackfillScene(t)
	s.add(batch(0, 0, 1, 9, s.ago(-3*day)), batch(0, 0, 1, 9, s.ago(0)))
	s.copyTail(s.log, 0, -1)
	s.copiesAfter(0)
	if len(s.copiesAfter(9*day)) == 0 || len(s.copiesAfter(day)) > 0 {
		t.Error("the copy does not expire seven days after its largest timestamp")
	}
}

func TestCopiesStayWithoutARetentionTimeAndWithKafkasDefaults(t *testing.T) {
	for name, change := range map[string]func(*LogConfig){
		"retention.ms=-1":  func(c *LogConfig) { c.RetentionMs = -1 },
		"Kafka's defaults": func(c *LogConfig) { *c = smallConfig() },
	} {
		s := newCopiesScene(t)
		want := s.copiesAfter(0)
		if s.configure(change); !slices.Equal(s.copiesAfter(30*day), want) {
			t.Errorf("%s: the log has %v", name, s.disk.Names())
		}
	}
}

func TestAnOperatorMayRemoveTheCopiesAtAnyTime(t *testing.T) {
	for turns := range 30 {
		s := newBackfillScene(t)
		s.backfill()
		s.copyTail(s.log, 0, -1)
		s.log.DeleteOldSegments(func(error) {})
		for range turns {
			s.world.Step()
		}
		s.must("remove", func(done func(error)) { s.disk.Remove("t-0/truncated", done) })
		if left := s.copiesAfter(8 * day); len(left) > 0 || s.log.down() != nil {
			t.Fatalf("after %d turns: %v, %v", turns, left, s.log.failure)
		}
	}
}
