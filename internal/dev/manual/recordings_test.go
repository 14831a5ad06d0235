package manual

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

var textFile = regexp.MustCompile(`[\w./-]+\.txt\b`)

// namedRecordings returns the recordings that a page links to, or passes to a command.
func namedRecordings(page string) (names []string) {
	for _, name := range textFile.FindAllString(page, -1) {
		name = strings.TrimPrefix(name, "../") // a link starts in docs/, a command in the root
		text, _ := os.ReadFile(path.Join(root, name))
		if strings.Contains(string(text), "\nlive ") {
			names = append(names, name)
		}
	}
	return names
}

// replayDifference returns the reason for which lockstep explain would warn about a recording.
func replayDifference(t *testing.T, recording string) string {
	t.Helper()
	s, err := schedule.ParseSchedule(recording)
	if err != nil {
		t.Fatal(err)
	}
	return run.Run(s, run.RunOptions{}).Surprise()
}

func TestEveryRecordingOfTheManualReplaysAsRecorded(t *testing.T) {
	for _, page := range append(docsPages(t), "README.md", "CONTRIBUTING.md") {
		for _, name := range namedRecordings(read(t, page)) {
			if difference := replayDifference(t, read(t, name)); difference != "" {
				t.Errorf("%s names %s, whose replay differs: %s", page, name, difference)
			}
		}
	}
}

func TestRecordingOfAnotherBuildIsFound(t *testing.T) {
	const name = "sim/testdata/live/java.txt"
	const page = "[a](../" + name + ") examples/lost-write.txt bug.txt\n    $ lockstep explain " + name
	if got := namedRecordings(page); len(got) != 2 || got[0] != name || got[1] != name {
		t.Errorf("recordings: %q, want %s twice", got, name)
	}
	if replayDifference(t, read(t, name)+"digest 0123456789abcdef\n") == "" {
		t.Error("a recording with another digest replays as recorded")
	}
}
