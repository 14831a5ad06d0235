package judge

import (
	"reflect"
	"testing"

	"github.com/lockstep/lockstep/scheduler"
)

type testRun struct {
	*Ledger
	now   scheduler.Instant
	found Violations
}

func newTestRun() *testRun {
	r := &testRun{now: 5}
	r.Ledger = New(func() scheduler.Instant { return r.now }, r.found.Add)
	return r
}

func TestViolationIsACountedComparisonOfItsChecker(t *testing.T) {
	r := newTestRun()
	var elsewhere Violations
	r.Compare(I5)
	r.To(elsewhere.Add).Compare(I5).Fail("P3", "a cause", "offset %d", 7)
	want := Violations{
		{Promise: "P3", Checker: "I5", Text: "P3 broken: offset 7", T: 5, FirstCause: "a cause"},
	}
	if !reflect.DeepEqual(elsewhere, want) || len(r.found) > 0 || r.Counter()[I5] != 2 {
		t.Errorf("found %v and %v in %d comparisons", elsewhere, r.found, r.Counter()[I5])
	}
}

func TestGapOfAWaiverHasItsCheckersAndTimes(t *testing.T) {
	r := newTestRun()
	if r.Waives(I1, RecordsLost, false) || len(r.Gaps()) > 0 {
		t.Fatalf("a waiver that does not apply was used: %v", r.Gaps())
	}
	r.Compare(H1).Waives(RecordsLost, true)
	r.now = 9
	r.Waives(I1, RecordsLost, true)
	g := r.Gaps()[0]
	if g.Waiver != "records-lost" || g.Times != 2 || g.From != 5 || g.To != 9 || g.Inconclusive ||
		!reflect.DeepEqual(g.Checkers, []string{"I1", "H1"}) || !r.Excuses().Taken[RecordsLost] {
		t.Errorf("%+v", g)
	}
}

func TestForbiddenWaiverDoesNotApply(t *testing.T) {
	for _, w := range Waivers() {
		r := newTestRun()
		strict, err := ParseWaivers("acks-0," + w.String())
		r.Forbid(strict...)
		if err != nil || r.WaivesAll(w, true) || r.HasWaived(w) {
			t.Errorf("%s applies; %v", w, err)
		}
	}
}

func TestViolationNamesTheForbiddenWaiverThatWouldHaveApplied(t *testing.T) {
	r := newTestRun()
	r.Forbid(RecordsLost)
	expect := func(id ID, want string) {
		t.Helper()
		r.Compare(id).Fail("P1", "", "lost")
		if v := r.found.TakeFirst(); v.Waiver != want {
			t.Errorf("%s at %d: waiver %q, want %q", id, r.now, v.Waiver, want)
		}
	}
	r.Waives(H1, RecordsLost, false)
	expect(H1, "")
	r.Waives(H1, RecordsLost, true)
	expect(I1, "records-lost")
	r.now++
	expect(H1, "records-lost")
	expect(I2, "")
}

func TestCheckersAreListedInTheOrderOfTheirIDs(t *testing.T) {
	got := FormatCheckers(map[string]int64{"own": 3, "A10": 1, "A2": 1, "I10": 3, "I2": 2})
	if want := "I2 2, I10 3, A2 1, A10 1, own 3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCheckerCannotUseAWaiverOfAnother(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("I2 used acks-1")
		}
	}()
	newTestRun().Waives(I2, AcksLeader, true)
}

func TestOnlyAPlannedPhaseThatDidNotFinishIsInconclusive(t *testing.T) {
	r := newTestRun()
	r.Plan(Healing)
	r.Plan(Audit)
	r.Omit(Tiering, "too slow")
	r.Finish(Healing)
	if g := r.Gaps(); len(g) != 2 || g[0].Inconclusive || !g[1].Inconclusive || g[1].Reason == "" {
		t.Errorf("%+v", g)
	}
	r.Abandon("the first reason")
	r.Abandon("the second reason")
	if g := r.Gaps(); g[0].Reason != "too slow" || g[1].Reason != "the first reason" {
		t.Errorf("%+v", g)
	}
}
