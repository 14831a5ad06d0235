package manual

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

const (
	firstPort = 9092 // of lockstepd --dev
	devNodes  = 3
	devPorts  = 3 * devNodes // broker, controller and HTTP
	patience  = 5 * time.Minute
)

var seedsFlag = regexp.MustCompile(`--seeds \d+`)

// session runs commands as a reader of the README would, in the repository's root.
type session struct {
	owner *testing.T // stops the daemon when it ends
	bin   string     // GOBIN, and the first entry of PATH
	port  int        // stands in for firstPort
	ports *strings.Replacer
}

func newSession(t *testing.T) *session {
	port, err := harness.Ports(devPorts)
	if err != nil {
		t.Fatal(err)
	}
	s := &session{owner: t, bin: t.TempDir(), port: port}
	var pairs []string
	for i := range devPorts {
		pairs = append(pairs, fmt.Sprint(":", firstPort+i), fmt.Sprint(":", s.port+i))
	}
	s.ports = strings.NewReplacer(pairs...)
	return s
}

// run runs a command of the README, or a cheaper one with the same flags, and returns its output.
func (s *session) run(t *testing.T, command string) string {
	switch {
	case command == "make test": // CI runs it anyway
		return s.shell(t, "make -n test", 0)
	case command == "make run":
		recipe := s.shell(t, "make -n --no-print-directory run", 0)
		return s.shell(t, seedsFlag.ReplaceAllString(recipe, "--seeds 3"), 0)
	case strings.HasPrefix(command, "lockstepd --dev "):
		return s.startDaemon(t, strings.Fields(command)[1:])
	case strings.HasPrefix(command, "lockstep experiment "):
		return s.shell(t, seedsFlag.ReplaceAllString(command, "--seeds 2"), 0)
	case strings.HasPrefix(command, "lockstep explain "), strings.Contains(command, " --strict "):
		return s.shell(t, command, 1) // a violation
	case strings.Contains(command, "kcat "):
		if _, err := exec.LookPath("kcat"); err != nil && os.Getenv("CI") == "" {
			t.Skip("kcat is not installed")
		}
	}
	return s.shell(t, s.ports.Replace(command), 0)
}

func (s *session) shell(t *testing.T, command string, wantCode int) string {
	t.Helper()
	cmd := exec.Command("sh", "-c", command)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "GOBIN="+s.bin, "PATH="+s.bin+":"+os.Getenv("PATH"),
		// The profile of cmd/lockstep would have every dependency compiled again.
		"GOFLAGS="+os.Getenv("GOFLAGS")+" -pgo=off")
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != wantCode {
		t.Fatalf("%s: %v, want exit code %d\n%s", command, err, wantCode, output)
	}
	return string(output)
}

// startDaemon returns the log as soon as the last node is ready.
func (s *session) startDaemon(t *testing.T, args []string) string {
	cmd := exec.Command(s.bin+"/lockstepd", append(args, "--port", strconv.Itoa(s.port))...)
	cmd.Dir = s.owner.TempDir()
	daemon, err := harness.Start(cmd, filepath.Join(cmd.Dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	s.owner.Cleanup(daemon.Kill)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := daemon.AwaitReady(ctx, devNodes); err != nil {
		t.Fatal(err)
	}
	return daemon.Log()
}
