package kafkatest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// failing is a test that has failed.
type failing struct {
	testing.TB
	logged  strings.Builder
	cleanup []func()
}

func (f *failing) Failed() bool                   { return true }
func (f *failing) Cleanup(c func())               { f.cleanup = append(f.cleanup, c) }
func (f *failing) Logf(format string, all ...any) { fmt.Fprintf(&f.logged, format+"\n", all...) }

func TestFailedTestLeavesItsRecording(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	f := &failing{TB: t}
	Start(f, Topic("orders", 1)).Kill("leader:orders/0")
	for _, c := range f.cleanup {
		c()
	}
	found := regexp.MustCompile(`lockstep replay (\S+)`).FindStringSubmatch(f.logged.String())
	if found == nil {
		t.Fatalf("nobody is told where the recording is: %s", &f.logged)
	}
	text, err := os.ReadFile(found[1])
	if err != nil {
		t.Fatal(err)
	}
	s, err := schedule.ParseSchedule(string(text))
	if err != nil {
		t.Fatal(err)
	}
	if r := run.Run(s, run.RunOptions{}); len(s.Faults) != 1 || r.Surprise() != "" {
		t.Errorf("%d faults, %s", len(s.Faults), r.Surprise())
	}
	if got := s.Expected.TestFailure; got != t.Name() {
		t.Errorf("the recording names the failure %q", got)
	}
}

// The test runs itself again, and panics there.
func TestPanickingTestLeavesItsRecording(t *testing.T) {
	const panics = "KAFKATEST_PANICS"
	if os.Getenv(panics) != "" {
		Start(t, Brokers(1))
		panic("as a test does that goes wrong")
	}
	again := exec.Command(os.Args[0], "-test.run=^TestPanickingTestLeavesItsRecording$")
	again.Env = append(os.Environ(), panics+"=yes", "TMPDIR="+t.TempDir())
	out, err := again.CombinedOutput()
	found := regexp.MustCompile(`lockstep replay (\S+)`).FindSubmatch(out)
	if err == nil || found == nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if _, err := os.Stat(string(found[1])); err != nil {
		t.Error(err)
	}
}

// A program that uses the package has a client already, perhaps of another version.
func TestPackageBringsNoClient(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(out), "lockstep/sim/run\n") {
		t.Errorf("the list is not that of this package:\n%s", out)
	}
	if client := regexp.MustCompile(`.*/(kgo|kadm|sarama|kafka-go)\n`).FindString(string(out)); client != "" {
		t.Errorf("it brings %s", client)
	}
}
