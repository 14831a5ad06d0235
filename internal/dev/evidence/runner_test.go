package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

func shell(t *testing.T, command string) string {
	t.Helper()
	out, err := exec.Command("sh", "-ec", command).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}

// commit makes a commit whose file "version" has the text.
func commit(t *testing.T, version string) {
	shell(t, "echo "+version+" >version; git add version; "+
		"git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit -qm a")
}

// inRepository returns a function that runs the steps in a new repository, and gives their results.
func inRepository(t *testing.T, steps ...step) func(context.Context, options) (string, error) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	t.Chdir(t.TempDir())
	t.Setenv("SHARED", t.TempDir())
	shell(t, "git init -q; mkdir -p docs/records")
	commit(t, "old")
	return func(ctx context.Context, o options) (string, error) {
		o.work = t.TempDir() // as on another machine
		r := runner{options: o, plan: func(string) []step { return steps }, out: io.Discard}
		err := r.run(ctx)
		page, _ := os.ReadFile(pageFile)
		return string(page), err
	}
}

func expect(t *testing.T, page string, err, wantErr error, parts ...string) {
	t.Helper()
	if !errors.Is(err, wantErr) {
		t.Errorf("got the error %v, want %v", err, wantErr)
	}
	for _, part := range parts {
		if !strings.Contains(page, part) {
			t.Errorf("%q is missing in\n%s", part, page)
		}
	}
}

func TestAnInterruptedRunContinuesOnItsCommit(t *testing.T) {
	anyLine := readLines(`(.+)`)
	run := inRepository(t,
		step{name: "a", read: anyLine, command: `printf x >>"$SHARED/a"; cat "$SHARED/a"`},
		step{name: "b", read: anyLine, command: `mkdir "$SHARED/b" && sleep 600; cat version`})
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		for range time.Tick(10 * time.Millisecond) {
			if _, err := os.Stat(os.Getenv("SHARED") + "/b"); err == nil || ctx.Err() != nil {
				interrupt()
				return
			}
		}
	}()
	page, err := run(ctx, options{})
	expect(t, page, err, context.Canceled, "| a | passed: x |", "| b | not run yet |")
	commit(t, "new")
	page, err = run(t.Context(), options{})
	expect(t, page, err, nil, "| a | passed: x |", "| b | passed: old |")
	page, err = run(t.Context(), options{})
	expect(t, page, err, nil, "| a | passed: xx |", "| b | passed: new |")
}

func TestAFailureStaysOnRecordNextToItsReplay(t *testing.T) {
	run := inRepository(t,
		step{name: "whole", read: readLog, command: "grep new version"},
		step{name: "seeds-1", read: readSeeds,
			command: `echo '{"seeds":9,"passed":8,"failures":[{"seed":7,"reason":"a|b"}]}'; false`,
			again:   `echo '{"seeds":1}'; test %s = 7 && grep -q new version`})
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed, "0 passed, 2 failed", `- seeds-1, 7: a\|b`)
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, errFailed, "failed: 0 of 1 cases pass")
	commit(t, "new")
	page, err = run(t.Context(), options{})
	expect(t, page, err, errFailed, "0 passed, 2 failed")
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, nil, "0 passed, 2 failed", "passed: 1 of 1 cases pass",
		"| whole | failed: exit status 1. The replay on "+shell(t, "git rev-parse HEAD")[:8]+" passed")
}

func TestANewRecordKeepsTheEarlierCounts(t *testing.T) {
	run := inRepository(t, step{name: "seeds-1", read: readSeeds, command: `grep -q old version ||
		exec echo '{"seeds":9}'; echo '{"seeds":9,"failures":[{"seed":7}]}'; false`})
	const count = "9 of 50,000 default seeds have run, and 1 failed."
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed, count)
	first := "- Build " + shell(t, "git rev-parse HEAD")[:8]
	for _, version := range []string{"second", "third"} {
		commit(t, version)
		page, err = run(t.Context(), options{isNew: true})
		expect(t, page, err, nil, "| seeds-1 | passed", first, count)
	}
}

func TestAScoreWaitsForItsLabelsAndOutlastsItsRecord(t *testing.T) {
	run := inRepository(t, step{name: "blind", read: readScore("blind"), command: `echo '{"mutants":5,
		"reports":[{"id":"A","seeds":1200},{"id":"B","seeds":9},
		{"found":true,"foundBy":"seeds"},{"found":true,"foundBy":"assertion"},
		{"id":"E","error":"no build"}]}'; false`})
	row := "| blind | " + shell(t, "git rev-parse HEAD")[:8] +
		" | 2 of 4 | seeds 1, assertions 1, unit tests 0 | "
	page, err := run(t.Context(), options{})
	expect(t, page, err, nil, "| blind | passed: 2 of 4 found; E did not run: no build",
		row+"not labelled yet | 1,200 |")
	var r record
	if err := recorded.Read(recordFile, &r); err != nil {
		t.Fatal(err)
	}
	r.Steps[0].Score.Survivors = []survivor{{Harmful: true, Reason: "a loss"}, {Reason: "a log line"}}
	expect(t, "", r.save(), nil)
	commit(t, "new")
	page, err = run(t.Context(), options{})
	expect(t, page, err, nil, row+"1 (25.0 %) | 1,200 |", "not labelled yet")
}

func TestAReplayThatIsCutOffEndsTheFailure(t *testing.T) {
	run := inRepository(t, step{name: "mutants", read: readMutants,
		command: `echo '{"mutants":1,"reports":[{"id":"M","tier":"B"}]}'`,
		again:   `echo '{"mutants":1,"reports":[{"id":"%s","tier":"C"}]}'`})
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed, "- mutants, M: default seeds missed the mutant")
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, nil, "1 failed", "cut off: 0 of 1 cases pass; not found: M")
}

func TestAStopwatchContinuesUntilItIsReset(t *testing.T) {
	file := filepath.Join(t.TempDir(), "time")
	stopwatch{file, time.Now().Add(-time.Hour)}.lap()
	resumed := startStopwatch(file)
	if took := resumed.lap(); took < time.Hour {
		t.Errorf("the resumed stopwatch shows %v", took)
	}
	if err := resumed.reset(); err != nil || startStopwatch(file).lap() >= time.Hour {
		t.Errorf("the time outlasted a reset: %v", err)
	}
}

func TestSkipsAreRecordedAndCanBeMadeUpFor(t *testing.T) {
	run := inRepository(t,
		step{name: "a", read: readLog, command: `printf 'x\tit needs root\n' >>"$LOCKSTEP_SKIPS"`},
		step{name: "b-1", read: readLog, command: "echo 42 >figure", writes: "figure"})
	shell(t, `printf 'pages:\n\tcp figure page\n' >Makefile`)
	for _, o := range []options{{skip: []string{"b"}}, {only: []string{"c"}}} {
		if page, err := run(t.Context(), o); err == nil || page != "" {
			t.Errorf("%+v was accepted", o)
		}
	}
	page, err := run(t.Context(), options{skip: []string{"b"}, why: "too long"})
	expect(t, page, err, nil, "| a | skipped: x did not run (it needs root) | 1 |",
		"| b-1 | skipped: too long | – |")
	page, err = run(t.Context(), options{only: []string{"b"}})
	expect(t, page, err, nil, "| a | skipped", "| b-1 | passed")
	expect(t, shell(t, "cat page"), nil, nil, "42")
	page, err = run(t.Context(), options{only: []string{"a"}, isCI: true})
	expect(t, page, err, errSkipped)
}

func TestASkippedStepCanRunOnALaterCommit(t *testing.T) {
	run := inRepository(t, step{name: "a", read: readLog, command: "grep new version"})
	page, err := run(t.Context(), options{skip: []string{"a"}, why: "it needs a fix"})
	expect(t, page, err, nil, "1 skipped")
	page, err = run(t.Context(), options{replay: true, only: []string{"a"}})
	expect(t, page, err, errFailed, "1 skipped")
	commit(t, "new")
	page, err = run(t.Context(), options{replay: true, isCI: true})
	expect(t, page, err, nil, "1 skipped",
		"skipped: it needs a fix. The replay on "+shell(t, "git rev-parse HEAD")[:8]+" passed")
}

func TestTwoCallsKeepEachOthersResults(t *testing.T) {
	inRepository(t)
	first, second := newRecord("a", fullPlan("a")), newRecord("a", fullPlan("a"))
	err := first.save()
	first.Steps[0].Outcome, second.Steps[1].Outcome = passed, failed
	err = errors.Join(err, first.store(0), second.store(1))
	expect(t, shell(t, "cat "+pageFile), err, nil, "1 passed, 1 failed")
	if newRecord("b", fullPlan("b")).store(0) == nil {
		t.Error("a result went into the record of another commit")
	}
}

func TestAScoreRunsByItselfOnHEAD(t *testing.T) {
	run := inRepository(t, step{name: "a", read: readLog, command: "true"})
	page, err := run(t.Context(), options{})
	expect(t, page, err, nil, "1 passed")
	commit(t, "new")
	score := func(name string) error {
		r := runner{options: options{scores: []string{name}, work: t.TempDir()}, out: io.Discard}
		r.scorePlan = func(string) []step {
			return []step{{name: "blind", read: readScore("blind"), command: `grep -q new version &&
				echo '{"mutants":2,"reports":[{},{"found":true,"foundBy":"unit test"}]}'`}}
		}
		return r.run(t.Context())
	}
	if score("other") == nil {
		t.Error("an unknown score was accepted")
	}
	row := shell(t, "git rev-parse HEAD")[:8] + " | 1 of 2 | seeds 0, assertions 0, unit tests 1 |"
	err = errors.Join(score("blind"), score("blind"))
	expect(t, shell(t, "cat "+pageFile), err, nil, "1 passed", row)
	if page, err = run(t.Context(), options{}); err != nil || strings.Count(page, row) != 1 {
		t.Errorf("the next record must have the score once: %v\n%s", err, page)
	}
}
