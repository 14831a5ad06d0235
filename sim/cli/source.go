package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/schemata"
	schedules "github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/words"
	"github.com/spf13/pflag"
)

// variantFlags are the flags that say how schedules are drawn.
func variantFlags(f *pflag.FlagSet, v *sim.Variant) {
	f.StringVar(&v.Kind, "kind", "", "draw only these kinds of seed, as comma-separated `names`: "+
		strings.Join(seedKindNames(), ", "))
	f.Var((*duration)(&v.Length), "length", "simulated time with clients and faults. Default: drawn from the seed")
	f.BoolVar(&v.Unbounded, "unbounded", false, "allow more faults than the promises survive, and check only what must hold even then")
	f.BoolVar(&v.Voters, "voters", false, "controllers join and leave the quorum in each run")
	f.BoolVar(&v.Groups, "groups", false, "each run has consumer groups, whose members join "+
		"and leave")
	f.BoolVar(&v.Shares, "share", false, "each run has a share group, whose members join and leave")
	f.BoolVar(&v.Streams, "streams", false, "each run has a streams group, whose members join "+
		"and leave")
	f.BoolVar(&v.Tiered, "tiered", false, "each run has tiered storage, with faults of the object store")
	f.Var((*extras)(&v.With), "with", "comma-separated kinds of fault that every run has: "+
		strings.ReplaceAll(sim.ExtraKinds(), ",", ", "))
	f.Var((*strict)(&v.Strict), "strict", "comma-separated excuses and exemptions that do not "+
		"apply, so that a run which needs one fails; see lockstep promises --excuses")
	f.Var((*electionRule)(&v.Rule), "election-rule", "unclean.recovery.rule in each run: most-complete or kafka. Default: drawn from the seed")
	f.Var((*electionrule.Model)(&v.Model), "model", "the `broker` whose rules each run has, for "+
		"defaults, elections, tombstones, coordinators and pipelining: kafka or lockstepd. "+
		"Default: drawn from the seed")
	f.BoolVar(&v.Safe, "safe", false, "each run has lockstepd's defaults, and fails if it needs a "+
		"waiver of other settings; see lockstep promises")
	f.BoolVar(&v.Logins, "logins", false, "brokers and controllers authenticate to each other, "+
		"and re-authenticate when a session expires")
	f.BoolVar(&v.Guests, "guests", false, "each run has ACLs, and a client that sends both "+
		"permitted and denied requests")
	f.BoolVar(&v.Tokens, "tokens", false, "clients create delegation tokens in each run and "+
		"authenticate with them; implies ACLs")
	f.BoolVar(&v.Availability, "availability", false, "each run has a light load and long or permanent faults, not only some; overrides the flags that add features or faults, except --tiered")
	f.BoolVar(&v.Ordinary, "ordinary", false, "draw no availability runs")
	f.BoolVar(&v.LogDirs, "log-dirs", false, "each broker has two log directories: one may fail, and replicas move between them")
	terminal.JoinWithCommas(f, "kind", "with", "strict")
}

func seedKindNames() (names []string) {
	for _, k := range (sim.Variant{}).SeedKinds() {
		names = append(names, k.Name)
	}
	return names
}

// extras is a list of kinds of fault as a flag.
type extras string

func (e *extras) String() string { return string(*e) }

func (e *extras) Type() string { return "kinds" }

// Set implements pflag.Value.
func (e *extras) Set(s string) error {
	*e = extras(s)
	return sim.CheckExtras(s)
}

// strict is a list of waivers as a flag.
type strict string

func (e *strict) String() string { return string(*e) }

func (e *strict) Type() string { return "names" }

// Set implements pflag.Value.
func (e *strict) Set(s string) error {
	*e = strict(s)
	_, err := judge.ParseWaivers(s)
	return err
}

// electionRule is a value of unclean.recovery.rule as a flag.
type electionRule string

func (e *electionRule) String() string { return string(*e) }

func (e *electionRule) Type() string { return "rule" }

// Set implements pflag.Value.
func (e *electionRule) Set(s string) error {
	*e = electionRule(s)
	return schedules.CheckRule(s)
}

// source is where a schedule comes from: --seed N, or a file.
type source struct {
	seed    uint64
	variant sim.Variant
}

func (s *source) flags(f *pflag.FlagSet) {
	f.Uint64Var(&s.seed, "seed", 0, "use the schedule of this seed")
	variantFlags(f, &s.variant)
}

// tighten adds the waivers of --strict to those of a stored schedule, which may be nil.
func (s *source) tighten(stored *sim.Schedule) *sim.Schedule {
	if stored != nil && s.variant.Strict != "" {
		stored.Options.Strict = strings.TrimPrefix(stored.Options.Strict+","+s.variant.Strict, ",")
		stored.Expected = schedules.Expected{}
	}
	return stored
}

// replayCommand replays a run with this program's core, also if that has a mutant.
func replayCommand() string {
	if !schemata.IsPatched() {
		return "lockstep replay"
	}
	command := words.ForShell(os.Args[0]) + " replay"
	if value := os.Getenv(schemata.AssertionsVariable); value != "" {
		command = schemata.AssertionsVariable + "=" + words.ForShell(value) + " " + command
	}
	if id, _ := schemata.Active(); id != "" {
		command = schemata.Variable + "=" + words.ForShell(id) + " " + command
	}
	return command
}

// load finds the schedule and the command that replays it.
func (s *source) load(f *pflag.FlagSet) (schedule *sim.Schedule, repro string, err error) {
	if err := s.variant.Check(); err != nil {
		return nil, "", err
	}
	replay := replayCommand()
	switch hasSeed := f.Changed("seed"); {
	case hasSeed && f.NArg() == 0:
		return s.variant.Draw(s.seed), fmt.Sprintf("%s --seed %d%s", replay, s.seed, s.variant.Flags()), nil
	case !hasSeed && f.NArg() == 1 && s.variant != (sim.Variant{Strict: s.variant.Strict}):
		drawn := s.variant
		drawn.Strict = ""
		return nil, "", fmt.Errorf("a schedule file specifies the whole run:%s requires --seed",
			drawn.Flags())
	case !hasSeed && f.NArg() == 1 && schedules.IsLink(f.Arg(0)):
		schedule, err := schedules.ParseLink(f.Arg(0))
		return s.tighten(schedule), fmt.Sprintf("%s '%s'%s", replay, f.Arg(0), s.variant.Flags()), err
	case !hasSeed && f.NArg() == 1:
		schedule, err := readSchedule(f.Arg(0))
		return s.tighten(schedule), replay + " " + f.Arg(0) + s.variant.Flags(), err
	}
	return nil, "", errors.New("specify --seed N, one schedule file or a link of the web UI; " +
		"see lockstep help")
}
