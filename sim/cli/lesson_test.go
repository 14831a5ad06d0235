package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// lessonFile is a lesson of one's own. Its run shows that broker 1 leads.
func lessonFile(t *testing.T, shows string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "mine.txt")
	text := "lesson: Mine\r\nschedule:\r\nseed 1\r\nfor 3s\r\nsettle 1m\r\n" +
		"topic name=orders partitions=1 rf=3 min.isr=2 segment.bytes=1048576 replicas=1,2,3\r\n" +
		"producer interval=250ms\r\n\r\nat 1s:\r\nshows: " + shows + "\r\nBroker {leader} leads.\r\n"
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestALessonIsComparedWithItsRun(t *testing.T) {
	if code, out, err := call("lesson", lessonFile(t, "leader = 1")); code != exitOK || !strings.Contains(out, "mine: ") || !strings.Contains(out, "\n1s\nBroker 1 leads.\n") {
		t.Errorf("exit code %d: %s%s", code, out, err)
	}
	code, out, _ := call("lesson", lessonFile(t, "leader = 2"), "--json")
	var played []playedLesson
	if err := json.Unmarshal([]byte(out), &played); err != nil || code != 1 || len(played) != 1 {
		t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	if want := "at 1s: leader of orders-0 at 1s = 2, and the run has 1"; len(played[0].Wrong) != 1 || played[0].Wrong[0] != want {
		t.Errorf("%q", played[0].Wrong)
	}
	if code, _, err := call("lesson", lessonFile(t, "leeder = 2")); code != exitUsage || !strings.Contains(err, `mine, line 10: no run has "leeder"`) {
		t.Errorf("exit code %d: %s", code, err)
	}
	if code, _, err := call("lesson", "no-such-lesson"); code != exitUsage || !strings.Contains(err, "neither a lesson nor a file") {
		t.Errorf("exit code %d: %s", code, err)
	}
}

func TestLessonsAndTheirFactsAreListed(t *testing.T) {
	if code, out, _ := call("lesson"); code != exitOK || strings.Count(out, "\n") != 19 || !strings.Contains(out, "01-replicas") {
		t.Errorf("exit code %d: %s", code, out)
	}
	if code, out, _ := call("lesson", "--facts"); code != exitOK || !strings.Contains(out, "high watermark") {
		t.Errorf("exit code %d: %s", code, out)
	}
	if _, out, _ := call("lesson", "1", "--facts"); !strings.Contains(out, "isr of orders-0  ") {
		t.Error(out)
	}
}
