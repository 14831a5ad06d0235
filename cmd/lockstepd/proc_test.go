package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// patience is how long a test waits for what must happen. It is no promise of speed: a busy machine takes its time.
const patience = 60 * time.Second

// eventually polls until cond holds, less often as the wait gets longer.
func eventually(t *testing.T, what string, cond func() bool) {
	t.Helper()
	began := time.Now()
	for ; !cond(); time.Sleep(min(5*time.Millisecond+time.Since(began)/10, 100*time.Millisecond)) {
		if time.Since(began) > patience {
			t.Fatalf("waited %v in vain: %s", patience, what)
		}
	}
}

// proc is a lockstepd with a directory of its own: one process at a time, but it may be started again.
type proc struct {
	t    *testing.T
	name string
	dir  string // its working directory; the data is in data()
	args []string
	env  []string // in addition to that of the test

	logFile string           // of all starts
	process *harness.Process // the latest; nil before the first start
}

// quickSession are settings that make a killed broker's session end soon.
var quickSession = []string{
	"--set", "broker.session.timeout.ms=1000", "--set", "broker.heartbeat.interval.ms=200",
}

// newProc makes a node in a directory of its own. The log is shown if the test fails.
func newProc(t *testing.T, name string, args ...string) *proc {
	t.Helper()
	p := &proc{t: t, name: name, dir: t.TempDir(), args: args}
	p.logFile = filepath.Join(t.TempDir(), "log")
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			t.Logf("the log of %s:\n%s", name, p.wholeLog())
		}
	})
	return p
}

// single starts a node on free ports and waits until it is ready.
func single(t *testing.T, args ...string) *proc {
	t.Helper()
	listeners := "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"
	p := newProc(t, "single", append([]string{"--set", listeners}, args...)...)
	p.start()
	p.awaitReady()
	return p
}

// devCluster starts lockstepd --dev on free ports and waits until all its nodes are ready.
func devCluster(t *testing.T, nodes int, args ...string) *proc {
	t.Helper()
	port := freePorts(t, 3*nodes)[0] // broker, controller and HTTP
	p := newProc(t, "dev", append(args, "--dev", fmt.Sprint(nodes), "--port", fmt.Sprint(port))...)
	p.start()
	mustSucceed(t, p.process.AwaitReady(deadline(t), nodes))
	return p
}

func (p *proc) data() string { return filepath.Join(p.dir, "lockstep-data") }

// start runs the daemon; it must not be running.
func (p *proc) start() {
	p.t.Helper()
	cmd := daemonCommand(p.t, p.args...)
	cmd.Dir, cmd.Stdout = p.dir, io.Discard // the log must go to stderr
	cmd.Env = append(cmd.Environ(), p.env...)
	var err error
	p.process, err = harness.Start(cmd, p.logFile)
	mustSucceed(p.t, err)
}

// logged is what the process has logged since its last start.
func (p *proc) logged() string { return p.process.Log() }

func (p *proc) wholeLog() string {
	log, _ := os.ReadFile(p.logFile) // it is missing before the first start
	return string(log)
}

func (p *proc) running() bool { return p.process.Running() }

// awaitLog waits for text in the log.
func (p *proc) awaitLog(text string) {
	p.t.Helper()
	mustSucceed(p.t, p.process.AwaitLog(deadline(p.t), text, 1))
}

func (p *proc) awaitReady() {
	p.t.Helper()
	mustSucceed(p.t, p.process.AwaitReady(deadline(p.t), 1))
}

var readyLine = regexp.MustCompile(`ready on ([0-9a-f.:\[\]]+:[0-9]+)`)

// addr is the broker's address, once it is ready.
func (p *proc) addr() string {
	m := readyLine.FindStringSubmatch(p.logged())
	if m == nil {
		p.t.Fatalf("%s is not ready", p.name)
	}
	return m[1]
}

// kill ends the process as kill -9 does, if it runs.
func (p *proc) kill() { p.process.Kill() }

// terminate asks the process to end and returns its exit code.
func (p *proc) terminate() int {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	return p.awaitExit()
}

// format says of the node's empty log directories that they are meant to be.
func (p *proc) format() {
	p.t.Helper()
	cmd := daemonCommand(p.t, "format", "--ignore-formatted", "--config", "server.properties")
	cmd.Dir = p.dir
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "Formatted ") {
		p.t.Fatalf("lockstepd format: %v: %s", err, out)
	}
}

func (p *proc) signal(s os.Signal) {
	p.t.Helper()
	if err := p.process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		p.t.Fatal(err)
	}
}

func (p *proc) awaitExit() int {
	p.t.Helper()
	eventually(p.t, p.name+" ends", func() bool { return !p.running() })
	return p.process.ExitCode()
}

// freePorts reserves n consecutive ports until the test ends.
func freePorts(t *testing.T, n int) (ports []int) {
	t.Helper()
	first, err := harness.Ports(n)
	mustSucceed(t, err)
	t.Cleanup(func() { harness.ReleasePorts(first, n) })
	for i := range n {
		ports = append(ports, first+i)
	}
	return ports
}

// newCluster makes n nodes, brokers and voters all, from a server.properties each.
func newCluster(t *testing.T, n int, extra string) []*proc {
	t.Helper()
	ports := freePorts(t, 2*n)
	var voters []string
	for i := range n {
		voters = append(voters, fmt.Sprintf("%d@127.0.0.1:%d", i+1, ports[n+i]))
	}
	var nodes []*proc
	for i := range n {
		p := newProc(t, fmt.Sprintf("node %d", i+1), "--config", "server.properties")
		text := fmt.Sprintf("node.id=%d\nlisteners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d\ncontroller.quorum.voters=%s\n%s",
			i+1, ports[i], ports[n+i], strings.Join(voters, ","), extra)
		write(t, filepath.Join(p.dir, "server.properties"), text)
		nodes = append(nodes, p)
	}
	startAll(nodes)
	return nodes
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func addrs(nodes []*proc) (all []string) {
	for _, p := range nodes {
		all = append(all, p.addr())
	}
	return all
}
