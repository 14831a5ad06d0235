package storage

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/internal/statelimit"
)

const day = 24 * time.Hour

// ownDefaults is smallConfig with the meanings that Lockstep's defaults give it.
func ownDefaults() LogConfig {
	c := smallConfig()
	c.HasOwnDefaults, c.RetainsFromWrite = true, true
	return c
}

func (n *node) ago(d time.Duration) int64 { return n.loop.UnixMilli() - d.Milliseconds() }

// knowsAfter reports whether a log has producer 7 at a retention check after some time.
func (n *node) knowsAfter(l *Log, d time.Duration) bool {
	n.wait(d)
	n.must("retention", l.DeleteOldSegments)
	return l.KnowsProducer(7)
}

func TestAProducerWithOldTimestampsExpiresByItsSilence(t *testing.T) {
	type scene struct {
		*node
		log *Log
	}
	lead := func(s *scene) { s.append(s.log, producerBatch(0, 0, 1, 9, s.ago(2*day), 7, 0, 0), 0) }
	follow := func(s *scene) {
		if _, err := s.follow(s.log, producerBatch(0, 0, 1, 9, s.ago(2*day), 7, 0, 0)); err != nil {
			t.Fatal(err)
		}
	}
	for name, x := range map[string]struct {
		write func(*scene)
		stays time.Duration // while memory is short
	}{
		"a leader":   {lead, day},
		"a follower": {follow, day},
		"a follower that catches up": {func(s *scene) {
			CatchUpTo(s.log, 1)
			follow(s)
		}, unwatchedSilence},
		"a truncation": {func(s *scene) {
			lead(s)
			s.roll(s.log)
			s.append(s.log, batch(0, 0, 1, 9, 1), 0)
			s.log.SetHighWatermark(1)
			s.must("truncate", func(done func(error)) { s.log.TruncateTo(1, done) })
		}, day},
		"a slow start": {func(s *scene) {
			lead(s)
			s.log.SetHighWatermark(1)
			s.must("close", s.log.Close)
			o := s.options(ownDefaults())
			o.Clean, o.HighWatermark, o.RecoveryPoint = true, 1, 1
			s.log = s.open(o)
			s.wait(time.Hour)
		}, unwatchedSilence},
		"a clock that jumps": {func(s *scene) {
			lead(s)
			s.loop.SetWallClock(3 * day)
		}, day},
	} {
		for _, isMemoryShort := range []bool{false, true} {
			n := newNode(t, 1)
			n.env.State = statelimit.NewLedger(n.loop, n, 1<<20)
			stays := day
			if isMemoryShort {
				n.env.State.NewGauge(statelimit.Offsets, func() int64 { return 1 << 18 }).Recount()
				stays = x.stays
			}
			s := &scene{n, n.open(n.options(ownDefaults()))}
			x.write(s)
			if !s.knowsAfter(s.log, 0) || !s.knowsAfter(s.log, stays-time.Minute) {
				t.Errorf("%s: the producer has expired within %v", name, stays)
			}
			if s.knowsAfter(s.log, 2*time.Minute) {
				t.Errorf("%s: the producer stays for more than %v", name, stays)
			}
		}
	}
}

func TestALoadedProducerWithRecentTimestampsStaysUntilTheyExpire(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(ownDefaults()))
	n.append(l, producerBatch(0, 0, 1, 9, n.ago(0), 7, 0, 0), 0)
	n.must("close", l.Close)
	l = n.open(n.options(ownDefaults()))
	if !n.knowsAfter(l, 0) || !n.knowsAfter(l, day-time.Minute) || n.knowsAfter(l, 2*time.Minute) {
		t.Error("the producer does not expire a day after its timestamp")
	}
}
