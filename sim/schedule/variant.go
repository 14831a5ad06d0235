package schedule

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// Variant is what a campaign wants of every schedule that it draws. The zero value takes them as they come.
type Variant struct {
	Length    time.Duration `json:"length,omitempty"`       // of the main phase, simulated, in ns; 0: as drawn
	Unbounded bool          `json:"unbounded,omitempty"`    // losses of power and disks beyond what the promises survive
	Voters    bool          `json:"voters,omitempty"`       // voters come and go in all, not only in some
	LogDirs   bool          `json:"logDirs,omitempty"`      // every node has two log directories, likewise
	Logins    bool          `json:"logins,omitempty"`       // nodes log in to each other, likewise
	Guests    bool          `json:"guests,omitempty"`       // access is controlled in all, likewise
	Tokens    bool          `json:"tokens,omitempty"`       // clients log in by delegation tokens in all, and access is controlled
	Groups    bool          `json:"groups,omitempty"`       // consumer groups in all, likewise
	Shares    bool          `json:"shares,omitempty"`       // a share group in all, likewise
	Streams   bool          `json:"streams,omitempty"`      // a streams group in all, and consumer groups
	Tiered    bool          `json:"tiered,omitempty"`       // tiered storage in all, likewise
	With      string        `json:"with,omitempty"`         // kinds of fault that all have, not only some: "missing-volume,…"
	Strict    string        `json:"strict,omitempty"`       // the excuse that does not count
	Rule      string        `json:"electionRule,omitempty"` // unclean.recovery.rule of all; empty: as drawn
	Checkers  string        `json:"checkers,omitempty"`     // names of custom checkers, with commas between them

	// Availability makes every seed an availability seed: light load, and long or permanent faults.
	// Of the other fields only Length, Tiered, Strict, Rule and Checkers apply then.
	Availability bool `json:"availability,omitempty"`
	Ordinary     bool `json:"ordinary,omitempty"` // no seed is an availability seed

	// Kind limits the seeds to some kinds, with commas between their names; see SeedKinds and Check.
	Kind string `json:"kind,omitempty"`
}

// Draw is the schedule of a seed.
//
// Large seeds draw every feature; a field of the variant only gives one to all seeds.
// property.Schedule draws them too, and shrinking turns them off. In some seeds clients behave
// unusually: group members die permanently, requests have several partitions, consumers send extra
// ListOffsets requests, and members commit outside of an open transaction.
func (v Variant) Draw(seed uint64) *Schedule {
	switch kind := v.KindOf(seed); kind.family {
	case smallFamily:
		return v.drawSmall(seed, &kind)
	case largeFamily:
		return v.drawLarge(seed, &kind)
	default:
		return v.drawAvailability(seed, &kind)
	}
}

func (v Variant) drawLarge(seed uint64, kind *SeedKind) *Schedule {
	o := DrawOptions(seed)
	drawn := drawVariant(seed, &o)
	if drawn.Shares || drawn.Streams || drawn.Tokens {
		o.Producers = o.Producers[:1] // pays for the additional clients
	}
	v.Shares, v.Streams = v.Shares || drawn.Shares, v.Streams || drawn.Streams
	v.Tokens = v.Tokens || drawn.Tokens
	if v.Length > 0 {
		o.For = v.Length
	}
	o.Unbounded, o.Strict = o.Unbounded || v.Unbounded, v.Strict
	if (v.Groups || v.Streams) && len(o.Groups) == 0 {
		o.drawOffsetsAndGroups(seed, true)
	}
	if v.Shares {
		o.drawShares(seed)
	}
	s := &Schedule{Build: Build(), Scenario: "fuzz", Seed: seed}
	if v.Voters || drawn.Voters {
		o.Cluster.drawControllers(seed)
		s.Faults = drawVoterFaults(seed, &o)
	}
	if v.LogDirs || drawn.LogDirs {
		o.Cluster.LogDirs = 2
		s.Faults = append(s.Faults, drawLogDirFaults(seed, &o)...)
	}
	if v.Logins || drawn.Logins {
		o.Cluster.Login = pick(virtual.Rand(seed, "options/login"), 3*time.Second, 10*time.Second, time.Hour)
	}
	if v.Guests || v.Tokens || drawn.Guests {
		o.Cluster.Guests = 1
	}
	if v.Tokens {
		o.Cluster.Tokens = 1
	}
	o.Cluster.Probes = virtual.Rand(seed, "options/probes").IntN(2)
	if v.Streams {
		o.Cluster.Threads = 2 + virtual.Rand(seed, "options/threads").IntN(3)
	}
	s.Faults = append(DrawFaults(seed, o), s.Faults...)
	s.Faults = append(s.Faults, drawExtras(seed, extrasOf(seed, v.With), &o)...)
	if o.Cluster.Metadata > 0 {
		o.Cluster.Threads = 0 // an operator formatted the cluster without the feature
	}
	o.Properties = append(o.Properties, v.drawRecoveryProperties(seed)...)
	o.drawFailover(seed)
	o.drawScrubber(seed)
	o.drawHalfAlive(seed)
	o.drawSweep(seed)
	o.drawGroupFeatures(seed)
	s.Faults = append(s.Faults, drawSharedTopicGrowth(seed, &o)...)
	o.drawAdmin(seed)
	s.Faults = append(s.Faults, o.drawRestartAfterDeletions(seed)...)
	o.drawFormats(seed)
	s.Options = o
	if kind.tiered {
		s.drawTier()
	}
	s.Options.drawWraps(seed)
	s.Options.drawLateMembers(seed)
	s.Options.giveIdleTime()
	s.addCheckers(v.Checkers)
	SortFaults(s.Faults)
	return s
}

// drawVariant is what a seed is of itself: of sixteen, three have voters that come and go, two others
// have several log directories, in one nodes log in to each other, and another one controls access.
//
// Share groups, streams groups and tokens are costly, so only short seeds have them. A streams
// group joins seeds that have a group coordinator already. o is the result of DrawOptions.
func drawVariant(seed uint64, o *Options) Variant {
	n := virtual.Rand(seed, "options/variant").IntN(16)
	v := Variant{Voters: n < 3, LogDirs: n == 3 || n == 4, Logins: n == 5, Guests: n == 6}
	if r := virtual.Rand(seed, "options/variant/clients"); o.For <= 15*time.Second {
		v.Shares, v.Streams, v.Tokens = r.IntN(8) == 0, r.IntN(5) == 0, r.IntN(32) == 0
		v.Streams = v.Streams && len(o.Groups) > 0
	}
	return v
}

// Flags are the variant as flags of lockstep, each after a blank.
func (v Variant) Flags() (flags string) {
	if v.Kind != "" {
		flags += " --kind " + v.Kind
	}
	if v.Length > 0 {
		flags += " --length " + v.Length.String()
	}
	if v.Unbounded {
		flags += " --unbounded"
	}
	if v.Voters {
		flags += " --voters"
	}
	if v.LogDirs {
		flags += " --log-dirs"
	}
	if v.Logins {
		flags += " --logins"
	}
	if v.Guests {
		flags += " --guests"
	}
	if v.Tokens {
		flags += " --tokens"
	}
	if v.Groups {
		flags += " --groups"
	}
	if v.Shares {
		flags += " --share"
	}
	if v.Streams {
		flags += " --streams"
	}
	if v.Tiered {
		flags += " --tiered"
	}
	if v.Availability {
		flags += " --availability"
	}
	if v.Ordinary {
		flags += " --ordinary"
	}
	if v.With != "" {
		flags += " --with " + v.With
	}
	if v.Strict != "" {
		flags += " --strict " + v.Strict
	}
	if v.Rule != "" {
		flags += " --election-rule " + v.Rule
	}
	if v.Checkers != "" {
		flags += " --checkers " + v.Checkers
	}
	return flags
}

// Variant is how the schedule differs from what its seed draws by default.
func (s *Schedule) Variant() (v Variant) {
	switch kind := findSeedKind(s.Scenario); {
	case kind == nil || kind.family == largeFamily:
		return s.largeVariant()
	case kind.family == smallFamily:
		return s.smallVariant()
	}
	return s.availabilityVariant()
}

func (s *Schedule) largeVariant() (v Variant) {
	v.Checkers = s.checkerNames()
	options := DrawOptions(s.Seed)
	drawn := drawVariant(s.Seed, &options)
	v.With, v.Strict = s.extrasIn(), s.Options.Strict
	if length := s.Options.For - tailOf(extrasOf(s.Seed, v.With)); length != options.For {
		v.Length = length
	}
	if rule := s.Options.Property(KeyRecoveryRule); rule != drawRule(s.Seed, v.With) {
		v.Rule = cmp.Or(rule, config.RuleMostComplete)
	}
	v.Unbounded = s.Options.Unbounded && !options.Unbounded
	v.Groups = len(s.Options.Groups) > 0 && len(options.Groups) == 0
	// A restore may bring a share group of its own.
	plain := Variant{With: v.With, Kind: largeKind}.Draw(s.Seed).Options
	plain.Shares.Late = s.Options.Shares.Late
	v.Shares = s.Options.HasShares() && s.Options.Shares != plain.Shares
	v.Streams = s.Options.Cluster.Threads > 0 && !drawn.Streams
	v.Groups = v.Groups && !v.Streams
	v.Voters = s.Options.Cluster.Controllers > 0 && !drawn.Voters
	v.LogDirs = s.Options.Cluster.LogDirs > 1 && !drawn.LogDirs
	v.Logins = s.Options.Cluster.Login > 0 && !drawn.Logins
	v.Tokens = s.Options.Cluster.Tokens > 0 && !drawn.Tokens
	v.Guests = s.Options.Cluster.hasGuest() && !plain.Cluster.hasGuest() && !v.Tokens
	if v.LogDirs && plain.Cluster.LogDirs > 1 {
		v.LogDirs = false // an extra wants them
	}
	if v.Voters && !s.changesVoters() && plain.Cluster.Controllers > 0 {
		v.Voters = false // likewise
	}
	if s.Options.HasTier() {
		return v.naming(largeTieredKind, s.Seed)
	}
	return v.naming(largeKind, s.Seed)
}

func (s *Schedule) changesVoters() bool {
	return slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Kind.IsVoters() })
}

// Draw is the schedule of a seed.
func Draw(seed uint64) *Schedule { return Variant{}.Draw(seed) }

// DrawFor is the schedule of a seed for another duration of its main phase; 0 keeps the drawn one.
func DrawFor(seed uint64, d time.Duration) *Schedule { return Variant{Length: d}.Draw(seed) }
