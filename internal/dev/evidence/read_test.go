package main

import (
	"os/exec"
	"strings"
	"testing"
)

func TestExitCodeZeroIsNotEnoughToPass(t *testing.T) {
	const scene = `{"verdict":"passed","levels":[{"faults":2,"schedules":3,"passed":3}]}`
	for _, c := range []struct {
		read   func(output) result
		stdout string
		want   outcome
	}{
		{readLog, "Java: skipped, says only the text", passed},
		{readLines(`^total (.*)`), "something else", failed},
		{readDamages, `{"levels":[{"damages":3,"passed":3}]}`, passed},
		{readDamages, `{"levels":[{"damages":3,"passed":2}]}`, failed},
		{readDamages, `{"levels":[{}]}`, failed},
		{readOutages, `{"verdict":"passed","cases":3}`, passed},
		{readOutages, `{"verdict":"inconclusive","cases":3}`, failed},
		{readScore(""), `{"mutants":1,"reports":[{}]}`, passed},
		{readScore(""), `{"mutants":1,"reports":[{"dirty":[5]}]}`, failed},
		{readScore(""), `{"mutants":1,"reports":[{"error":"no build"}]}`, failed},
		{readMutants, `{"mutants":1,"reports":[{"foundByDefaultSeeds":true,"dirty":[5]}]}`, failed},
		{readMutants, `{"mutants":1,"reports":[{"tier":"C"}]}`, cutOff},
		{readMutants, `{"mutants":1,"reports":[{"tier":"C","error":"no build"}]}`, failed},
		{readMutants, `{"mutants":1,"reports":[{"tier":"C","dirty":[5]}]}`, failed},
		{readReplays, `{"mutants":2}`, passed},
		{readReplays, `{"mutants":2,"failed":["M"]}`, failed},
		{readReplays, "{}", failed},
		{readSeeds, "{}", failed},
		{readScenes, "", failed},
		{readScenes, scene + scene, passed},
		{readScenes, scene + `{"verdict":"inconclusive"}`, failed},
		{readMutants, `{"mutants":1,"reports":[{"tier":"A","found":true}]}`, failed},
		{readMutants, `{"mutants":1,"reports":[{"tier":"B","found":true}]}`, failed},
		{readMutants, `{"mutants":1,"reports":[{"tier":"B","foundByDefaultSeeds":true}]}`, passed},
		{readMutants, `{"mutants":1,"missed":["M"],"reports":[{"id":"M","tier":"B"}]}`, failed},
	} {
		if got := c.read(output{stdout: c.stdout}); got.Outcome != c.want {
			t.Errorf("%q: %s, want %s", c.stdout, got.describe(), c.want)
		}
	}
}

func TestAnInterruptedScoreDoesNotCount(t *testing.T) {
	o := output{stdout: `{"mutants":1,"reports":[{}]}`}
	o.err = exec.Command("sh", "-c", "exit 130").Run()
	if got := readScore("")(o); got.Outcome != failed || got.Score != nil {
		t.Errorf("%+v", got)
	}
}

func TestASeedThatFailsWithoutAMutantIsReplayedOnce(t *testing.T) {
	s := mutantsStep("mutants-a", "1m", "--tier A")
	r := s.read(output{stdout: `{"mutants":2,"missed":["M"],
		"reports":[{"id":"M","dirty":[5]},{"id":"N","foundByDefaultSeeds":true,"dirty":[5]}]}`})
	if len(r.Failures) != 2 {
		t.Fatalf("failures: %v", r.Failures)
	}
	for i, want := range []string{"--seeds 5..5", `M --out "$WORK/mutants-a-M.ndjson"`} {
		if got := s.replayOf(r.Failures[i].Case).command; !strings.HasSuffix(got, want) {
			t.Errorf("%q does not end with %q", got, want)
		}
	}
}
