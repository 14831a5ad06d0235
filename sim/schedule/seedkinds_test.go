package schedule

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

func TestEachSlotHasOneKind(t *testing.T) {
	shares, end := 0, uint64(0)
	for _, k := range seedKinds {
		if shares += k.Share; k.Name != largeKind && (k.slots.first < end || k.seeds() == 0) {
			t.Errorf("%s has the slots %v, and the kind before it ends at %d", k.Name, k.slots, end)
		}
		end = k.slots.end
	}
	if shares != 100 || end >= numSlots {
		t.Errorf("the shares add up to %d, and the slots end at %d", shares, end)
	}
}

func TestAnyRangeOfSeedsHasEachKindInProportion(t *testing.T) {
	const seeds = 200
	for _, first := range []uint64{1, 777, 31_000_000, math.MaxUint64 - seeds} {
		count := map[string]float64{}
		for i := range uint64(seeds) {
			count[Variant{}.KindOf(first+i).Name]++
		}
		for _, k := range seedKinds {
			if want := seeds * float64(k.seeds()) / numSlots; math.Abs(count[k.Name]-want) > 3 {
				t.Errorf("from seed %d: %v of kind %s, want %.1f", first, count[k.Name], k.Name, want)
			}
		}
	}
}

// changedBy returns those of 2,000 default seeds whose schedules an edit of the tables changes.
func changedBy(t *testing.T, edit func()) (changed []*Schedule) {
	var before []string
	for seed := range uint64(2000) {
		before = append(before, Draw(seed).String())
	}
	kinds, all := seedKinds, features
	t.Cleanup(func() { seedKinds, features = kinds, all })
	edit()
	for seed := range uint64(2000) {
		if s := Draw(seed); s.String() != before[seed] {
			changed = append(changed, s)
		}
	}
	return changed
}

func TestNewKindChangesOnlyTheSeedsThatItTakes(t *testing.T) {
	changed := changedBy(t, func() {
		free := seedKinds[len(seedKinds)-1].slots.end
		seedKinds = append(slices.Clone(seedKinds), SeedKind{
			Name: "new", slots: slotRange{free, free + 10},
			family: smallFamily, world: (*smallWorld).replication,
		})
	})
	if len(changed) != 20 || slices.ContainsFunc(changed, func(s *Schedule) bool {
		return s.Scenario != "new"
	}) {
		t.Errorf("a kind with 20 seeds has changed %d", len(changed))
	}
}

func TestNewFeatureChangesOnlyTheSeedsThatGetIt(t *testing.T) {
	const key = "new.key"
	changed := changedBy(t, func() {
		features = slices.Insert(slices.Clone(features), 4,
			feature{name: "new", in: anyFamily, oneIn: 20, draw: setting(key, 1)})
	})
	if len(changed) == 0 || slices.ContainsFunc(changed, func(s *Schedule) bool {
		return s.Options.Property(key) == ""
	}) {
		t.Errorf("%d seeds have changed, and not all have the feature", len(changed))
	}
}

func TestEachFeatureHasItsOwnStream(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range features {
		if seen[f.name] {
			t.Errorf("two features are called %s", f.name)
		}
		seen[f.name] = true
	}
}

func TestEachSmallKindMeetsEachTrait(t *testing.T) {
	traits := map[string]func(*Options) bool{
		"transactions": (*Options).HasTransactions,
		"log-dirs":     func(o *Options) bool { return o.Cluster.LogDirs > 1 },
		"retention":    func(o *Options) bool { return o.Topics[0].Retention > 0 },
		"scrubber":     func(o *Options) bool { return o.Property(config.KeyScrubRate) != "" },
		"early end":    func(o *Options) bool { return o.Producers[0].Keep != "" },
	}
	for _, k := range seedKinds {
		if k.family != smallFamily {
			continue
		}
		missing := maps.Clone(traits)
		for seed := range uint64(200) {
			o := &Variant{Kind: k.Name}.Draw(seed).Options
			maps.DeleteFunc(missing, func(_ string, has func(*Options) bool) bool { return has(o) })
		}
		for name := range missing {
			t.Errorf("no seed of %s has %s", k.Name, name)
		}
	}
}

func TestDefaultSeedsAreValidSchedules(t *testing.T) {
	for seed := range uint64(5000) {
		if err := Draw(seed).Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func TestEachKindCanBeSelectedAndDrawnAgain(t *testing.T) {
	for _, k := range seedKinds {
		for seed := range uint64(30) {
			v := Variant{Kind: k.Name}
			if k.family == smallFamily && seed%2 == 0 {
				v.Length = 3 * time.Second
			}
			s := v.Draw(seed)
			if _, err := ParseSchedule(s.String()); err != nil || k.tiered && !s.Options.HasTier() {
				t.Fatalf("seed %d%s: %v\n%s", seed, v.Flags(), err, s)
			}
			read, _ := ParseSchedule(s.String())
			if got := read.Variant(); got.Draw(seed).String() != s.String() {
				t.Errorf("seed %d%s is another schedule with%s", seed, v.Flags(), got.Flags())
			}
		}
	}
}

func TestSelectingTheKindOfASeedDoesNotChangeIt(t *testing.T) {
	for seed := range uint64(200) {
		v := Variant{Kind: Variant{}.KindOf(seed).Name}
		if v.Draw(seed).String() != Draw(seed).String() {
			t.Errorf("seed %d is another schedule with%s", seed, v.Flags())
		}
	}
}

func TestSmallWorldsAreSmallAndFollowEvents(t *testing.T) {
	for _, k := range seedKinds {
		if k.family != smallFamily {
			continue
		}
		faults, reactive := 0, 0
		for seed := range uint64(300) {
			s := Variant{Kind: k.Name}.Draw(seed)
			o, length := &s.Options, s.Options.For
			for _, f := range s.Faults {
				if x := rows[f.Kind].beside; x != nil { // one long fault may follow the others
					length -= x.tail
				}
			}
			if o.Cluster.Brokers > 4 || o.lanes() > 4 || length > 20*time.Second {
				t.Fatalf("seed %d of %s is not small:\n%s", seed, k.Name, s)
			}
			for _, f := range s.Faults {
				if strings.Contains(f.Label, "/"+traitLabel) {
					continue
				}
				if faults++; f.On != "" {
					reactive++
				}
			}
		}
		if 3*reactive < faults {
			t.Errorf("%s: only %d of %d faults follow an event", k.Name, reactive, faults)
		}
	}
}

func TestKindsThatCannotBeDrawnAreRejected(t *testing.T) {
	for _, c := range []struct {
		v    Variant
		want string
	}{
		{Variant{Kind: "large,tiny"}, `no kind of seed "tiny"`},
		{Variant{Kind: "small-quorum", Groups: true}, "with --groups, which draws: large, large-tiered"},
		{Variant{Kind: "large", Tiered: true}, "with --tiered, which draws: large-tiered"},
		{Variant{Kind: "quiet", Ordinary: true}, "cannot be combined with --ordinary"},
	} {
		if err := c.v.Check(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.v.Flags(), err, c.want)
		}
	}
}

func TestAny320SeedsHaveEveryQuietScenario(t *testing.T) {
	for first := uint64(1); first < 2000; first += 37 {
		seen := map[int]bool{}
		for seed := first; seed < first+320; seed++ {
			if (Variant{}).KindOf(seed).family == quietFamily {
				seen[quietScenario(seed)] = true
			}
		}
		if len(seen) != quietScenarios {
			t.Fatalf("from seed %d: %d of %d scenarios", first, len(seen), quietScenarios)
		}
	}
}
