// Package judge keeps the ledger of a run: what each checker compared, what it waived and what it
// found. It also has the tables of promises, checkers and waivers.
//
// A checker begins each comparison with Ledger.Compare, and reports through the result:
//
//	if check := l.Compare(judge.I5); hw > end && !check.Waives(judge.RecordsLost, isLost) {
//		check.Fail("P3", cause, "broker %d set the high watermark to %d", node, hw)
//	}
//
// So every violation is a counted comparison, and every waiver is on record with its checker.
//
// Fail takes the promise, the first cause, and a sentence that names the record and the broker.
// "make reach" fails if no seed reaches a call of Compare. A checker passes over a comparison only
// with Waives or WaivesFor, and tests require of each waiver:
//
//   - a row in excuses.go or exemptions.go, with its checkers and its scope;
//   - a schedule in sim/testdata/excuses that needs it, which "lockstep fuzz --strict NAME" finds;
//   - a sentence in the limits of a promise (promises.go), if a client can notice it.
package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// Ledger is a checker's access to the record of one run. All ledgers of a run share that record,
// and differ only in where they deliver violations.
type Ledger struct {
	*record
	report func(Violation)
}

type record struct {
	now      func() scheduler.Instant
	compared Counter
	excuses  Excuses
	uses     Exemptions
	strict   [numWaivers]bool
	denied   [numCheckers]denial // the latest of each checker
	phases   [numPhases]phaseState
	stopped  *Gap  // see Stop
	excluded []Gap // see Exclude

	isCoordinated, isUnsafe bool // see Coordinate
}

// New starts the ledger of a run. report receives each violation.
func New(now func() scheduler.Instant, report func(Violation)) *Ledger {
	return &Ledger{&record{now: now}, report}
}

// To returns a ledger of the same run that delivers its violations to report.
func (l *Ledger) To(report func(Violation)) *Ledger { return &Ledger{l.record, report} }

// SetClock replaces the clock that dates violations and waivers.
func (l *Ledger) SetClock(now func() scheduler.Instant) { l.now = now }

// Forbid makes the run strict about waivers: they no longer apply.
func (l *Ledger) Forbid(waivers ...Waiver) {
	for _, w := range waivers {
		l.strict[w] = true
	}
}

// Comparison is one comparison of a checker, which the ledger has counted.
type Comparison struct {
	ledger *Ledger
	id     ID
	at     scheduler.Instant // 0: now
}

// Compare counts a comparison. A checker calls it after its exemptions, whatever the result is.
func (l *Ledger) Compare(id ID) Comparison {
	l.compared[id]++
	return Comparison{ledger: l, id: id}
}

// At dates the comparison's violation, for a checker that looks at an earlier response.
func (c Comparison) At(t scheduler.Instant) Comparison {
	c.at = t
	return c
}

// As has the comparison's violation reported as one of another checker, whose invariant it breaks.
func (c Comparison) As(id ID) Comparison {
	c.id = id
	return c
}

// Waives is Ledger.Waives for the comparison's checker.
func (c Comparison) Waives(w Waiver, applies bool) bool { return c.ledger.Waives(c.id, w, applies) }

// Fail reports that the comparison has found a broken promise. The message names the record and
// the node; cause is the first event that led there.
func (c Comparison) Fail(promise, cause, format string, args ...any) {
	c.FailAs("", promise, cause, format, args...)
}

// FailAs is Fail for an anomaly that has a name in Jepsen's Kafka workload.
func (c Comparison) FailAs(anomaly, promise, cause, format string, args ...any) {
	if c.at == 0 {
		c.at = c.ledger.now()
	}
	denied := c.ledger.deniedTo(c.id)
	c.ledger.report(Violation{
		Promise: promise, Checker: c.id.String(), Anomaly: anomaly, T: c.at, FirstCause: cause,
		Text:   promise + " broken: " + fmt.Sprintf(format, args...),
		Waiver: denied.waiver.String(), Harm: describeHarm(denied.harm),
	})
}

// Waives reports whether a checker may use a waiver now, and records the use. It returns false if
// the waiver does not apply, is NoWaiver, or is forbidden. The waiver's row must name the checker.
func (l *Ledger) Waives(id ID, w Waiver, applies bool) bool {
	return applies && l.waive(w, nil, id)
}

// WaivesFor is Waives for a waiver that applies if there is a harm. It records the harm too.
func (l *Ledger) WaivesFor(id ID, w Waiver, h *harm.Harm) bool {
	return h != nil && l.waive(w, h, id)
}

// WaivesAll is Waives for all checkers in the waiver's row.
func (l *Ledger) WaivesAll(w Waiver, applies bool) bool {
	return applies && l.waive(w, nil, w.Row().Checkers...)
}

func (l *Ledger) waive(w Waiver, h *harm.Harm, ids ...ID) bool {
	if w == NoWaiver {
		return false
	}
	if l.forbids(w) {
		l.deny(w, h, ids)
		return false
	}
	use := &l.uses[w]
	for _, id := range ids {
		if !use.by[id] && !slices.Contains(w.Row().Checkers, id) {
			panic(fmt.Sprintf("the row of waiver %s does not name checker %s", w, id))
		}
		use.by[id] = true
	}
	use.note(l.now(), h)
	l.isUnsafe = l.isUnsafe || w.Cause() == Unsafe && w != AcksNone && w != AcksLeader
	if w.IsExcuse() {
		l.excuses.Taken[w] = true
	}
	return true
}

// HasWaived reports whether the run has used a waiver.
func (l *Ledger) HasWaived(w Waiver) bool { return l.uses[w].times > 0 }

// Counter returns how often each checker has compared something.
func (l *Ledger) Counter() *Counter { return &l.compared }

// Excuses returns which excuses the run has used.
func (l *Ledger) Excuses() *Excuses { return &l.excuses }

// Exemptions returns which exemptions the run has used.
func (l *Ledger) Exemptions() *Exemptions { return &l.uses }
