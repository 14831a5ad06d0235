package schedule

import (
	"cmp"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// feature is one step of drawing a schedule. It has a random stream of its own, so a new feature
// changes only the seeds that get it.
type feature struct {
	name  string // of its stream
	in    family // the families whose seeds may have it
	oneIn int    // of those seeds have it; 0: only a flag gives it

	needs  func(*Options) bool // limits the seeds that draw it; nil: it fits any
	forced func(Variant) bool  // reports whether a flag gives it to every seed; may be nil
	draw   func(*drawing, *rand.Rand)
}

// drawing is a schedule that is being drawn.
type drawing struct {
	*Schedule
	kind  *SeedKind
	small *smallWorld   // nil in the other families
	main  time.Duration // the length without the time that an extra fault takes for itself
}

const (
	ordinary  = smallFamily | largeFamily
	notQuiet  = ordinary | availabilityFamily // a quiet scenario sets its fail-over keys itself
	anyFamily = notQuiet | quietFamily
)

// features are drawn in this order. Each sees the options and faults of those before it.
var features = []feature{
	// The kind draws the cluster, its topics and its clients.
	{name: "large", in: largeFamily, oneIn: 1, draw: (*drawing).largeWorld},
	{name: "small", in: smallFamily, oneIn: 1, draw: (*drawing).smallWorld},
	{name: "availability", in: availabilityFamily | quietFamily, oneIn: 1,
		draw: (*drawing).availabilityWorld},
	{name: "single-failure", in: failureFamily, oneIn: 1, draw: (*drawing).singleFailure},
	{name: "flags", in: anyFamily | failureFamily, oneIn: 1, draw: (*drawing).flags},
	{name: "lockstepd-rules", in: failureFamily, oneIn: 1, draw: (*drawing).lockstepdRules},

	// Clients and setups that only large seeds draw. Small seeds have a kind for each.
	{name: "groups", in: largeFamily, draw: (*drawing).groups,
		forced: func(v Variant) bool { return v.Groups || v.Streams }},
	{name: "share-group", in: largeFamily, oneIn: 8, needs: isShort, draw: (*drawing).shareGroup,
		forced: func(v Variant) bool { return v.Shares }},
	{name: "streams-group", in: largeFamily, oneIn: 5, draw: (*drawing).streamsGroup,
		needs:  func(o *Options) bool { return isShort(o) && len(o.Groups) > 0 },
		forced: func(v Variant) bool { return v.Streams }},
	{name: "tokens", in: largeFamily, oneIn: 32, needs: isShort, draw: (*drawing).tokens,
		forced: func(v Variant) bool { return v.Tokens }},
	{name: "guests", in: largeFamily, oneIn: 16, draw: (*drawing).guests,
		forced: func(v Variant) bool { return v.Guests }},
	{name: "logins", in: largeFamily, oneIn: 16, draw: (*drawing).logins,
		forced: func(v Variant) bool { return v.Logins }},
	{name: "voters", in: largeFamily, oneIn: 5, draw: (*drawing).voters,
		forced: func(v Variant) bool { return v.Voters }},
	{name: "probes", in: largeFamily, oneIn: 3, draw: (*drawing).probes},

	// Traits meet the feature of any kind. DrawOptions has the first three for large seeds.
	{name: "transactions", in: smallFamily, oneIn: 8, draw: (*drawing).transactions,
		needs: func(o *Options) bool { return !o.HasTransactions() }},
	{name: "retention", in: smallFamily, oneIn: 7, draw: (*drawing).retention},
	{name: "compaction", in: smallFamily, oneIn: 12, draw: (*drawing).compaction},
	{name: "flushed-topics", in: smallFamily, oneIn: 8, draw: ofOptions((*Options).flushTopics)},
	{name: "log-dirs", in: ordinary, oneIn: 8, draw: (*drawing).logDirs,
		forced: func(v Variant) bool { return v.LogDirs }},
	{name: "busy-scrubber", in: ordinary, oneIn: 10, needs: hasShortLogs,
		draw: (*drawing).busyScrubber},
	{name: "early-end", in: notQuiet, oneIn: 5, needs: hasFreeLoad, draw: (*drawing).earlyEnd},
	{name: "distant-burst", in: smallFamily, oneIn: 12, needs: isShort, draw: (*drawing).distantBurst},
	{name: "hoard", in: ordinary, oneIn: 3, needs: mayHoard, draw: (*drawing).hoard},

	// Faults.
	{name: "large-faults", in: largeFamily, oneIn: 1, draw: (*drawing).largeFaults},
	{name: "small-faults", in: smallFamily, oneIn: 1, draw: (*drawing).smallFaults},
	{name: "repeated-fault", in: ordinary, oneIn: 6, needs: isBrief, draw: (*drawing).repeatedFault},
	{name: "changing-leaders", in: ordinary, oneIn: 12, needs: isBrief,
		draw: (*drawing).changingLeaders},
	{name: "past-elections", in: ordinary, oneIn: 5, draw: (*drawing).pastElections},
	{name: "extras", in: ordinary, oneIn: 1, draw: (*drawing).extras},
	{name: "far-clock", in: ordinary, oneIn: 12, draw: (*drawing).farClock},
	{name: "certain-fault", in: ordinary, oneIn: 1, draw: (*drawing).certainFault},

	// Settings and the clients' behavior, which depend on the faults or on all clients.
	{name: "recovery-timeout", in: ordinary, oneIn: 4, draw: setting(KeyRecoveryTimeout, 500, 2000)},
	{name: "truncated-bytes", in: ordinary, oneIn: 3, draw: setting(KeyTruncatedMaxBytes, 100, 2000)},
	{name: "cleaner-limits", in: ordinary, oneIn: 3, draw: ofOptions((*Options).drawCleanerLimits),
		needs: func(o *Options) bool { return o.Cluster.CleanerBackoff > 0 }},
	{name: "election-rule", in: ordinary, oneIn: 16, draw: (*drawing).kafkaRule},
	{name: "coordination", in: anyFamily, oneIn: 1, draw: (*drawing).coordination},
	{name: "fetch-window", in: anyFamily | failureFamily, oneIn: 1, draw: (*drawing).fetchWindow},
	{name: "journal", in: anyFamily | failureFamily, oneIn: 1, draw: (*drawing).journal},
	{name: "failover", in: notQuiet, oneIn: 1, draw: ofOptions((*Options).drawFailover)},
	{name: "scrubber", in: largeFamily | availabilityFamily, oneIn: 1,
		draw: func(d *drawing, _ *rand.Rand) { d.Options.drawScrubber(d.Seed) }},
	{name: "half-alive", in: notQuiet, oneIn: 1,
		draw: func(d *drawing, _ *rand.Rand) { d.Options.drawHalfAlive(d.Seed) }},
	{name: "sweep", in: largeFamily, oneIn: 1, draw: ofOptions((*Options).drawSweep),
		needs: func(o *Options) bool { return o.Cluster.Hoard == 0 }},
	{name: "group-features", in: ordinary, oneIn: 1, draw: ofOptions((*Options).drawGroupFeatures)},
	{name: "shared-topic-growth", in: ordinary, oneIn: 3, needs: (*Options).HasShares,
		draw: (*drawing).sharedTopicGrowth},
	{name: "admin", in: largeFamily, oneIn: 1, needs: isBrief, draw: ofOptions((*Options).drawAdmin)},
	{name: "restart-after-deletions", in: ordinary, oneIn: 2, draw: (*drawing).restartAfterDeletions,
		needs: func(o *Options) bool { return o.Cluster.Admin.DeleteRecords > 0 }},
	{name: "formats", in: ordinary, oneIn: 1, draw: ofOptions((*Options).drawFormats)},
	{name: "tier", in: anyFamily, oneIn: 1, draw: (*drawing).tier},
	{name: "cloned-cluster", in: ordinary, oneIn: 4, needs: mayBeCloned,
		draw: (*drawing).clonedCluster},
	{name: "transactional-id-expiry", in: ordinary, oneIn: 4, needs: (*Options).HasTransactions,
		draw: (*drawing).transactionalIDExpiry},
	{name: "producer-expiry", in: ordinary, oneIn: 10, draw: (*drawing).producerExpiry},
	{name: "offsets-expiry", in: smallFamily, oneIn: 3, draw: (*drawing).offsetsExpiry,
		needs: func(o *Options) bool { return len(o.Groups) > 0 && o.Cluster.GroupAdmin > 0 }},
	{name: "poison-records", in: ordinary, oneIn: 3, needs: (*Options).HasShares,
		draw: (*drawing).poisonRecords},
	{name: "read-sweep", in: ordinary, oneIn: 5, draw: ofOptions((*Options).drawReadSweep),
		needs: func(o *Options) bool { return o.Cluster.Sweep == 0 && !o.HasQuotas() }},
	{name: "compared-clocks", in: anyFamily, oneIn: 2, draw: ofOptions((*Options).compareClocks)},
	{name: "one-far-clock", in: ordinary, oneIn: 1, draw: (*drawing).oneFarClock},
	{name: "wraps", in: anyFamily, oneIn: 1, draw: ofOptions((*Options).drawWraps)},
	{name: "late-members", in: anyFamily, oneIn: 1, draw: ofOptions((*Options).drawLateMembers)},

	// Every other configuration key, and the core's thresholds. They must come last.
	{name: "settings", in: anyFamily, oneIn: 1, draw: (*drawing).settings},
	{name: "profile", in: anyFamily | failureFamily, oneIn: 1, draw: (*drawing).profile},

	// It depends on the profile of defaults and on the settings.
	{name: "backfill", in: ordinary, oneIn: 4, needs: mayBackfill, draw: (*drawing).backfill},
}

// Draw is the schedule of a seed.
//
// Large seeds draw every feature; a field of the variant only gives one to all seeds.
// In some seeds clients behave unusually: group members die permanently, requests have several
// partitions, consumers send extra ListOffsets requests, and members commit outside of an open
// transaction.
func (v Variant) Draw(seed uint64) *Schedule {
	kind := v.KindOf(seed)
	s := &Schedule{Build: Build(), Scenario: kind.Name, Seed: seed, variant: v.least(seed)}
	if kind.family == largeFamily {
		s.Scenario = "fuzz"
	}
	d := &drawing{Schedule: s, kind: &kind}
	for i := range features {
		f := &features[i]
		if f.in&kind.family == 0 {
			continue
		}
		if r := virtual.Rand(seed, "feature/"+f.name); d.has(f, r) {
			f.draw(d, r)
		}
	}
	s.Options.giveIdleTime()
	s.addCheckers(v.Checkers)
	SortFaults(s.Faults)
	return s
}

func (d *drawing) has(f *feature, r *rand.Rand) bool {
	isDrawn := f.oneIn > 0 && r.IntN(f.oneIn) == 0 && (f.needs == nil || f.needs(&d.Options))
	return isDrawn || f.forced != nil && f.forced(d.variant)
}

// ofOptions makes a feature of a draw that needs only the options.
func ofOptions(draw func(*Options, *rand.Rand)) func(*drawing, *rand.Rand) {
	return func(d *drawing, r *rand.Rand) { draw(&d.Options, r) }
}

// isShort admits the seeds that can afford costly clients.
func isShort(o *Options) bool { return o.For <= 15*time.Second }

// hasShortLogs admits the seeds that can afford to read all their logs several times a second.
func hasShortLogs(o *Options) bool {
	return isShort(o) && o.hasLightLoad() && o.Cluster.Brokers <= 3
}

// isBrief leaves out the runs of minutes, in which anything frequent would cost too much.
func isBrief(o *Options) bool { return o.For <= time.Minute }

// flags applies the fields of the variant that give no feature.
func (d *drawing) flags(*rand.Rand) {
	o, v := &d.Options, &d.variant
	o.For, o.Strict = cmp.Or(v.Length, o.For), v.Strict
	o.Unbounded = o.Unbounded || v.Unbounded && d.kind.family == largeFamily
	if d.main = o.For; v.Rule != "" {
		o.setUnlessGiven(KeyRecoveryRule, v.Rule)
	}
	if v.Model == config.RuleKafka {
		o.setUnlessGiven(KeyRecoveryRule, config.RuleKafka)
		o.setUnlessGiven(config.KeyCoordination, "false")
		o.setUnlessGiven(config.KeyJournalBytes, "0")
		o.setUnlessGiven(config.KeyPipelining, "false")
		o.setUnlessGiven(config.KeyFetchPipelining, "false")
	} else if v.Model != "" {
		o.setUnlessGiven(KeyRecoveryRule, config.RuleMostComplete)
		o.setUnlessGiven(config.KeyCoordination, "true")
		o.setUnlessGiven(config.KeyPipelining, "true")
		o.setUnlessGiven(config.KeyFetchPipelining, "true")
	}
}

// extras draws the kinds of fault that have a Beside.
func (d *drawing) extras(*rand.Rand) {
	if d.small != nil {
		d.Faults = append(d.Faults, d.small.drawExtras()...)
		return
	}
	d.Faults = append(d.Faults, drawExtras(d.Seed, extrasOf(d.Seed, d.variant.With), &d.Options)...)
	if c := &d.Options.Cluster; c.Metadata > 0 {
		c.Threads = 0 // an operator formatted the cluster without the feature
	}
}

func (d *drawing) tier(*rand.Rand) {
	switch isQuiet := d.kind.family == quietFamily; {
	case !d.kind.tiered && !(isQuiet && (d.variant.Tiered || d.isQuietAndTiered())):
	case d.kind.family == largeFamily:
		d.drawTier()
	case d.kind.family == smallFamily:
		d.small.addTier(d.Schedule)
	default:
		d.drawTierAvailability(isQuiet)
	}
}

// setting makes a feature that gives a key one of some values.
func setting(key string, values ...int) func(*drawing, *rand.Rand) {
	return func(d *drawing, r *rand.Rand) {
		d.Options.setUnlessGiven(key, strconv.Itoa(pick(r, values...)))
	}
}

// setUnlessGiven keeps the value that a story or a flag has chosen.
func (o *Options) setUnlessGiven(key, value string) {
	if o.Property(key) == "" {
		o.Properties = append(o.Properties, key+"="+value)
	}
}
