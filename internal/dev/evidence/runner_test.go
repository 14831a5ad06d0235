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

// inRepository returns a function that runs the steps in a new repository, and gives the page
// and the output.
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
		var out strings.Builder
		r := runner{options: o, plan: func(string) []step { return steps }, out: &out}
		err := r.run(ctx)
		page, _ := os.ReadFile(pageFile)
		return string(page) + out.String(), err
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
	expect(t, page, err, context.Canceled, "| a | x |", "| b | not run yet |")
	commit(t, "new")
	page, err = run(t.Context(), options{})
	expect(t, page, err, nil, "| a | x |", "| b | old |")
	page, err = run(t.Context(), options{})
	expect(t, page, err, nil, "| a | xx |", "| b | new |")
}

func TestAFailureStaysOnRecordNextToItsReplay(t *testing.T) {
	run := inRepository(t,
		step{name: "whole", read: readLog, command: "grep new version"},
		step{name: "seeds-1", read: readSeeds,
			command: `echo '{"seeds":9,"passed":8,"failures":[{"seed":7,"reason":"a|b"}]}'; false`,
			again:   `echo '{"seeds":1}'; test %s = 7 && grep -q new version`})
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed, "0 passed, 2 failed", "Not examined yet: 2, **of which 2 still open**",
		`| seeds 7 | not examined | a\|b | **open** |`)
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, errFailed, "failed: 0 of 1 cases pass")
	commit(t, "new")
	page, err = run(t.Context(), options{})
	expect(t, page, err, errFailed, "0 passed, 2 failed")
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, nil, "0 passed, 2 failed", "passed: 1 of 1 cases pass",
		"| whole | passed |", "| seeds-1 | 8 passed, 1 failed, 0 inconclusive ([fixed](",
		"| whole | not examined | exit status 1 | fixed |", "Not examined yet: 2, fixed")
	var r record
	expect(t, "", recorded.Read(recordFile, &r), nil)
	r.Steps[0].Labels = map[string]label{"": {inCheck, "A typo."}}
	r.Steps[1].Labels = map[string]label{"7": {inBroker, "A loss."}}
	expect(t, r.page(nil), nil, nil, "The checks found 2 failures:\n\n- From bugs of the broker: 1, fixed.\n"+
		"- From faults of a check: 1, fixed.\n", "| seeds 7 | the broker | A loss. | fixed |")
}

func TestChecksOfTheCoreRunAgainOnALaterCommitAndKeepTheirFailures(t *testing.T) {
	const passes = `echo '{"seeds":9,"passed":9}'`
	run := inRepository(t,
		step{name: "a", read: readLog, command: "true"},
		step{name: "b", read: readLog, command: "true"},
		step{name: "seeds-1", read: readSeeds, checksCore: true, again: passes + " # %s",
			command: `grep -q old version || exec ` + passes +
				`; echo '{"seeds":9,"failures":[{"seed":7}]}'; false`})
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed, "0 passed, 1 failed")
	first := shell(t, "git rev-parse HEAD")[:8]
	commit(t, "new")
	if _, err := run(t.Context(), options{again: true}); err == nil || errors.Is(err, errFailed) {
		t.Errorf("--again has replaced a failure without a replay: %v", err)
	}
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, nil)
	page, err = run(t.Context(), options{again: true})
	expect(t, page, err, nil, "| seeds-1 | 9 passed, 0 failed", "| seeds 7 |",
		"The results are of build "+shell(t, "git rev-parse HEAD")[:8], "| passed † |",
		"Those with † are of the earlier build "+first)
}

func TestAReplayThatIsCutOffEndsTheFailure(t *testing.T) {
	run := inRepository(t, step{name: "mutants", read: readMutants,
		command: `echo '{"mutants":1,"reports":[{"id":"M","tier":"B"}]}'`,
		again:   `echo '{"mutants":1,"reports":[{"id":"%s","tier":"C"}]}'`})
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed, "| mutants M | not examined | default seeds missed the mutant |")
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, nil, "1 failed", "cut off: 0 of 1 cases pass; not found: M", "1 still open")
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
	expect(t, page, err, nil, "| a | skipped: x did not run (it needs root) |",
		"| b-1 | skipped: too long |")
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
	expect(t, page, err, errFailed, "| a | not examined | exit status 1 | **open** |")
	commit(t, "new")
	page, err = run(t.Context(), options{replay: true, isCI: true})
	expect(t, page, err, nil, "| a | passed |", "| a | not examined | exit status 1 | fixed |")
}

func TestAFailureThatPassesOnItsOwnBuildIsNotFixed(t *testing.T) {
	failsOnce := "! mkdir " + t.TempDir() + "/once"
	run := inRepository(t, step{name: "a", read: readLog, command: failsOnce})
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed)
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, nil, "**open**; it passed when it was repeated")
	var r record
	expect(t, "", recorded.Read(recordFile, &r), nil)
	r.Steps[0].Labels = map[string]label{"": {"Broker", "A label with a typo."}}
	expect(t, r.page(nil), nil, nil, "failure:\n\n- Not examined yet: 1, **of which 1 still open**")
}

func TestCasesThatOnlyAReplayNamesStayOnThePage(t *testing.T) {
	run := inRepository(t, step{name: "seeds-1", read: readSeeds,
		command: `grep -q old version || echo '{"seeds":9,"failures":[{"seed":7}]}'; false`,
		again:   `echo '{"seeds":1,"passed":1}' # %s`})
	page, err := run(t.Context(), options{})
	expect(t, page, err, errFailed)
	commit(t, "new")
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, errFailed, "| seeds 7 |")
	commit(t, "newer")
	page, err = run(t.Context(), options{replay: true})
	expect(t, page, err, nil, "| seeds 7 |", "Not examined yet: 2, fixed")
}

func TestTwoCallsKeepEachOthersResults(t *testing.T) {
	inRepository(t)
	first, second := newRecord("a", fullPlan("a")), newRecord("a", fullPlan("a"))
	err := first.save(nil)
	first.Steps[0].Outcome, second.Steps[1].Outcome = passed, failed
	err = errors.Join(err, first.store(0, nil), second.store(1, nil))
	expect(t, second.summary(), err, nil, "1 passed, 1 failed")
	if newRecord("b", fullPlan("b")).store(0, nil) == nil {
		t.Error("a result went into the record of another commit")
	}
}

func TestAScoreRunsOnHEADAndReplacesTheEarlierOne(t *testing.T) {
	run := inRepository(t, step{name: "a", read: readLog, command: "true"})
	page, err := run(t.Context(), options{})
	expect(t, page, err, nil, "1 passed")
	score := func(name string) (page string, err error) {
		r := runner{options: options{scores: []string{name}, work: t.TempDir()}, out: io.Discard}
		r.plan = fullPlan
		r.scorePlan = func(string) []step {
			return []step{{name: "blind", read: readScore("blind"), command: `
				grep -q new version && found=true || found=false
				echo '{"mutants":5,"reports":[{},{},{"found":'$found'},{"found":true},{"error":"x"}]}'`}}
		}
		err = r.run(t.Context())
		return shell(t, "cat "+pageFile), err
	}
	if _, err := score("other"); err == nil {
		t.Error("an unknown score was accepted")
	}
	page, err = score("blind")
	expect(t, page, err, nil, "| 1 of 4 (25 %) | 1 (25 %) | not labelled yet | 85 % found |")
	commit(t, "new")
	page, err = score("blind")
	expect(t, page, err, nil, "| 2 of 4 (50 %) | 2 (50 %) | not labelled yet |")

	var r record
	expect(t, "", recorded.Read(recordFile, &r), nil)
	r.Scores[0].Survivors = []survivor{{Harmful: true, Reason: "a loss"}, {Reason: "a log line"}}
	expect(t, "", r.save(nil), nil)
	_, err = score("blind") // the same build keeps its labels
	expect(t, "", err, nil)
	if page, err = run(t.Context(), options{}); strings.Contains(page, "1 of 4") {
		t.Errorf("the page has an earlier score:\n%s", page)
	}
	expect(t, page, err, nil, "| 2 of 4 (50 %) | 2 (50 %) | 1 (25 %) | 85 % found: **missed** |")
}

func TestAStepThatHasNotRunMovesToTheLaterCommit(t *testing.T) {
	anyLine := readLines(`(.+)`)
	run := inRepository(t,
		step{name: "a", read: anyLine, command: "cat version"},
		step{name: "b", read: anyLine, command: "cat version"})
	page, err := run(t.Context(), options{only: []string{"a"}})
	expect(t, page, err, nil)
	commit(t, "new")
	page, err = run(t.Context(), options{again: true})
	expect(t, page, err, nil, "a              passed: old", "b              passed: new")
	page, err = run(t.Context(), options{again: true, only: []string{"a"}})
	expect(t, page, err, nil, "a              passed: new")
}
