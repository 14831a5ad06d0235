package appfuzz

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/lockstep/lockstep/internal/apptest/timeline"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Reporter knows more about a failed run than its recording does.
type Reporter interface {
	// Explain adds the instances' lines to the run's timeline, and selects the lines about the
	// record that the failure names.
	Explain(t timeline.Timeline) (merged, fate timeline.Timeline)
	// WriteHTML writes the report of a failure, with its recording and the merged timeline.
	WriteHTML(w io.Writer, f *Failure, s *schedule.Schedule, merged timeline.Timeline) error
}

// MaxKept is how many bytes of a run's output are kept.
const MaxKept = 64 << 20

// Omission stands in an output where more than MaxKept bytes would be.
const Omission = "\n(output omitted: it exceeds 64 MiB)\n"

// KeepFiles writes the recordings, outputs and reports of the failures into a directory, by default
// the temporary one. It also replays each recording for the failure's Timeline.
func (r *Result) KeepFiles(dir string) (err error) {
	for _, f := range r.Failures() {
		err = errors.Join(err, f.keepFiles(dir))
	}
	return err
}

func (f *Failure) keepFiles(dir string) (err error) {
	keep := func(name *string, pattern, text string) {
		var writeErr error
		*name, writeErr = writeTemp(dir, pattern, text)
		err = errors.Join(err, writeErr)
	}
	var lines timeline.Timeline
	if recording := f.outcome.Recording; recording != nil {
		recording.Expected.TestFailure = f.Reason
		lines, err = timeline.Of(recording, nil)
		keep(&f.Recording, "lockstep-recording-*.txt", recording.String())
	}
	if reporter := f.outcome.Reporter; reporter != nil {
		lines, f.Fate = reporter.Explain(lines)
		keep(&f.OutputFile, "lockstep-output-*.txt", strings.Join(lines.Strings(), "\n")+"\n")
		var page strings.Builder
		err = errors.Join(err, reporter.WriteHTML(&page, f, f.outcome.Recording, lines))
		keep(&f.Report, "lockstep-report-*.html", page.String())
	} else if f.outcome.Output != f.Output {
		keep(&f.OutputFile, "lockstep-output-*.txt", f.outcome.Output)
	}
	f.Timeline = lines.Highlights()
	return err
}

// writeTemp writes a new file, and returns its name.
func writeTemp(dir, pattern, text string) (name string, err error) {
	file, err := os.CreateTemp(dir, pattern)
	if err != nil {
		return "", err
	}
	_, err = file.WriteString(text)
	if err = errors.Join(err, file.Close()); err != nil {
		return "", fmt.Errorf("%s: %w", file.Name(), err)
	}
	return file.Name(), nil
}
