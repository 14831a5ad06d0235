package cli

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/mutant"
	"github.com/lockstep/lockstep/sim/table"
)

// replayedMutants is the answer of mutants --replay in JSON.
type replayedMutants struct {
	Mutants int                `json:"mutants"`
	Failed  []string           `json:"failed"` // the ids of those with a problem
	Reports []*mutant.Replayed `json:"reports"`
}

// replayMutants checks that the stored schedules still show their mutants.
func (p *program) replayMutants(w *mutant.Workshop, bank []*mutant.Mutant, o *mutantOptions) int {
	progress := newStatus(p.err)
	defer progress.close()
	w.Observer = progress
	clean, err := w.BuildShared(p.ctx, bank)
	if err != nil {
		progress.close()
		return p.exitCode(p.failed(err))
	}
	all := &replayedMutants{len(bank), []string{}, make([]*mutant.Replayed, len(bank))}
	var next atomic.Int64
	var workers sync.WaitGroup
	for range max(o.jobs, 1) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(bank)) && !p.interrupted(); i = next.Add(1) - 1 {
				progress.Progress(fmt.Sprintf("replaying %s, %d of %d", bank[i].ID, i+1, len(bank)))
				all.Reports[i] = w.Replay(p.ctx, bank[i], clean)
			}
		})
	}
	workers.Wait()
	if progress.close(); p.interrupted() {
		return exitInterrupted
	}
	return p.printReplayed(all, o.json)
}

func (p *program) printReplayed(all *replayedMutants, asJSON bool) int {
	reseeded := 0
	for _, r := range all.Reports {
		if r.Problem != "" {
			all.Failed = append(all.Failed, r.ID)
		} else if r.Runs > 1 {
			reseeded++
		}
		if r.Problem != "" && !asJSON {
			table.Paragraph(p.out, r.ID+": ", r.Problem)
		}
	}
	if asJSON {
		p.printJSON(all)
	} else {
		fmt.Fprintf(p.out, "stored schedules show %d of %s; %d needed another seed value\n",
			all.Mutants-len(all.Failed), sim.Count(all.Mutants, "mutant"), reseeded)
	}
	if len(all.Failed) == 0 {
		return exitOK
	}
	if !asJSON {
		fmt.Fprintf(p.out, "if no checker has become blind, store new schedules:\n"+
			"lockstep mutants --store %s\n", strings.Join(all.Failed, " "))
	}
	return sim.Violated.ExitCode()
}
