package apprun

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/internal/apptest/timeline"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/scheduler"
)

// journal has what the instances print and what happens to them, with the times of the cluster's
// timeline. Any goroutine may use it.
type journal struct {
	console *console // may be nil

	mu      sync.Mutex
	syncAt  time.Time         // by the wall clock
	synced  scheduler.Instant // the same moment in the simulation
	latest  scheduler.Instant // of now
	notes   []note
	size    int
	printed []sighting // ids on standard output that the run has not taken yet
}

// note is a line of the journal.
type note struct {
	timeline.Note
	ids    []id
	isData bool // it is the application's output or acknowledgement, and no message
}

// alarming matches a line of a log that may explain a failure.
var alarming = regexp.MustCompile(`(?i)error|exception|panic|fatal|fail`)

// setClock tells the journal the simulation's time, which lags on a busy machine.
func (j *journal) setClock(now scheduler.Instant) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.syncAt, j.synced = time.Now(), now
}

// now never goes back, and stays near the last time that the simulation has told.
func (j *journal) now() scheduler.Instant {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.latest = max(j.latest, j.synced.Add(min(time.Since(j.syncAt), 2*tick)))
	return j.latest
}

// event adds something that happens to an instance.
func (j *journal) event(actor, text string, isNotable bool) {
	j.add(note{Note: timeline.Note{
		T: j.now(), Actor: actor, Kind: timeline.Instance, Text: text, IsNotable: isNotable,
	}})
}

// print adds a line that a process has printed. The ids of a line with a stream are its result.
func (j *journal) print(actor, text string, ids []id, stream string) {
	n := note{ids: ids, isData: stream != "" && ids != nil}
	n.Note = timeline.Note{
		T: j.now(), Actor: actor, Kind: timeline.Log, Text: text,
		IsNotable: !n.isData && alarming.MatchString(text),
	}
	j.add(n)
	if n.isData {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.printed = append(j.printed, sighting{at: n.T, stream: stream, offset: -1, ids: ids})
	}
}

func (j *journal) add(n note) {
	const overhead = 100 // bytes of a note without its text
	if j.console != nil && !n.isData && (n.Kind == timeline.Log || n.IsNotable) {
		j.console.show(&n)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	wasFull := j.size > appfuzz.MaxKept
	switch j.size += overhead + len(n.Text); {
	case j.size <= appfuzz.MaxKept || n.Kind != timeline.Log:
		j.notes = append(j.notes, n)
	case !wasFull:
		n.Text, n.IsNotable = strings.TrimSpace(appfuzz.Omission), true
		j.notes = append(j.notes, n)
	}
}

func (j *journal) takePrinted() (all []sighting) {
	j.mu.Lock()
	defer j.mu.Unlock()
	all, j.printed = j.printed, nil
	return all
}

func (j *journal) all() []note {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.notes)
}

// messages returns the lines that the processes have printed, without their data.
func (j *journal) messages() string {
	var b strings.Builder
	for _, n := range j.all() {
		if n.Kind == timeline.Log && !n.isData {
			b.WriteString(n.Actor + ": " + n.Text + "\n")
		}
	}
	return b.String()
}

func (j *journal) lastMessage() string {
	lines := strings.Split(strings.TrimSpace(j.messages()), "\n")
	return safetext.Line(lines[len(lines)-1])
}
