package sim

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// A waiver that the defaults may use must be no setting's fault, and must hide no loss that a
// design could avoid. A new one needs its reason here.
func TestDefaultsMayUseOnlyTheseWaivers(t *testing.T) {
	reasons := map[string][]string{
		"the user has asked for the deletion": {
			"retention", "compaction", "tier-disabled", "quorum-recovered",
		},
		"share groups deliver at least once, and a response can be lost": {
			"letter-repeated", "fetch-unanswered",
		},
		"a client waits or retries, or an unused object stays": {
			"fault-active", "fencing-explained", "disk-faulty", "fault-lingers", "cluster-altered",
			"timeout-tight", "heavy-load", "transaction-may-hang", "store-unavailable",
			"uploader-stopped",
		},
		"a checker cannot know the right result, and no client sees a difference": {
			"batch-compacted", "cleaning-interrupted", "controller-deposed", "file-corrupt",
			"file-damaged", "files-changing", "group-migrates", "group-recreated", "join-uncertain",
			"latest-deleted", "leader-changed", "metadata-changed", "topic-deleted",
			"voter-disk-lost", "write-in-doubt",
		},
	}
	var listed []string
	for _, names := range reasons { // order: only for look-ups
		listed = append(listed, names...)
	}
	forbidden, err := judge.ParseWaivers(Variant{Safe: true}.Draw(1).Options.Strict)
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range judge.Waivers() {
		isAllowed, isListed := !slices.Contains(forbidden, w), slices.Contains(listed, w.String())
		if isAllowed != isListed {
			t.Errorf("waiver %s: allowed with the defaults is %t, listed is %t", w, isAllowed, isListed)
		}
	}
}

func TestHalfOfTheDefaultSeedsRunTheDefaults(t *testing.T) {
	const seeds = 2000
	count := 0
	for seed := range uint64(seeds) {
		o := &Draw(seed).Options
		if !o.IsSafe() {
			continue
		}
		count++
		hasOwnFlush := func(t schedule.TopicOptions) bool { return t.FlushMessages != 0 }
		if o.HasKafkaDefaults() || !o.HasJournal() || slices.ContainsFunc(o.Topics, hasOwnFlush) ||
			o.Property("log.flush.interval.messages") != "" || !o.FlushesEveryAppend(&o.Offsets) {
			t.Fatalf("seed %d has the properties %v and the topics %+v", seed, o.Properties, o.Topics)
		}
	}
	if t.Logf("%d of %d seeds run the defaults", count, seeds); 2*count < seeds {
		t.Errorf("%d of %d seeds run the defaults, want half", count, seeds)
	}
}
