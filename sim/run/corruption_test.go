package run

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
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
