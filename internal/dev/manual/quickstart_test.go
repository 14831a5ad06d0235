//go:build unix

package manual

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// A tutorial has commands in blocks of sh. A block of text right after one is a part of its output.
var tutorialBlock = regexp.MustCompile("(?s)```sh\n(.*?)```\n(?:```text\n(.*?)\n```)?")

func parseTutorial(t *testing.T, page string) (steps []step) {
	for _, m := range tutorialBlock.FindAllStringSubmatch(page, -1) {
		steps = append(steps, step{m[1], strings.FieldsFunc(m[2], func(r rune) bool { return r == '\n' })})
	}
	if len(steps) == 0 || len(steps) != strings.Count(page, "```sh") {
		t.Fatalf("%d blocks of commands were understood", len(steps))
	}
	return steps
}

// tutorial runs steps in an empty directory, as a reader would.
type tutorial struct {
	t   *testing.T
	dir string
	env []string
}

func newTutorial(t *testing.T) *tutorial {
	s := newSession(t)
	s.shell(t, "go install ./cmd/...", 0)
	dir := t.TempDir()
	return &tutorial{t, dir, append(os.Environ(), "PATH="+s.bin+":"+os.Getenv("PATH"), "TMPDIR="+dir)}
}

// run returns what is wrong with a step, or nothing. Its background processes end with the test.
func (u *tutorial) run(s step, wantCode int) string {
	cmd := exec.Command("sh", "-e", "-c", s.command)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = u.dir, u.env, &syscall.SysProcAttr{Setpgid: true}
	output, err := cmd.CombinedOutput()
	if cmd.Process != nil && strings.Contains(s.command, " &\n") {
		u.t.Cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }) // they may have ended
	}
	if cmd.ProcessState.ExitCode() != wantCode {
		return fmt.Sprintf("%s%v, want exit code %d:\n%s", s.command, err, wantCode, output)
	}
	if line := missingLine(string(output), s.output); line != "" {
		return fmt.Sprintf("%slacks the line %q:\n%s", s.command, line, output)
	}
	return ""
}

func (s step) shows(text string) bool { return strings.Contains(strings.Join(s.output, "\n"), text) }

// onFreePorts replaces the ports 909N and 919N.
func onFreePorts(t *testing.T, page string) string {
	first, err := harness.Ports(30)
	if err != nil {
		t.Fatal(err)
	}
	tens := first/10 + 1
	return strings.NewReplacer(":909", fmt.Sprint(":", tens), ":919", fmt.Sprint(":", tens+1)).
		Replace(page)
}

func TestQuickstartWorks(t *testing.T) {
	u := newTutorial(t)
	for _, s := range parseTutorial(t, onFreePorts(t, read(t, "docs/quickstart.md"))) {
		wantCode, until := 0, time.Now()
		if s.shows("is down") || s.shows("broken") {
			wantCode = 1
		}
		if strings.HasPrefix(s.command, "lockstepd status") { // a reader is slower than this test
			s.command = strings.TrimSpace(s.command) + " --max-disk-use 100\n"
			until = until.Add(patience)
		}
		wrong := u.run(s, wantCode)
		for ; wrong != "" && time.Now().Before(until); wrong = u.run(s, wantCode) {
			time.Sleep(100 * time.Millisecond)
		}
		if wrong != "" {
			log, _ := os.ReadFile(filepath.Join(u.dir, "node2.log")) // the node may not have started
			t.Fatalf("%s\nnode2.log:\n%s", wrong, log)
		}
	}
}
