package run

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/outage"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/words"
)

// Verdict is what became of a run.
type Verdict int

// The verdicts.
const (
	Passed Verdict = iota
	Violated
	Inconclusive // the run ended early, no fault had an effect, or the clients did nothing
	Broken       // nondeterminism, or a bug of the harness
	Interrupted
)

var VerdictNames = []string{"passed", "violation", "inconclusive", "broken", "interrupted"}

func (v Verdict) String() string { return VerdictNames[v] }

// ExitCode is the process's exit code for the verdict.
func (v Verdict) ExitCode() int { return [...]int{0, 1, 3, 4, 130}[v] }

// Result is what a run has shown.
type Result struct {
	Schedule    *schedule.Schedule
	Violations  []Violation
	Bug         string // why the run itself broke
	Stack       string
	Interrupted bool
	Digest      uint64
	Made        [][]int          // by producer, its ticks that made a batch: the run's operations
	Lost        []int64          // acknowledged records that are gone in the end, by producer; 0 where the run did not come that far
	Duplicates  []int64          // records that the final logs have a second time, by producer; likewise
	Reordered   []int64          // records that come there after a later one of their producer, by producer; likewise
	Missing     []client.Missing // records that were acknowledged to live clients, and are gone in the end
	Rule        *RuleReport      // nil unless the schedule has a rule
	Stats       Stats
	Behaviours  map[Behaviour]struct{}
	Unchecked   []Gap    // the phases that the run did not finish, and the waivers that it used
	Outages     *Outages // nil unless the schedule has a sentry, and its faults are one failure

	Takeovers []Takeover // by producer; nil unless a standby with a rack was promoted
}

// Outages are the longest outage of each operation during a failure, and any flapping.
type Outages = outage.Report

// Gap is something that a run did not check.
type Gap = judge.Gap

// Stats are a run's numbers, or the sum of several runs'.
type Stats struct {
	Simulated       time.Duration       `json:"simulated"` // in ns
	Wall            time.Duration       `json:"-"`
	Events          uint64              `json:"events"`
	Drawn           KindCounts          `json:"drawn"`     // faults by kind
	Effective       KindCounts          `json:"effective"` // of those, the ones that changed something
	Features        FeatureCounts       `json:"features"`
	Buggify         schedule.SiteCounts `json:"buggify"`   // rare paths taken, by site
	Elections       int                 `json:"elections"` // of partition leaders
	QuorumElections int                 `json:"quorumElections"`
	ISRChanges      int                 `json:"isrChanges"`
	Truncations     int                 `json:"truncations"`
	Attempted       int64               `json:"attempted"` // records
	Acked           int64               `json:"acked"`
	Read            int64               `json:"read"`
	Unknown         int64               `json:"unknown"` // records whose producer gave up on knowing
	Transactions    client.TxnCounts    `json:"transactions,omitzero"`
	Requests        RequestCounts       `json:"requests,omitempty"`
	Losses          []Loss              `json:"losses"`
	Excuses         ExcuseCounts        `json:"excuses,omitzero"`     // runs in which a checker took an excuse
	Compared        map[string]int64    `json:"compared,omitempty"`   // comparisons, by the name of the checker
	Exemptions      map[string]int64    `json:"exemptions,omitempty"` // runs that used each, by its name

	// Thresholds counts the runs in which the core read a lowered threshold, by its name.
	Thresholds map[string]int64 `json:"thresholds,omitempty"`
	// RecoveryCases counts the runs in which a log was opened with a case, by the case's name.
	RecoveryCases map[string]int64 `json:"recoveryCases,omitempty"`
	// ComparedIn counts the runs in which each checker compared something. Only a sum has it.
	ComparedIn map[string]int64 `json:"comparedIn,omitempty"`
	// BoundsApplied counts the runs in which all availability bounds applied at some time after the
	// last fault began or ended, and after the last change by an operator.
	BoundsApplied int `json:"boundsApplied,omitempty"`
}

// Loss is how many records were lost as the configuration allows, and why.
type Loss = check.Loss

func (s *Stats) count(e *event.Event) {
	switch e.Kind {
	case event.BecameLeader:
		s.Elections++
	case event.RaftBecame:
		if e.Note == "leader" {
			s.QuorumElections++
		}
	case event.IsrCommitted:
		s.ISRChanges++
	case event.Truncated, event.RaftTruncated:
		s.Truncations++
	}
}

// Add sums another run's numbers into s.
func (s *Stats) Add(o *Stats) {
	s.Simulated += o.Simulated
	s.Wall += o.Wall
	s.Events += o.Events
	for k := range s.Drawn {
		s.Drawn[k] += o.Drawn[k]
		s.Effective[k] += o.Effective[k]
	}
	s.Buggify.Add(&o.Buggify)
	for f := range s.Features {
		s.Features[f] += o.Features[f]
	}
	s.Elections += o.Elections
	s.QuorumElections += o.QuorumElections
	s.ISRChanges += o.ISRChanges
	s.Truncations += o.Truncations
	s.Attempted += o.Attempted
	s.Acked += o.Acked
	s.Read += o.Read
	s.Unknown += o.Unknown
	s.Requests.addAll(o.Requests)
	s.Transactions.Add(&o.Transactions)
	for x := range s.Excuses {
		s.Excuses[x] += o.Excuses[x]
	}
	if s.Compared == nil {
		s.Compared = map[string]int64{}
	}
	if s.Exemptions == nil {
		s.Exemptions = map[string]int64{}
	}
	for name, n := range o.Exemptions { // order: sums
		s.Exemptions[name] += n
	}
	for name, n := range o.Compared { // order: sums
		s.Compared[name] += n
	}
	if s.Thresholds == nil {
		s.Thresholds = map[string]int64{}
	}
	for name, n := range o.Thresholds { // order: sums
		s.Thresholds[name] += n
	}
	if s.RecoveryCases == nil {
		s.RecoveryCases = map[string]int64{}
	}
	for name, n := range o.RecoveryCases { // order: sums
		s.RecoveryCases[name] += n
	}
	s.addComparedIn(o)
	s.BoundsApplied += o.BoundsApplied
	for _, l := range o.Losses {
		s.addLoss(l)
	}
}

func (s *Stats) addComparedIn(o *Stats) {
	if s.ComparedIn == nil {
		s.ComparedIn = map[string]int64{}
	}
	for name, n := range o.Compared { // order: sums
		if o.ComparedIn == nil { // o is one run
			s.ComparedIn[name] += min(n, 1)
		} else {
			s.ComparedIn[name] += o.ComparedIn[name]
		}
	}
}

func (s *Stats) addLoss(l Loss) {
	i := slices.IndexFunc(s.Losses, func(x Loss) bool { return x.Reason == l.Reason })
	if i < 0 {
		s.Losses = append(s.Losses, l)
		return
	}
	s.Losses[i].Records += l.Records
}

// Verdict judges the run.
func (r *Result) Verdict() Verdict {
	switch {
	case r.Bug != "":
		return Broken
	case len(r.Violations) > 0:
		return Violated
	case r.Interrupted:
		return Interrupted
	case r.cutShort() != nil || r.isVacuous():
		return Inconclusive
	}
	return Passed
}

// cutShort returns the first gap with which the run cannot pass, or nil.
func (r *Result) cutShort() *Gap {
	if at := slices.IndexFunc(r.Unchecked, func(g Gap) bool { return g.Inconclusive }); at >= 0 {
		return &r.Unchecked[at]
	}
	return nil
}

// isVacuous says that the run proves nothing: it had faults and none of them had an effect, or
// nothing was acknowledged.
func (r *Result) isVacuous() bool {
	if r.Schedule.Options.Live.On() {
		return false // what live clients did is what it shows
	}
	effects := 0
	for _, n := range r.Stats.Effective {
		effects += n
	}
	return len(r.Schedule.Faults) > 0 && effects == 0 || len(r.Schedule.Options.Producers) > 0 && r.Stats.Acked == 0
}

// ToldClients sums up what live clients were told of their records; empty if there were none.
func (r *Result) ToldClients() string {
	if !r.Schedule.Options.Live.On() {
		return ""
	}
	lost := int64(0)
	for _, m := range r.Missing {
		lost += int64(m.Records)
	}
	return fmt.Sprintf("%s acknowledged to the clients, %d of them lost", words.Count(r.Stats.Acked, "record"), lost)
}

// Reason is the verdict in a sentence.
func (r *Result) Reason() string {
	switch r.Verdict() {
	case Violated:
		return r.Violations[0].Error()
	case Broken:
		return r.Bug
	case Inconclusive:
		if g := r.cutShort(); g != nil {
			return fmt.Sprintf("the run was cut short: %s", g.Reason)
		}
		return r.vacuity()
	}
	return ""
}

// vacuity says why the run proves nothing, and which faults it had.
func (r *Result) vacuity() string {
	if len(r.Schedule.Options.Producers) > 0 && r.Stats.Acked == 0 {
		return "nothing was acknowledged"
	}
	var kinds []string
	for k, n := range r.Stats.Drawn {
		if n > 0 {
			kinds = append(kinds, fmt.Sprintf("%d× %s", n, schedule.Kind(k)))
		}
	}
	return "no fault changed anything: " + strings.Join(kinds, ", ")
}

// Repro is the command that runs the schedule again.
func (r *Result) Repro() string {
	return fmt.Sprintf("lockstep replay --seed %d%s", r.Schedule.Seed, r.Schedule.Variant().Flags())
}

// KindCounts is a number for each kind of fault.
type KindCounts [schedule.NumKinds]int

// MarshalJSON names the kinds and leaves out those that have none.
func (c KindCounts) MarshalJSON() ([]byte, error) {
	return schedule.MarshalNamed(c[:], func(i int) string { return schedule.Kind(i).String() })
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (c *KindCounts) UnmarshalJSON(text []byte) error {
	return schedule.UnmarshalNamed(text, c[:], schedule.ParseKind)
}

// ExcuseCounts is a number for each excuse.
type ExcuseCounts [check.NumExcuses]int

// MarshalJSON names the excuses and leaves out those that have none.
func (c ExcuseCounts) MarshalJSON() ([]byte, error) {
	return schedule.MarshalNamed(c[:], func(i int) string { return check.Excuse(i).String() })
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (c *ExcuseCounts) UnmarshalJSON(text []byte) error {
	return schedule.UnmarshalNamed(text, c[:], check.ParseExcuse)
}

// String names them with their numbers, the most frequent first.
func (c ExcuseCounts) String() string {
	var taken []check.Excuse
	for x, n := range c {
		if n > 0 {
			taken = append(taken, check.Excuse(x))
		}
	}
	slices.SortStableFunc(taken, func(a, b check.Excuse) int { return c[b] - c[a] })
	parts := make([]string, len(taken))
	for i, x := range taken {
		parts[i] = fmt.Sprintf("%s %d", x, c[x])
	}
	return strings.Join(parts, ", ")
}

// MarshalText implements encoding.TextMarshaler.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *Verdict) UnmarshalText(text []byte) error {
	i := slices.Index(VerdictNames, string(text))
	if i < 0 {
		return fmt.Errorf("no verdict %q", text)
	}
	*v = Verdict(i)
	return nil
}

// take takes over what clients have counted.
func (s *Stats) take(c *client.Counts) {
	s.Attempted, s.Acked, s.Unknown, s.Read, s.Transactions = c.Attempted, c.Acked, c.Unknown, c.Read, c.Transactions
}
