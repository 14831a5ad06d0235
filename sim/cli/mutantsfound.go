package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/changed"
	"github.com/lockstep/lockstep/sim/mutant"
	"github.com/lockstep/lockstep/sim/table"
)

// keptDir is where the schedules and programs of failed seeds go by default. Git ignores it.
func keptDir(w *mutant.Workshop) string {
	dir := filepath.Join(w.Root, "bin", "found")
	if here, err := os.Getwd(); err == nil {
		if relative, err := filepath.Rel(here, dir); err == nil {
			return relative
		}
	}
	return dir
}

// namesFew reports whether the arguments are a developer's own patches, or one mutant of the suite.
func (o *mutantOptions) namesFew() bool {
	return len(o.ids) == 1 || slices.ContainsFunc(o.ids, func(name string) bool {
		_, err := os.Stat(name)
		return err == nil
	})
}

// printEvidence prints how to reproduce a mutant's violation, or how near the seeds came to it.
func (p *program) printEvidence(r *mutant.Report) {
	switch {
	case r.Test != "":
		fmt.Fprintf(p.out, "\n%s: %s fails only with the mutant\n", r.ID, r.Test)
	case r.Repro != "":
		fmt.Fprintln(p.out)
		p.printFound(r.ID+": ", cmp.Or(r.ShrunkReason, r.Reason), r.Schedule, r.Repro)
	case r.Reach != nil && len(r.Reach.Lines) == 0:
		fmt.Fprintf(p.out, "\n%s: the patch changes no statement, so no line was counted\n", r.ID)
	case r.Reach != nil:
		fmt.Fprintf(p.out, "\n%s: its changed lines ran in %d of %s\n", r.ID, r.Reach.Reaching,
			sim.Count(r.Reach.Seeds, "seed"))
		for place, seeds := range changed.Ranges(r.Reach.Lines) {
			table.Paragraph(p.out, fmt.Sprintf("%8d  ", seeds), place)
		}
	}
}

func (p *program) printFound(prefix, reason, schedule, repro string) {
	table.Paragraph(p.out, prefix, reason)
	fmt.Fprintf(p.out, "schedule: %s\nreproduce: %s\n", schedule, repro)
}
