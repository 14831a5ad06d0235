package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/outages"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/sim/words"
	"github.com/spf13/pflag"
)

// outageFlags are the flags of explore --outages.
type outageFlags struct {
	outages.Search
	isOn, lists, prints bool
}

func (o *outageFlags) add(f *pflag.FlagSet) {
	f.BoolVar(&o.isOn, "outages", false, "in place of a scene, fail every link, node and rack in "+
		"every way, and measure the outages")
	f.StringSliceVar(&o.Models, "model", nil, "with --outages: only kafka or lockstepd")
	f.StringSliceVar(&o.Topologies, "topology", nil, "with --outages: only combined or separate "+
		"controllers")
	f.StringSliceVar(&o.Ways, "way", nil, "with --outages: only these ways to fail, such as crash "+
		"or 'mtu*'")
	f.StringSliceVar(&o.Places, "place", nil, "with --outages: only these places, such as n1, 'r?', "+
		"n1-n2 or 'n1>n2'")
}

// check rejects the flags of the other searches with --outages, and its own flags without it.
func (o *outageFlags) check(f *pflag.FlagSet) error {
	wrong, problem := []string{"model", "topology", "way", "place"}, "needs"
	if o.isOn {
		wrong = []string{"faults", "choices", "images", "damage", "only", "state", "checkers"}
		problem = "cannot be combined with"
	}
	if i := slices.IndexFunc(wrong, f.Changed); i >= 0 {
		return fmt.Errorf("--%s %s --outages", wrong[i], problem)
	}
	if !o.isOn || f.NArg() == 0 {
		return nil
	}
	if !strings.Contains(f.Arg(0), "/") {
		return errors.New("--outages takes no file or scene, only names of cases; see --list")
	}
	filters := []string{"model", "topology", "way", "place", "sample"}
	if i := slices.IndexFunc(filters, f.Changed); i >= 0 {
		return fmt.Errorf("--%s cannot be combined with the name of a case", filters[i])
	}
	o.Names = f.Args()
	return nil
}

// exploredOutages is the result of explore --outages.
type exploredOutages struct {
	Verdict  sim.Verdict       `json:"verdict"`
	Seed     uint64            `json:"seed"`
	Cases    int               `json:"cases"` // more than the outcomes after an interruption
	Failed   int               `json:"failed"`
	NoEffect int               `json:"noEffect"` // cases whose failure changed nothing
	Seconds  float64           `json:"cpuSeconds"`
	Rows     []outages.Row     `json:"rows"`
	Groups   []outages.Group   `json:"groups"`
	Outcomes []outages.Outcome `json:"outcomes"`
}

func (p *program) exploreOutages(o *outageFlags, flags *exploreFlags) int {
	o.Seed = cmp.Or(flags.seed, 1)
	if o.Sample < 0 {
		return p.failed(fmt.Errorf("--sample %d must not be negative; 0 runs all", o.Sample))
	}
	if o.Workers < 1 {
		return p.failed(errors.New("--workers must be above 0"))
	}
	cases, err := o.Cases()
	if err = cmp.Or(err, checkWritable(flags.out)); err != nil {
		return p.failed(err)
	}
	switch {
	case o.lists && flags.asJSON:
		p.printJSON(cases)
	case o.lists:
		for _, c := range cases {
			fmt.Fprintln(p.out, c)
		}
	case o.prints && len(cases) > 1:
		return p.failed(fmt.Errorf("--schedule prints one case, but %d are selected; give "+
			"one name from --list", len(cases)))
	case o.prints:
		fmt.Fprint(p.out, cases[0].Schedule(o.Seed))
	default:
		return p.reportOutages(p.runOutages(&o.Search, cases, flags.limit), flags)
	}
	return exitOK
}

func (p *program) runOutages(
	s *outages.Search, cases []outages.Case, limit time.Duration,
) *exploredOutages {
	began, cpuBefore, progress := time.Now(), cpuTime(), sim.NewProgress(p.err, uint64(len(cases)))
	s.Interrupted = func() bool { return p.interrupted() || limit > 0 && time.Since(began) > limit }
	s.Progress = func(done uint64) { progress.Show(done, "cases") }
	all := s.Run(cases)
	progress.Clear()
	e := &exploredOutages{
		Seed: s.Seed, Cases: len(cases), Seconds: (cpuTime() - cpuBefore).Seconds(),
		Rows: outages.Rows(all), Groups: outages.Groups(all, s.Seed), Outcomes: all,
	}
	for i := range all {
		if o := &all[i]; o.HasFailed() {
			e.Failed, e.Verdict = e.Failed+1, max(e.Verdict, o.Verdict)
		} else if o.Verdict == sim.Inconclusive {
			e.NoEffect++
		}
	}
	if e.Failed == 0 && (len(all) < len(cases) || e.NoEffect == len(all)) {
		e.Verdict = sim.Inconclusive
	}
	return e
}

func (p *program) reportOutages(e *exploredOutages, flags *exploreFlags) int {
	if flags.asJSON {
		p.printJSON(e)
	} else {
		p.printOutageRows(e.Rows)
		p.printOutageGroups(e.Groups)
		fmt.Fprintf(p.out, "%s of %s cases with seed %d: %s passed, %s failed, %s changed nothing; "+
			"%.1f CPU seconds\n%s\n", thousands(len(e.Outcomes)), thousands(e.Cases), e.Seed,
			thousands(len(e.Outcomes)-e.Failed-e.NoEffect), thousands(e.Failed),
			thousands(e.NoEffect), e.Seconds, e.Verdict)
	}
	if len(e.Groups) > 0 {
		name := cmp.Or(flags.out, "outages-found.txt")
		if err := os.WriteFile(name, []byte(e.Groups[0].Schedule), 0o644); err != nil {
			return p.failed(err)
		}
		fmt.Fprintf(p.err, "lockstep replay %s runs the first failed case\n", name)
	}
	return p.exitCode(e.Verdict.ExitCode())
}

// printOutageRows prints a table for each model.
func (p *program) printOutageRows(rows []outages.Row) {
	for len(rows) > 0 {
		model, t := rows[0].Model, table.New(p.out)
		fmt.Fprintf(p.out, "model %s: the longest outage in seconds, at the worst place\n", model)
		if isOnlyMeasured(model) {
			fmt.Fprintln(p.out, "It is only measured: an outage beyond the goal does not fail a case.")
		}
		t.Header("way", "goal", "write", "fetch", "commit", "offs", "join", "txn", "ack", "admin",
			"flaps", "failed")
		for ; len(rows) > 0 && rows[0].Model == model; rows = rows[1:] {
			_ = t.Append(outageCells(&rows[0])...)
		}
		_ = t.Render()
		fmt.Fprintln(p.out)
	}
	fmt.Fprint(p.out, "never: not before the fault ended. flaps: outages that came again or "+
		"late; and after the\ngoal, ISR re-entries and changes of leaders. "+
		"offs: OffsetFetch, which may wait until the goal\n"+
		"at a coordinator that reaches neither the active controller nor all its followers\n\n")
}

func isOnlyMeasured(model string) bool { return model == config.RuleKafka }

// outageColumns are the operations of each column, by the end of their names.
var outageColumns = []string{
	"write", "fetch", "commit", "offset-fetch", "join", "transaction", "share-ack", "admin",
}

func outageCells(r *outages.Row) []any {
	cells, flaps := []any{r.Way, fmt.Sprintf("%.1f", r.Goal.Seconds())}, 0
	for _, column := range outageColumns {
		longest, lasts := time.Duration(0), false
		for _, o := range r.Operations {
			name := string(o.Operation)
			if name == column || column != "fetch" && strings.HasSuffix(name, column) {
				longest, lasts, flaps = max(longest, o.Longest), lasts || o.Lasts, flaps+o.Flaps
			}
		}
		if cell := fmt.Sprintf("%.1f", longest.Seconds()); lasts && longest > r.Goal {
			cells = append(cells, "never")
		} else {
			cells = append(cells, cell)
		}
	}
	failed := fmt.Sprintf("%d/%d", r.Failed, r.Cases)
	if isOnlyMeasured(r.Model) && r.Failed == 0 { // another checker can still fail a case
		failed = "-"
	}
	return append(cells, fmt.Sprintf("%d/%d/%d", flaps, r.Reentries, r.LeaderChanges), failed)
}

func (p *program) printOutageGroups(groups []outages.Group) {
	for _, g := range groups {
		fmt.Fprintf(p.out, "%s, %s: %s failed %s. The first is\n  --model %s --topology %s --way %s "+
			"--place '%s'\n  %s\n\n", g.Model, g.Way, words.Count(len(g.Places), "case"),
			cmp.Or(g.Checker, "to run"), g.Model, g.Topology, g.Way, g.Place, g.Reason)
	}
}
