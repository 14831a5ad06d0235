package sim

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Each file of testdata/schedules once showed a bug, of the core or of a checker. Its first lines say which.
func TestSchedulesInWhichBugsWereFoundPass(t *testing.T) {
	files, err := filepath.Glob("testdata/schedules/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no schedules: %v", err)
	}
	for _, name := range files {
		t.Run(filepath.Base(name), func(t *testing.T) {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			s, err := schedule.ParseSchedule(string(text))
			if err != nil {
				t.Fatal(err)
			}
			want := run.Passed
			if s.Expected.Outcome == run.Inconclusive.String() {
				want = run.Inconclusive // its metadata forks, and most checkers stop
			}
			if r := run.Run(s, run.RunOptions{}); r.Verdict() != want {
				t.Errorf("%s: %s\n%s", r.Verdict(), r.Reason(), r.Stack)
			}
		})
	}
}

// What live clients did is in a file. Its run is the same each time, and breaks no promise.
func TestRecordingsReplay(t *testing.T) {
	files, err := filepath.Glob("testdata/live/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no recordings: %v", err)
	}
	for _, name := range files {
		s, err := schedule.ParseSchedule(readText(t, name))
		if err != nil {
			t.Fatal(err)
		}
		first, second := run.Run(s, run.RunOptions{}), run.Run(s, run.RunOptions{Unchecked: true})
		if first.Digest != second.Digest || first.Verdict() != run.Passed {
			t.Errorf("%s: %s %s, digests %x and %x", name, first.Verdict(), first.Reason(), first.Digest, second.Digest)
		}
	}
}

// A stranger who breaks a schedule reads in its first lines what it protects.
func TestSchedulesSayWhatTheyProtect(t *testing.T) {
	schedules, err := filepath.Glob("testdata/schedules/*.txt")
	if err != nil || len(schedules) == 0 {
		t.Fatalf("no schedules: %v", err)
	}
	for _, name := range schedules {
		text := readText(t, name)
		if !strings.HasPrefix(text, "# ") || regexp.MustCompile(`^# \d+ faults?`).MatchString(text) {
			t.Errorf("%s does not begin with what it protects", name)
		}
		for _, m := range regexp.MustCompile(`\bMutant ([A-Z]\d+)`).FindAllStringSubmatch(text, -1) {
			if found, _ := filepath.Glob("mutant/" + m[1] + "-*.patch"); len(found) != 1 {
				t.Errorf("%s: no mutant %s", name, m[1])
			}
		}
	}
}

func TestSchedulesThatMutantsNameAreThere(t *testing.T) {
	patches, err := filepath.Glob("mutant/*.patch")
	if err != nil || len(patches) == 0 {
		t.Fatalf("no mutants: %v", err)
	}
	for _, name := range patches {
		for _, m := range regexp.MustCompile(`sim/(testdata/schedules/\S+\.txt)`).FindAllStringSubmatch(readText(t, name), -1) {
			if _, err := os.Stat(m[1]); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func readText(t *testing.T, name string) string {
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
