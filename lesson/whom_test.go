package lesson

import (
	"os"
	"strings"
	"testing"
)

func TestWriterReaderAndTapeAreSynonyms(t *testing.T) {
	for look, want := range map[string]string{ // order: each alone
		"Writer": "producer", "reader": "consumer", "tape": "timeline", "producer 1": "producer",
	} {
		text := strings.NewReplacer("Broker 1", look, "{acked}", "{acked of writer 1}",
			"lost ≥ 1", "stale of Reader < 2s").Replace(small)
		l, err := Parse("small", text)
		if err != nil {
			t.Fatal(err)
		}
		if goal := l.Task.Goals[0].String(); l.Steps[0].Look != want ||
			goal != "stale of consumer 1 < 2.0 s" {
			t.Errorf("look %q became %q; the goal is %q", look, l.Steps[0].Look, goal)
		}
	}
}

func TestTheTeachingGuideListsEachLessonByItsTitle(t *testing.T) {
	guide, err := os.ReadFile("../docs/teaching.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range All() {
		if row := "| `" + l.ID + "` | " + l.Title + " |"; !strings.Contains(string(guide), row) {
			t.Errorf("docs/teaching.md lacks %s", row)
		}
	}
}
