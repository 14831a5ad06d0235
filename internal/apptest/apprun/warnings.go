package apprun

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
)

// warnings are the findings of a run that fail it only with Options.WarningsFail.
type warnings struct {
	all    []appfuzz.Warning
	first  *finding
	rewind *rewind // that is not confirmed yet
	point  string  // of the sweep, while one is under way

	exits, hangs, crashes int       // of the supervisor, that the run has seen
	unwellAt              time.Time // when a broker was last down or behind
}

// warn takes a finding whose symptom is its kind. detail tells findings of one kind apart.
func (r *Run) warn(f finding, detail string) {
	w := appfuzz.Warning{Kind: f.symptom, Text: f.reason, Symptom: detail}
	if r.warnings.point != "" {
		w.Where = []string{"point " + r.warnings.point}
	}
	if !slices.ContainsFunc(r.warnings.all, func(old appfuzz.Warning) bool {
		return old.Kind == w.Kind && old.Symptom == w.Symptom && slices.Equal(old.Where, w.Where)
	}) {
		r.warnings.all = append(r.warnings.all, w)
		r.journal.event("lockstep", "warns: "+f.reason, true)
	}
	if r.warnings.first == nil && !r.trial.IsKnown(f.reason) {
		r.warnings.first = &f
	}
}

// failedWarning returns nil unless a warning fails the run.
func (r *Run) failedWarning() *finding {
	if !r.options.WarningsFail {
		return nil
	}
	return r.warnings.first
}

// noteWarnings takes what the supervisor and the observer have seen. A shutdown may take long while
// a broker does not respond.
func (r *Run) noteWarnings(mayHang bool) {
	w, exits := &r.warnings, r.supervisor.exitsSoFar()
	hangs, crashes := r.supervisor.badShutdowns()
	for _, cause := range crashes[w.crashes:] {
		r.warn(finding{"crash", "an instance crashes after SIGTERM with " + cause, nil}, cause)
	}
	for _, e := range exits[w.exits:] {
		r.warn(finding{"exit", "an instance exits by itself with " + e.details, nil}, e.details)
	}
	if hangs > w.hangs && !mayHang && time.Since(w.unwellAt) > stopTimeout {
		r.warn(finding{"needs-sigkill", "an instance needs SIGKILL: it still runs " +
			stopTimeout.String() + " after SIGTERM, although all brokers respond", nil}, "")
	}
	w.exits, w.hangs, w.crashes = len(exits), hangs, len(crashes)
	if w.rewind != nil && w.rewind.isConfirmed(&r.ledger) {
		r.warn(finding{"rewind", w.rewind.text, nil}, "")
		w.rewind = nil
	}
}

// takeRewind runs on the simulation's loop, before the ledger has the outputs after the fetch.
func (r *Run) takeRewind(faults appfuzz.Faults) {
	switch found := r.observer.rewinds.found.Swap(nil); {
	case found == nil || r.trial.ReadsFromPast:
	case faults.Begun == 0:
		r.habits.ReadsFromPast = true
	default:
		found.outputs, r.warnings.rewind = r.ledger.outputsOf(found.at), found
	}
}
