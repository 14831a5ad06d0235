package fuzz

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/sim/words"
)

// Summary is a fuzz's numbers as they are printed and as JSON.
type Summary struct {
	Build string `json:"build"`          // of the program that ran the seeds, with its commit if it was built from one
	What  string `json:"what,omitempty"` // the command that ran them, or the campaign that they are of
	First uint64 `json:"firstSeed"`
	Last  uint64 `json:"lastSeed"`
	schedule.Variant
	Seeds           uint64              `json:"seeds"`
	Passed          uint64              `json:"passed"`
	Inconclusive    uint64              `json:"inconclusive"`
	Missing         uint64              `json:"missing,omitempty"` // seeds of a campaign without an outcome yet
	Violated        uint64              `json:"violated"`
	Broken          uint64              `json:"broken"`
	SimulatedHours  float64             `json:"simulatedHours"`
	Events          uint64              `json:"events"`
	Faults          []FaultCount        `json:"faults"`
	RarePaths       schedule.SiteCounts `json:"buggify"`       // by site, how often it fired
	RarePathsUnused []string            `json:"buggifyNever"`  // sites that did not fire
	Requests        run.RequestCounts   `json:"requests"`      // by API and version
	RequestsNever   []string            `json:"requestsNever"` // versions without a response
	Elections       int                 `json:"elections"`
	QuorumElections int                 `json:"quorumElections"`
	ISRChanges      int                 `json:"isrChanges"`
	Truncations     int                 `json:"truncations"`
	RecordsAcked    int64               `json:"recordsAcknowledged"`
	RecordsRead     int64               `json:"recordsRead"`
	ExpectedLosses  []run.Loss          `json:"expectedLosses"`
	Excuses         run.ExcuseCounts    `json:"excuses"`              // runs in which a checker took each
	Exemptions      map[string]int64    `json:"exemptions,omitempty"` // runs in which a checker used each
	Compared        map[string]int64    `json:"compared"`             // comparisons, by checker
	ComparedIn      map[string]int64    `json:"comparedIn"`           // seeds with a comparison, by checker
	BoundsApplied   int                 `json:"boundsApplied"`        // seeds; see run.Stats
	RecoveryCases   map[string]int64    `json:"recoveryCases"`        // seeds; see run.Stats
	Violations      map[string]uint64   `json:"violationsByPromise"`
	Coverage        *CoverageJSON       `json:"coverage"`
	Unreached       Unreached           `json:"unreached"`
	Novelty         *NoveltyJSON        `json:"novelty,omitempty"`
	Failures        []Record            `json:"failures"`
	WallSeconds     float64             `json:"wallSeconds"`
	EventsPerSecond float64             `json:"eventsPerSecond"`
	SimPerSecond    float64             `json:"simulatedSecondsPerSecond"`
	Digest          string              `json:"digest"`
	Verdict         string              `json:"verdict"`

	InconclusiveReasons []InconclusiveSeeds `json:"inconclusiveReasons"`
	Kinds               []KindShare         `json:"kinds"` // of seed
}

// FaultCount is how often a kind of fault was drawn, and how often it changed something.
type FaultCount struct {
	Kind      string `json:"kind"`
	Drawn     int    `json:"drawn"`
	Effective int    `json:"effective"`
}

// Summary sums up.
func (f *Fuzz) Summary() *Summary {
	s, wall := &f.Stats, max(f.Wall.Seconds(), 1e-9)
	return &Summary{
		Build: f.Build, Missing: f.Missing, First: min(f.First, f.Last), Last: f.Last, Variant: f.Options.Variant,
		Seeds: f.Runs, Passed: f.Verdicts[run.Passed], Inconclusive: f.Verdicts[run.Inconclusive], Violated: f.Verdicts[run.Violated], Broken: f.Verdicts[run.Broken],
		SimulatedHours: s.Simulated.Hours(), Events: s.Events, Faults: faultCounts(s),
		Requests: s.Requests, RequestsNever: s.Requests.Never(),
		RarePaths: s.Buggify, RarePathsUnused: s.Buggify.Never(),
		Elections: s.Elections, QuorumElections: s.QuorumElections, ISRChanges: s.ISRChanges, Truncations: s.Truncations,
		RecordsAcked: s.Acked, RecordsRead: s.Read, ExpectedLosses: s.Losses, Excuses: s.Excuses, Violations: f.Broken, Failures: f.Failures, Coverage: f.Coverage.JSON(), Novelty: f.Novelty.JSON(),
		Compared:   s.Compared,
		ComparedIn: s.ComparedIn, BoundsApplied: s.BoundsApplied, RecoveryCases: s.RecoveryCases,
		Unreached:   unreachedOf(s),
		Exemptions:  s.Exemptions,
		WallSeconds: wall, EventsPerSecond: float64(f.ran.Events) / wall, SimPerSecond: f.ran.Simulated.Seconds() / wall,
		Digest: fmt.Sprintf("%016x", f.Digest), Verdict: f.Verdict().String(),

		InconclusiveReasons: append([]InconclusiveSeeds{}, f.inconclusive...),
		Kinds:               f.kindShares(),
	}
}

func faultCounts(s *run.Stats) (counts []FaultCount) {
	for k := range schedule.NumKinds {
		counts = append(counts, FaultCount{k.String(), s.Drawn[k], s.Effective[k]})
	}
	return counts
}

// Print writes the summary as a table for people.
func (s *Summary) Print(w io.Writer) {
	t := table.NewLeft(w)
	for _, row := range s.rows() {
		_ = t.Append(row[0], row[1])
	}
	_ = t.Render()
}

func (s *Summary) rows() (rows [][2]string) {
	add := func(name, format string, args ...any) {
		rows = append(rows, [2]string{name, fmt.Sprintf(format, args...)})
	}
	add("build", "%s", s.Build)
	add("seeds", "%s: %s passed, %s inconclusive", words.Thousands(s.Seeds), words.Thousands(s.Passed), words.Thousands(s.Inconclusive))
	for _, x := range s.InconclusiveReasons {
		add("inconclusive", "%s", x.text())
	}
	for _, k := range s.Kinds {
		add("kind "+k.Kind, "%s", k.text())
	}
	add("simulated", "%.2f hours", s.SimulatedHours)
	add("events", "%s", words.Thousands(s.Events))
	for _, f := range s.Faults {
		if f.Drawn > 0 {
			add("fault "+f.Kind, "%d, %d with an effect", f.Drawn, f.Effective)
		}
	}
	add("buggify sites", "%s taken; %d of %s never fired", words.Thousands(s.RarePaths.Sum()), len(s.RarePathsUnused), words.Count(len(s.RarePaths), "site"))
	add("elections", "%s of partition leaders, %s of controllers", words.Thousands(uint64(s.Elections)), words.Thousands(uint64(s.QuorumElections)))
	add("ISR changes", "%s", words.Thousands(uint64(s.ISRChanges)))
	add("truncations", "%s", words.Thousands(uint64(s.Truncations)))
	add("records", "%s acknowledged, %s read", words.Thousands(uint64(s.RecordsAcked)), words.Thousands(uint64(s.RecordsRead)))
	for _, l := range s.ExpectedLosses {
		add("expected loss", "%s %s: %s", words.Thousands(uint64(l.Records)), words.Plural(l.Records, "record"), l.Reason)
	}
	if taken := s.Excuses.String(); taken != "" {
		add("excuses", "%s", taken)
	}
	if len(s.Exemptions) > 0 {
		add("exemptions", "%s", judge.FormatExemptions(s.Exemptions))
	}
	if len(s.ComparedIn) > 0 {
		add("seeds by checker", "%s", judge.FormatCheckers(s.ComparedIn))
		add("availability", "all bounds applied after the last change in %s",
			words.Count(s.BoundsApplied, "seed"))
	}
	rows = append(rows, s.Unreached.rows()...)
	if s.Novelty != nil {
		add("chance", "%s", s.Novelty)
	}
	add("violations", "%s", s.violations())
	add("digest", "%s", s.Digest)
	if s.WallSeconds > 1e-3 {
		add("speed", "%s events/s, %.0f simulated seconds per second, %s in all", words.Thousands(uint64(s.EventsPerSecond)), s.SimPerSecond, (time.Duration(s.WallSeconds*1e3) * time.Millisecond).String())
	}
	return rows
}

func (s *Summary) violations() string {
	var promises []string
	for p := range s.Violations { // order: sorted below
		promises = append(promises, fmt.Sprintf("%s: %d", p, s.Violations[p]))
	}
	slices.Sort(promises)
	if s.Broken > 0 {
		promises = append(promises, fmt.Sprintf("failed runs: %d", s.Broken))
	}
	if len(promises) == 0 {
		return "none"
	}
	return strings.Join(promises, ", ")
}

// PrintBuggify writes how often each site fired, as a table for people.
func (s *Summary) PrintBuggify(w io.Writer) {
	t := table.NewLeft(w)
	for site, n := range s.RarePaths {
		times := words.Thousands(n)
		if n == 0 {
			times = "never"
		}
		_ = t.Append(buggify.Site(site).String(), times)
	}
	_ = t.Render()
}
