package run

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

func TestALeaderWithCorruptRecordsHandsOverAndRepairsThem(t *testing.T) {
	for size := range 2 * schedule.CorruptUnderCache {
		s := calm(schedule.Fault{
			Label: "rot", Kind: schedule.CorruptSegment, At: 2 * time.Second, For: time.Second,
			Target: "leader:t0/0", Size: size,
		})
		s.Options.Topics = s.Options.Topics[:1]
		s.Options.Topics[0].Partitions = 1
		s.Options.Properties = append(s.Options.Properties, config.KeyScrubRate+"=10000000",
			config.KeyScrubInterval+"=1000", config.KeyVerifyFetches+"=true")
		var seen [event.NumKinds]int
		r := Run(s, RunOptions{Event: func(_ int32, e *event.Event) { seen[e.Kind]++ }})
		found, repaired := seen[event.RecordsCorrupt], seen[event.RecordsRepaired]
		if r.Verdict() != Passed || found == 0 || repaired != found ||
			seen[event.HandOverRequested] == 0 {
			t.Errorf("size %d: %s %s; %d ranges found, %d repaired, %d hand-overs", size, r.Verdict(),
				r.Reason(), found, repaired, seen[event.HandOverRequested])
		}
	}
}

// A bad sector can stop any node that has one. The test stops a node itself, at the finding.
func TestAHandOverIsDueOnlyWhileTheLeaderAndTheControllerRun(t *testing.T) {
	const lines = slowProducer + `property log.scrub.bytes.per.second=10000000
property log.scrub.interval.ms=1000
fault label=rot kind=corrupt-segment at=2s for=100ms target=leader:t0/0`
	for _, c := range []struct {
		name      string
		atFinding func(*cluster.Cluster)
		isDue     bool
	}{
		{"nothing stops", func(*cluster.Cluster) {}, true},
		{"a follower stops", func(c *cluster.Cluster) { c.ByID(3).Crash(false) }, true},
		{"the leader stops", func(c *cluster.Cluster) { c.ByID(1).Crash(false) }, false},
		{"the leader restarts", func(c *cluster.Cluster) { c.ByID(1).Restart() }, false},
		{"the controller stops", func(c *cluster.Cluster) { c.Controller().Crash(false) }, false},
	} {
		var played *run
		hasFound := false
		r := Run(lightSchedule(t, lines), RunOptions{
			lie: func(r *run) { played = r },
			Event: func(_ int32, e *event.Event) {
				if e.Kind == event.RecordsCorrupt && !hasFound {
					hasFound = true
					played.world.After(0, func() { c.atFinding(played.cluster) })
				}
			},
		})
		if n := r.Stats.Compared["A14"]; !hasFound || n > 0 != c.isDue || r.Verdict() != Passed {
			t.Errorf("%s: %s %s; found: %t, A14 compared %d times", c.name, r.Verdict(), r.Reason(),
				hasFound, n)
		}
	}
}
