package cli

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fullDisk takes some bytes and then no more.
type fullDisk struct{ room int }

func (f *fullDisk) Write(b []byte) (int, error) {
	if len(b) > f.room {
		return 0, errors.New("no space left on device")
	}
	f.room -= len(b)
	return len(b), nil
}

func TestLostOutputIsAFailure(t *testing.T) {
	for _, args := range [][]string{
		{"replay", "--seed", "5", "--length", "1s", "--json"},
		{"fuzz", "--seeds", "1", "--length", "1s", "--no-canary", "--json"},
		{"promises"}, {"help"},
	} {
		for _, room := range []int{0, 20} {
			var stderr bytes.Buffer
			p := &program{out: &fullDisk{room}, err: &stderr, ctx: context.Background()}
			if code := p.main(args); code != exitUsage || !strings.Contains(stderr.String(), "the output is incomplete: no space left") {
				t.Errorf("%v with room for %d bytes: exit code %d: %s", args, room, code, stderr.String())
			}
		}
	}
}

// What a long run comes to would be lost if its file turned out to be in no folder at the end.
func TestFilesAreTriedBeforeTheRun(t *testing.T) {
	nowhere := filepath.Join(t.TempDir(), "nothing", "file")
	for _, args := range [][]string{
		{"serve", "--port", "0", "--record"}, {"shrink", "--seed", "1", "--out"}, {"rebuild", "--out"},
		{"report", "--seed", "1", "--out"}, {"replay", "--seed", "1", "--metrics"},
	} {
		code, out, err := call(append(args, nowhere)...)
		if code != exitUsage || out != "" || !strings.Contains(err, "no such file") {
			t.Errorf("%v: exit code %d: %s%s", args, code, out, err)
		}
	}
	file := filepath.Join(t.TempDir(), "file")
	if err := checkWritable(file); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("the trial leaves a file")
	}
	if err := os.WriteFile(file, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(file); checkWritable(file) != nil || err != nil || string(text) != "old" {
		t.Errorf("it was old, and is %q", text)
	}
}

// ^C ends a run of hours, and nothing is said of what the rest would have shown.
func TestInterruptedRunsEnd(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	file := filepath.Join(t.TempDir(), "long.txt")
	_, text, _ := call("replay", "--seed", "1", "--length", "100h", "--schedule")
	if err := os.WriteFile(file, []byte(text+"outcome passed\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"replay", "verify", "shrink", "explain"} {
		var out bytes.Buffer
		p := &program{out: &out, err: t.Output(), ctx: ctx}
		if code := p.main([]string{command, file}); code != exitInterrupted || strings.Contains(out.String(), "true") {
			t.Errorf("%s: exit code %d: %s", command, code, &out)
		}
	}
}

func TestScheduleIsReadAsWindowsSavesIt(t *testing.T) {
	_, text, _ := call("replay", "--seed", "5", "--length", "1s", "--schedule")
	var utf16 []byte
	for _, unit := range "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") {
		utf16 = append(utf16, byte(unit), byte(unit>>8))
	}
	for name, saved := range map[string]string{ // order: each alone
		"Notepad":    "\xef\xbb\xbf" + strings.ReplaceAll(text, "\n", "\r\n"),
		"PowerShell": string(utf16),
	} {
		file := filepath.Join(t.TempDir(), "schedule.txt")
		if err := os.WriteFile(file, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, again, stderr := call("replay", file, "--schedule"); code != exitOK || again != text {
			t.Errorf("%s: exit code %d: %s", name, code, stderr)
		}
	}
}

func TestExperimentHelpNamesTheExperiments(t *testing.T) {
	code, out, stderr := call("experiment", "--help")
	if code != exitOK || !strings.Contains(out, "availability") || stderr != "" {
		t.Errorf("exit code %d: %s%s", code, out, stderr)
	}
}
