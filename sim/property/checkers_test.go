package property

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim"
)

var fewBrokers = sim.Checker{Name: "few-brokers", Start: func(c *sim.Check) {
	c.OnTurn(func(int32) { c.Expect(c.Cluster().ByID(4) == nil, "there is a broker 4") })
}}

// The test calls itself in a process of its own, where it must fail.
func TestRapidHonoursCustomCheckers(t *testing.T) {
	switch os.Getenv("LOCKSTEP_FAILING_CHECKER") {
	case "broken":
		CheckWith(t, time.Second, fewBrokers)
		return
	case "idle":
		CheckWith(t, time.Second, sim.Checker{Name: "idle", Start: func(*sim.Check) {}})
		return
	}
	dir := t.TempDir()
	fails := func(checker, checks, want string) {
		c := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$",
			"-rapid.seed=1", "-rapid.checks="+checks, "-rapid.shrinktime=1s")
		c.Dir, c.Env = dir, append(os.Environ(), "LOCKSTEP_FAILING_CHECKER="+checker)
		if out, err := c.CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			t.Fatalf("%s: %v, want %q in:\n%s", checker, err, want, out)
		}
	}
	fails("idle", "2", "checker idle compared nothing")
	fails("broken", "50", "few-brokers broken: there is a broker 4")

	names, _ := filepath.Glob(filepath.Join(dir, "testdata", "rapid", "*", "*.fail"))
	if len(names) != 1 {
		t.Fatalf("fail files: %v", names)
	}
	text, _ := os.ReadFile(names[0])
	s, err := ReadFailFile(string(text))
	if err != nil {
		t.Fatal(err)
	}
	if r := sim.Run(s, sim.RunOptions{}); r.Verdict() != sim.Broken {
		t.Errorf("without the checker's code, the fail file's schedule is %s", r.Verdict())
	}
	if r := sim.Run(sim.WithCheckers(s, fewBrokers), sim.RunOptions{}); r.Verdict() != sim.Violated {
		t.Errorf("with the checker, the fail file's schedule is %s", r.Verdict())
	}
}
