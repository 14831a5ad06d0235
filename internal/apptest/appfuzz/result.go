package appfuzz

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/apptest/timeline"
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
	Sweep    *Coverage      `json:"sweep,omitempty"`
	Warnings []Warning      `json:"warnings,omitempty"`
	// Outdated are regression files that did not fail, but with a fault that hit in none of the
	// runs.
	Outdated []string `json:"outdatedFiles,omitempty"`
	Failure  *Failure `json:"failure,omitempty"`
	// Further are the failures after the first one, each with another cause.
	Further []*Failure `json:"furtherFailures,omitempty"`
	// Known has the known causes by their file or text, and how many runs failed like each.
	Known map[string]int `json:"knownFailures,omitempty"`
	// SeedsWithoutFaults passed, but none of their faults began. Seeds does not count them.
	SeedsWithoutFaults int `json:"seedsWithoutFaults,omitempty"`
	Restarts           int `json:"restarts,omitempty"` // of instances that exited
	// Exits counts those exits by their reason. Reasons that differ only in numbers count as one.
	Exits map[string]int `json:"exitReasons,omitempty"`
	// Records were the input of the runs with faults. No instance has acknowledged the refused ones.
	Records int `json:"records,omitempty"`
	Refused int `json:"refusedRecords,omitempty"`
	// Missed are faults that did not begin, because no signal would have reached the application.
	Missed int `json:"missedSignals,omitempty"`
}

// addRun counts what the application did in the run of a seed, a sweep or a regression file.
func (r *Result) addRun(run *run) {
	r.addWarnings(run)
	r.Restarts, r.Missed = r.Restarts+len(run.Exits), r.Missed+run.Missed
	r.Records, r.Refused = r.Records+run.Records, r.Refused+run.Refused
	for _, e := range run.Exits {
		reason := e.Reason
		for known := range r.Exits { // order: at most one is alike
			if symptomOf(known) == symptomOf(reason) {
				reason = known
			}
		}
		r.Exits[reason]++
	}
}

// Failures are the first failure and the further ones.
func (r *Result) Failures() []*Failure {
	if r.Failure == nil {
		return nil
	}
	return append([]*Failure{r.Failure}, r.Further...)
}

// Failure is the smallest failed run.
type Failure struct {
	Seed         uint64      `json:"seed"`
	Point        string      `json:"point,omitempty"`       // of the sweep
	OtherPoints  []string    `json:"otherPoints,omitempty"` // that failed in the same way
	Reason       string      `json:"reason"`
	Faults       []string    `json:"faults"` // as lines of a regression file
	FaultsBefore int         `json:"faultsBeforeShrinking,omitempty"`
	IsShrunk     bool        `json:"shrunk"` // the shrinker finished
	Reproduced   Rate        `json:"reproduced,omitzero"`
	File         string      `json:"file,omitempty"`
	IsRegression bool        `json:"regression"` // File existed before
	Recording    string      `json:"recording,omitempty"`
	Output       string      `json:"output"`               // its end
	OutputFile   string      `json:"outputFile,omitempty"` // has all of it
	Report       string      `json:"report,omitempty"`     // an HTML file
	OtherSeeds   []uint64    `json:"otherSeeds,omitempty"` // that failed with the same cause
	Restarts     int         `json:"restarts,omitempty"`   // of instances that exited by themselves
	Exits        []Exit      `json:"exits,omitempty"`
	Refused      int         `json:"refusedRecords,omitempty"`
	Dir          string      `json:"runDirectory,omitempty"` // with the input
	ReplayRuns   int         `json:"replayRuns,omitempty"`   // that File asks for
	KnownBug     *LibraryBug `json:"knownBug,omitempty"`
	Sweep        *Coverage   `json:"-"` // for the report; may be nil
	// Fate is what happened to the record that Reason names.
	Fate timeline.Timeline `json:"fate,omitempty"`
	// Timeline is the lines of the recording's timeline that most likely explain the failure.
	Timeline timeline.Timeline `json:"timeline,omitempty"`

	outcome Outcome
	cause   cause
	isFlaky bool // the first runs, without faults, have passed
}

// Rate is how many of some runs failed.
type Rate struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
	// FailedOtherwise are further runs that failed, but with another symptom.
	FailedOtherwise int `json:"failedOtherwise,omitempty"`
}

func (r Rate) String() string {
	if r.Runs == 0 {
		return "It was not run again, so it may not reproduce."
	}
	text := fmt.Sprintf("It failed again in %d of %s.", r.Failed, count(r.Runs, "run"))
	if r.FailedOtherwise > 0 {
		text += fmt.Sprintf(" %s failed in another way.", count(r.FailedOtherwise, "run"))
	}
	return text
}

// String is the report for the user. Without a failure, its last line is the verdict.
func (r *Result) String() string {
	var b strings.Builder
	if r.Sweep != nil {
		b.WriteString(r.Sweep.String())
	}
	r.writeCounts(&b)
	for _, w := range r.Warnings {
		b.WriteString(w.String())
	}
	for _, name := range slices.Sorted(maps.Keys(r.Known)) {
		fmt.Fprintf(&b, "known: %s explains %s\n", name, count(r.Known[name], "failure"))
	}
	if r.Failure == nil {
		return b.String() + r.lastLine()
	}
	for i, f := range r.Failures() {
		if len(r.Further) > 0 {
			fmt.Fprintf(&b, "\nFailure %d of %d: ", i+1, len(r.Further)+1)
		}
		f.write(&b)
	}
	return b.String()
}

func (r *Result) writeCounts(b *strings.Builder) {
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(r.Injected)) {
		kinds = append(kinds, fmt.Sprintf("%d %s", r.Injected[kind], kind))
	}
	if kinds != nil && r.Failure == nil {
		fmt.Fprintf(b, "faults: %s\n", strings.Join(kinds, ", "))
	}
	if r.Refused > 0 && r.Failure == nil {
		fmt.Fprintf(b, "no instance acknowledged %d of %s, which is allowed during faults\n",
			r.Refused, count(r.Records, "record"))
	}
}

func (r *Result) lastLine() string {
	var buts, parts []string
	if len(r.Warnings) > 0 {
		buts = append(buts, count(len(r.Warnings), "warning"))
	}
	if n := sum(r.Known); n > 0 {
		buts = append(buts, count(n, "known failure"))
	}
	verdict := string(r.Verdict)
	if buts != nil {
		verdict += " with " + strings.Join(buts, " and ")
	}
	if parts = []string{count(r.Replayed, "regression file")}; r.Sweep != nil {
		points, pairs := r.Sweep.Points.Reached, r.Sweep.Pairs.Reached
		parts = append(parts, count(points, "point"), count(pairs, "pair"))
	}
	text := verdict + ": " + strings.Join(parts, ", ")
	if r.Seeds > 0 || r.Replayed == 0 && r.Sweep == nil { // only the faults of seeds are counted
		text += fmt.Sprintf(" and %s with %s", count(r.Seeds, "seed"), count(sum(r.Injected), "fault"))
	}
	return text + "\n"
}

func sum(counts map[string]int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}

func (f *Failure) write(b *strings.Builder) {
	hasNoFault := len(f.Faults) == 0 && !f.IsRegression
	switch {
	case hasNoFault:
		fmt.Fprintf(b, "the test fails without any fault: %s\n", f.Reason)
	case f.IsRegression:
		fmt.Fprintf(b, "the test fails with %s: %s\n", f.File, f.Reason)
	case f.Point != "":
		fmt.Fprintf(b, "the point \"%s\" fails: %s\n", f.Point, f.Reason)
	default:
		fmt.Fprintf(b, "seed %d fails with %s (%d before shrinking): %s\n",
			f.Seed, count(len(f.Faults), "fault"), f.FaultsBefore, f.Reason)
	}
	for _, line := range f.Faults {
		fmt.Fprintf(b, "    %s\n", line)
	}
	if bug := f.KnownBug; bug != nil {
		fmt.Fprintf(b, "This looks like the known bug %s: %s.\n    %s\n    Workaround: %s\n"+
			"    To accept it, pass --known %[1]s, "+
			"or save the line \"known %[1]s\" as a regression file.\n",
			bug.Name, bug.Summary, bug.Link, bug.Workaround)
	}
	output := strings.TrimRight(f.Output, "\r\n")
	if output != "" && output != f.Reason && f.Fate == nil { // a fate says more, in fewer lines
		b.WriteString("Its output:\n")
		for line := range strings.SplitSeq(output, "\n") {
			fmt.Fprintf(b, "    %s\n", strings.TrimRight(line, "\r"))
		}
	}
	writeLines(b, "What happened to the record:", f.Fate)
	writeLines(b, "From the timeline of this run:", f.Timeline)
	if f.Restarts > 0 {
		fmt.Fprintf(b, "Instances exited by themselves and were restarted: %s\n",
			count(f.Restarts, "time"))
	}
	for _, e := range f.Exits[max(len(f.Exits)-shownExits, 0):] {
		fmt.Fprintf(b, "    %s: %s\n", e.Instance, e.Reason)
	}
	if f.Refused > 0 {
		fmt.Fprintf(b, "No instance acknowledged %s.\n", count(f.Refused, "record"))
	}
	if len(f.OtherSeeds) > 0 {
		fmt.Fprintf(b, "Seeds that failed in the same way with such faults: %s\n",
			strings.Trim(fmt.Sprint(f.OtherSeeds), "[]"))
	}
	if len(f.OtherPoints) > 0 {
		fmt.Fprintf(b, "Points that failed in the same way: %s\n", some(f.OtherPoints, fewPlaces))
	}
	switch {
	case hasNoFault && f.isFlaky:
		b.WriteString("Other runs without a fault passed, so this failure depends on timing: the " +
			"test or the application has a race, or a timeout that is too short for a busy machine.\n")
	case hasNoFault && f.outcome.Reporter != nil:
		b.WriteString("The application fails even without a fault, or it does not do what --app " +
			"expects of it. If its parallel runs share a file or a port, try one worker.\n")
	case hasNoFault:
		b.WriteString("The test is broken or flaky, or its parallel runs share a file, a port " +
			"or a variable: try one worker.\n")
	case !f.IsRegression && (f.File != "" || f.KnownBug == nil):
		if !f.IsShrunk {
			b.WriteString("Shrinking did not finish. ")
		}
		fmt.Fprintln(b, f.Reproduced)
		if f.File != "" {
			fmt.Fprintf(b, "Saved as a regression test: %s\n", f.File)
			fmt.Fprintf(b, "A replay runs it up to %s, to miss the bug at most once in 20 replays.\n",
				count(f.ReplayRuns, "time"))
		}
	}
	for _, file := range [][2]string{
		{"All output:", f.OutputFile}, {"Open in a browser:", f.Report},
		{"The run's directory, with its input:", f.Dir},
		{"See what happened: lockstep explain", f.Recording},
	} {
		if file[1] != "" {
			fmt.Fprintln(b, file[0], file[1])
		}
	}
}

// shownExits is how many of the last exits a summary has. The report and the JSON have all.
const shownExits = 5

func writeLines(b *strings.Builder, title string, t timeline.Timeline) {
	if len(t) > 0 {
		fmt.Fprintln(b, title)
	}
	for _, line := range t.Strings() {
		fmt.Fprintf(b, "  %s\n", line)
	}
}

// maxShown is how many bytes of a run's output a report has at most.
const maxShown = 16 << 10

// tail is the end of a run's output.
func tail(output string) string {
	const maxLines = 60
	output = withoutFrameworkFrames(output)
	lines := strings.SplitAfter(output[max(len(output)-maxShown, 0):], "\n")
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
