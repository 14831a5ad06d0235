package appfuzz

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/apptest/timeline"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Verdict is the conclusion of a search.
type Verdict string

// The verdicts.
const (
	Passed             Verdict = "passed"
	Failed             Verdict = "failed"
	FailsWithoutFaults Verdict = "fails-without-faults"
	Interrupted        Verdict = "interrupted" // before any run failed
)

// Result is what a search found.
type Result struct {
	Verdict  Verdict        `json:"verdict"`
	Seeds    int            `json:"seedsPassed"`
	Replayed int            `json:"filesPassed"`
	Runs     int            `json:"runs"`           // of the test, for any purpose
	Injected map[string]int `json:"faultsInjected"` // by seeds, for each kind
	// Outdated are regression files that passed, but with a fault that began in none of the runs.
	Outdated []string `json:"outdatedFiles,omitempty"`
	Failure  *Failure `json:"failure,omitempty"`
}

// Failure is the smallest failed run.
type Failure struct {
	Seed         uint64   `json:"seed"`
	Reason       string   `json:"reason"`
	Faults       []string `json:"faults"` // as lines of a regression file
	FaultsBefore int      `json:"faultsBeforeShrinking,omitempty"`
	IsShrunk     bool     `json:"shrunk"` // the shrinker finished
	Reproduced   Rate     `json:"reproduced,omitzero"`
	File         string   `json:"file,omitempty"`
	IsRegression bool     `json:"regression"` // File existed before
	Recording    string   `json:"recording,omitempty"`
	Output       string   `json:"output"`
	// Timeline is the lines of the recording's timeline that most likely explain the failure.
	Timeline timeline.Timeline `json:"timeline,omitempty"`

	recording *schedule.Schedule
}

// Rate is how many of some runs failed.
type Rate struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

func (r Rate) String() string {
	if r.Runs == 0 {
		return "It was not run again, so it may not reproduce."
	}
	return fmt.Sprintf("It failed again in %d of %s.", r.Failed, count(r.Runs, "run"))
}

// KeepRecording writes the failed run's recording into a directory, by default the temporary one.
// It also replays the recording for the failure's Timeline.
func (f *Failure) KeepRecording(dir string) error {
	if f.recording == nil {
		return nil
	}
	file, err := os.CreateTemp(dir, "lockstep-recording-*.txt")
	if err != nil {
		return err
	}
	_, err = file.WriteString(f.recording.String())
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		f.Recording = file.Name()
	}
	lines, replayErr := timeline.Of(f.recording, nil)
	f.Timeline = lines.Highlights()
	return cmp.Or(err, replayErr)
}

// String is the report for the user.
func (r *Result) String() string {
	var b strings.Builder
	for _, name := range r.Outdated {
		fmt.Fprintf(&b, "warning: %s may be outdated: one of its faults never began\n", name)
	}
	if r.Failure != nil {
		r.Failure.write(&b, r.Verdict)
		return b.String()
	}
	if r.Seeds == 0 && r.Replayed > 0 { // only the faults of seeds are counted
		fmt.Fprintf(&b, "%s: %s\n", r.Verdict, count(r.Replayed, "regression file"))
		return b.String()
	}
	total, kinds := 0, []string{}
	for _, kind := range slices.Sorted(maps.Keys(r.Injected)) {
		total += r.Injected[kind]
		kinds = append(kinds, fmt.Sprintf("%d %s", r.Injected[kind], kind))
	}
	fmt.Fprintf(&b, "%s: %s and %s with %s\n", r.Verdict, count(r.Replayed, "regression file"),
		count(r.Seeds, "seed"), count(total, "fault"))
	if total > 0 {
		fmt.Fprintf(&b, "faults: %s\n", strings.Join(kinds, ", "))
	}
	return b.String()
}

func (f *Failure) write(b *strings.Builder, v Verdict) {
	switch {
	case v == FailsWithoutFaults:
		fmt.Fprintf(b, "the test fails without any fault: %s\n", f.Reason)
	case f.IsRegression:
		fmt.Fprintf(b, "the test fails with %s: %s\n", f.File, f.Reason)
	default:
		fmt.Fprintf(b, "seed %d fails with %s (%d before shrinking): %s\n",
			f.Seed, count(len(f.Faults), "fault"), f.FaultsBefore, f.Reason)
	}
	for _, line := range f.Faults {
		fmt.Fprintf(b, "    %s\n", line)
	}
	if output := strings.TrimRight(f.Output, "\r\n"); output != "" && output != f.Reason {
		b.WriteString("Its output:\n")
		for line := range strings.SplitSeq(output, "\n") {
			fmt.Fprintf(b, "    %s\n", strings.TrimRight(line, "\r"))
		}
	}
	if len(f.Timeline) > 0 {
		b.WriteString("From the timeline of this run:\n")
		for _, line := range f.Timeline.Strings() {
			fmt.Fprintf(b, "  %s\n", line)
		}
	}
	switch {
	case v == FailsWithoutFaults:
		b.WriteString("The test is broken or flaky, or its parallel runs share a file, a port " +
			"or a variable: try one worker.\n")
	case !f.IsRegression:
		if !f.IsShrunk {
			b.WriteString("Shrinking did not finish. ")
		}
		fmt.Fprintln(b, f.Reproduced)
		if f.File != "" {
			fmt.Fprintf(b, "Saved as a regression test: %s\n", f.File)
		}
	}
	if f.Recording != "" {
		fmt.Fprintf(b, "See what happened: lockstep explain %s\n", f.Recording)
	}
}

// MaxOutput is how many bytes of a run's output a report has at most.
const MaxOutput = 16 << 10

// tail is the end of a run's output.
func tail(output string) string {
	const maxLines = 60
	output = withoutFrameworkFrames(output)
	lines := strings.SplitAfter(output[max(len(output)-MaxOutput, 0):], "\n")
	end := strings.Join(lines[max(len(lines)-maxLines-1, 0):], "")
	if len(end) < len(output) {
		return "(earlier output omitted)\n" + end
	}
	return end
}

// count writes "1 fault" or "2 faults".
func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
