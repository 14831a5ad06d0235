package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// In this profile core/a has 90 % of 1,000 statements covered, and core/b 50 % of 100.
const profile = `mode: set
github.com/lockstep/lockstep/core/a/a.go:3.1,4.2 900 1
github.com/lockstep/lockstep/core/a/a.go:5.1,6.2 100 0
github.com/lockstep/lockstep/core/b/b.go:3.1,4.2 50 1
github.com/lockstep/lockstep/core/b/b.go:5.1,6.2 50 0
github.com/lockstep/lockstep/core/support/s.go:3.1,4.2 5000 0
github.com/lockstep/lockstep/cmd/lockstep/main.go:3.1,4.2 5000 0
`

const goodFloors = `# A comment.
core/a                    90
core/b                    50  only the daemon runs half of it
total                     86
core/support               -  test support
`

func measure(t *testing.T, text string, more ...string) (*floors, []*coverage) {
	t.Helper()
	table, err := parseFloors(text)
	if err != nil {
		t.Fatal(err)
	}
	blocks, err := parseProfile(profile)
	if err != nil {
		t.Fatal(err)
	}
	return table, table.counted(byPackage(blocks, append(more, "core/a", "core/b", "core/support")))
}

// expectOnly checks that there is one failure with this text, or none if the text is empty.
func expectOnly(t *testing.T, failures []error, want string) {
	t.Helper()
	if want == "" && len(failures) == 0 {
		return
	}
	if want == "" || len(failures) != 1 || !strings.Contains(failures[0].Error(), want) {
		t.Errorf("got %q, want %q", failures, want)
	}
}

func TestEachRuleOfTheFloorsFires(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"90", "91", "core/a: coverage is 90.00 %, below the floor of 91 %"},
		{"86", "87", "total: coverage is 86.36 %, below the floor of 87 %"},
		{"only the daemon runs half of it", "", "core/b: the floor is 50 %; one below 70 %"},
		{"86", "84", "total: the floor is 84 %; one below 85 %"},
		{"core/a ", "#", "core/a has no row"},
		{"total ", "#", "total has no row"},
		{"test support", "", "core/support is excluded without a reason"},
		{"# A comment.", "core/gone 80", "core/gone has a row"},
	} {
		table, packages := measure(t, strings.Replace(goodFloors, c.old, c.new, 1))
		expectOnly(t, table.check(packages), c.want)
	}
}

func TestPackageThatTheSimulatorDoesNotLinkIsUncovered(t *testing.T) {
	table, packages := measure(t, goodFloors+"core/new 70\n", modulePrefix+"core/new")
	expectOnly(t, table.check(packages), "core/new: coverage is 0.00 %")
}

func TestUpdateLeavesAMarginAndKeepsReasons(t *testing.T) {
	table, packages := measure(t, strings.Replace(goodFloors, "core/a ", "core/gone ", 1))
	table.update(packages)
	want := strings.NewReplacer("90", "88", "50", "45", "86", "85").Replace(goodFloors)
	if table.String() != want {
		t.Errorf("got\n%swant\n%s", table, want)
	}
	expectOnly(t, table.check(packages), "")
}

func TestMalformedFloorsAreRejected(t *testing.T) {
	for _, text := range []string{"core/a", "core/a high", "core/a 80\ncore/a 70"} {
		if _, err := parseFloors(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestCommittedFloorsAreWellFormed(t *testing.T) {
	text, err := os.ReadFile("floors.txt")
	if err == nil {
		_, err = parseFloors(string(text))
	}
	if err != nil {
		t.Error(err)
	}
}

func TestEachGapOfACampaignFires(t *testing.T) {
	const complete = `{"verdict": "passed", "failures": null, "unreached":
		{"features": [], "faults": [], "apis": [], "apiVersions": [], "checkers": [],
		"thresholds": []}}`
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{`"features": []`, `"features": ["elr"]`, "features that no seed used: elr"},
		{`"faults": []`, `"faults": ["kill"]`, "faults that never had an effect: kill"},
		{`"apis": []`, `"apis": ["Vote"]`, "APIs that were never sent: Vote"},
		{`"apiVersions": []`, `"apiVersions": ["Fetch/4"]`, "versions that were never sent: Fetch/4"},
		{`"checkers": []`, `"checkers": ["I1", "I2"]`, "checkers that compared nothing: I1, I2"},
		{`"thresholds": []`, `"thresholds": ["yield/slice"]`, "while they were lowered: yield/slice"},
		{`"checkers"`, `"renamed"`, "the summary lacks unreached.checkers"},
		{`"verdict"`, `"seeds": 100, "boundsApplied": 79, "verdict"`, "in 79 of 100 seeds, below"},
		{"passed", "inconclusive", `verdict is "inconclusive"`},
		{"null", `[{"repro": "replay --seed 2", "reason": "P1"}]`, "replay --seed 2: P1"},
	} {
		var s summary
		if err := json.Unmarshal([]byte(strings.Replace(complete, c.old, c.new, 1)), &s); err != nil {
			t.Fatal(err)
		}
		expectOnly(t, s.check(), c.want)
	}
}

func TestUncoveredFunctionsAreListedLargestFirst(t *testing.T) {
	dir := t.TempDir()
	source, list := filepath.Join(dir, "a.go"), filepath.Join(dir, "uncovered.txt")
	err := os.WriteFile(source, []byte("package a\nfunc small() {\n}\nfunc large() {\n}\n"), 0o644)
	c := &coverage{name: "core/a", statements: 3, covered: 3}
	for _, b := range []struct{ line, statements int }{{2, 3}, {4, 2}, {5, 2}} {
		c.add(block{file: source, start: position{b.line, 1}, statements: b.statements})
	}
	if err := errors.Join(err, writeUncovered(list, []*coverage{c})); err != nil {
		t.Fatal(err)
	}
	const want = `== core/a 30.0 %, 7 of 10 statements uncovered
    4 a.go large, lines [4 5]
    3 a.go small, lines [2]
== total 30.0 %, 7 of 10 statements uncovered
`
	if got, err := os.ReadFile(list); err != nil || string(got) != want {
		t.Errorf("got\n%s%v", got, err)
	}
}

func TestComparisonThatNoSeedReachedFires(t *testing.T) {
	source := &fstest.MapFile{Data: []byte(`package a; func f() {
	l.Compare(judge.I1)
	if rare { c := l.Compare(id); _ = c }
	// l.Compare(judge.I2)
	if wrong { l.Compare(judge.I3).At(t).Fail("P1", cause, "lost") }
	slices.SortFunc(all, func(a, b T) int { return a.Compare(b) })
	cmp.Compare(a, b)
	if wrong { fail(l.Compare(judge.I4), "lost") }
}`)}
	sites, err := findSites(fstest.MapFS{"sim/check/a.go": source, "sim/run/a_test.go": source})
	if got := packagesOf(sites); err != nil || len(got) != 1 || got[0] != "./sim/check" {
		t.Fatalf("packages %q, %v", got, err)
	}
	for count, want := range []string{"sim/check/a.go:3: no seed reached", ""} {
		blocks, err := parseProfile(fmt.Sprintf(
			"sim/check/a.go:1.10,3.10 2 1\nsim/check/a.go:3.10,3.35 1 %d\n", count))
		if err != nil {
			t.Fatal(err)
		}
		expectOnly(t, checkSites(sites, blocks), want)
	}
}
