package cli

import (
	"fmt"

	"github.com/lockstep/lockstep/sim/internal/explore"
	"github.com/lockstep/lockstep/sim/table"
)

// printDamages prints the counts of a search of damaged files, and its groups of failures.
func (p *program) printDamages(l *explore.Level, seconds float64) {
	fmt.Fprintf(p.out, "%s of %s damages: %s passed, %s failed; %.1f CPU seconds\n\n",
		thousands(l.Done), thousands(l.Damages), thousands(l.Passed), thousands(l.Failed), seconds)
	if len(l.Groups) == 0 {
		return
	}
	t := table.New(p.out)
	t.Header("file", "damage", "checker", "runs")
	for _, g := range l.Groups {
		_ = t.Append(g.File, g.Damage, g.Checker, thousands(g.Runs))
	}
	_ = t.Render()
	fmt.Fprint(p.out, "\n--json has a schedule for each row\n")
}
