package run

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/sim/schedule"
)

// makeTiered has the first topic copy a segment a few times a second, and a consumer read them.
func makeTiered(s *schedule.Schedule) {
	o := &s.Options
	o.Tier = schedule.PlainTier()
	o.Tier.Interval, o.Tier.Timeout = 100*time.Millisecond, 500*time.Millisecond
	o.Cluster.RetentionCheck = 200 * time.Millisecond
	t := &o.Topics[0]
	t.Tiered, t.SegmentTime, t.LocalRetention = true, 300*time.Millisecond, 100*time.Millisecond
	late := schedule.PlainConsumer()
	late.Rewind = 300 * time.Millisecond
	o.Consumers = append(o.Consumers, late)
}

// lightTiered is a tiered run that is long and light enough for the bounds of A13.
func lightTiered(t *testing.T, faults string) *schedule.Schedule {
	t.Helper()
	s, err := schedule.ParseSchedule(`
		seed 1
		for 20s
		settle 30s
		cluster request.timeout=2s retention.check=500ms
		tiered interval=200ms timeout=500ms
		topic name=t0 partitions=1 rf=3 min.isr=2 tiered=true segment.time=1s local.retention=1ms
		producer interval=200ms
		consumer
		consumer rewind=3s
		` + faults)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStoreOutageExemptsOnlyOldReads(t *testing.T) {
	for _, size := range []string{"0", "1", "2"} {
		r := Run(lightTiered(t, "fault label=a kind=store-down at=3s for=17s target=all size="+size),
			RunOptions{})
		compared, exempt := r.Stats.Compared, r.Stats.Exemptions
		if r.Verdict() != Passed || compared["A5"] == 0 || exempt["fault-lingers"] > 0 &&
			compared["A8"] < 40 || exempt["store-unavailable"] == 0 {
			t.Errorf("size %s: %s: %s; compared %v, exemptions %v", size, r.Verdict(), r.Reason(),
				compared, exempt)
		}
	}
}

// The checkers know of no fault here, so they must report its effects.
func TestOldReadsThatFailWithoutAFaultAreReported(t *testing.T) {
	for want, f := range map[string]simstore.Fault{ // order: each alone
		"KAFKA_STORAGE_ERROR": {Kind: simstore.Unavailable, Ops: simstore.OpGet},
		"has not served":      {Kind: simstore.Hang, Ops: simstore.OpGet},
	} {
		s := lightTiered(t, "")
		if f.Kind == simstore.Hang { // the broker waits longer than the checker knows
			s.Options.Properties = []string{"remote.log.storage.request.timeout.ms=60000"}
			s.Options.Consumers[1].Rewind, s.Options.For = 8*time.Second, 60*time.Second
		}
		r := Run(s, RunOptions{lie: func(r *run) {
			deriveBoundsFrom(t, lightTiered(t, ""), r)
			r.world.After(6*time.Second, func() { r.cluster.Bucket.Inject(f) })
		}})
		if r.Verdict() != Violated || r.Violations[0].Checker != "A13" ||
			!strings.Contains(r.Reason(), want) {
			t.Errorf("%s: %s: %s", f.Kind, r.Verdict(), r.Reason())
		}
	}
}

func TestMostTieredSeedsUseBothTiers(t *testing.T) {
	const seeds = 20
	runs := map[event.Kind]int{}
	for seed := range uint64(seeds) {
		seen := map[event.Kind]bool{}
		s := schedule.Variant{Tiered: true, Length: 8 * time.Second}.Draw(seed)
		r := Run(s, RunOptions{Event: func(_ int32, e *event.Event) {
			if !seen[e.Kind] {
				seen[e.Kind] = true
				runs[e.Kind]++
			}
		}})
		if r.Verdict() != Passed {
			t.Errorf("seed %d: %s: %s", seed, r.Verdict(), r.Reason())
		}
	}
	for kind, least := range map[event.Kind]int{ // order: each alone
		event.RemoteCopyFinished: seeds * 3 / 4, event.LocalStartMoved: seeds * 3 / 4,
		event.RemoteSegmentDeleted: seeds / 3, event.RemoteStateRestored: seeds / 6,
	} {
		if runs[kind] < least {
			t.Errorf("%d of %d seeds have %s, want %d", runs[kind], seeds, kind, least)
		}
	}
}

func TestShortDisablingOfTieringLastsUntilItsResponse(t *testing.T) {
	r := Run(lightTiered(t, "fault label=a kind=disable-tiering at=3s for=1ms target=leader:t0/0"),
		RunOptions{})
	if r.Verdict() != Passed || r.Stats.Effective[schedule.DisableTiering] != 1 {
		t.Errorf("%s: %s", r.Verdict(), r.Reason())
	}
}
