package judge

import "slices"

// Phase is a part of a run in which some checkers make their comparisons.
type Phase uint8

// The phases, in their order.
const (
	Forming Phase = iota
	Faults
	Healing
	ReadingAgain
	Latency
	Tiering
	Audit
	Restoring
	numPhases
)

var phases = [numPhases]struct {
	name, text string
	checkers   []ID // that have comparisons of their own in the phase
}{
	Forming:      {"form", "the start of the cluster", []ID{LV}},
	Faults:       {"faults", "the main phase", nil},
	Healing:      {"heal", "the recovery after all faults", []ID{LV}},
	ReadingAgain: {"read-again", "the second read of tiered logs", []ID{I42, LV}},
	Latency:      {"encore", "the latency of a healthy cluster", []ID{LV}},
	Tiering:      {"tier", "the remaining work of tiered storage", []ID{I43}},
	Audit: {"audit", "the final checks of all logs and clients' histories",
		[]ID{I4, I8, I9, I13, I14, I15, I22, I25, I26, I27, I30, I46, H1, ExactlyOnce, LV}},
	Restoring: {"restore", "the restore of the backups", []ID{I23}},
}

func (p Phase) String() string { return phases[p].name }

// phaseState is what a run has done about a phase.
type phaseState struct {
	isDue  bool   // the run is inconclusive unless the phase finishes
	reason string // why it has not run
}

// Plan says that the run cannot pass without a phase.
func (l *Ledger) Plan(p Phase) { l.phases[p] = phaseState{isDue: true} }

// Finish says that the checkers of a phase have made their comparisons.
func (l *Ledger) Finish(p Phase) { l.phases[p] = phaseState{} }

// Omit says why a kind of run never has a phase. Such a run can pass.
func (l *Ledger) Omit(p Phase, reason string) { l.phases[p] = phaseState{reason: reason} }

// Abandon says why the phases that have not finished never will.
func (l *Ledger) Abandon(reason string) {
	for i := range l.phases {
		if p := &l.phases[i]; p.isDue && p.reason == "" {
			p.reason = reason
		}
	}
}

// AfterFork returns the checkers that do not depend on one history of the metadata.
func AfterFork() []ID { return []ID{I22, I25, I26, I27} }

// Stop says that all checkers but some have stopped now. The run is inconclusive. Only the
// first call counts.
func (l *Ledger) Stop(reason string, except ...ID) {
	if l.stopped != nil {
		return
	}
	l.stopped = &Gap{What: "the rest of the run", Reason: reason, Inconclusive: true, From: l.now()}
	for id := range numCheckers {
		if !slices.Contains(except, id) {
			l.stopped.Checkers = append(l.stopped.Checkers, id.String())
		}
	}
}
