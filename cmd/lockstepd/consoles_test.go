package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// consoles runs the console producer and consumer as processes. A role is one of those two words.
type consoles struct {
	t       *testing.T
	server  string
	client  *kgo.Client
	admin   *kadm.Client
	program func(role string, args ...string) *exec.Cmd
}

// newConsoles starts a broker for the built-in tools.
func newConsoles(t *testing.T) consoles {
	return consolesOf(t, single(t, "--set", "group.initial.rebalance.delay.ms=0").addr())
}

func consolesOf(t *testing.T, server string) consoles {
	client := newClient(t, []string{server}, kgo.AllowAutoTopicCreation())
	builtIn := func(role string, args ...string) *exec.Cmd {
		return daemonCommand(t, append([]string{"kafka-console-" + role + ".sh"}, args...)...)
	}
	return consoles{t, server, client, kadm.NewClient(client), builtIn}
}

func (c consoles) command(role, flags string) *exec.Cmd {
	return c.program(role, append(strings.Fields(flags), "--bootstrap-server", c.server)...)
}

// run omits the warnings about old flags that Kafka's tools print to standard output.
func (c consoles) run(role, input, flags string) (code int, stdout, stderr string) {
	c.t.Helper()
	cmd := c.command(role, flags)
	var out, errs strings.Builder
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &out, &errs
	mustSucceed(c.t, cmd.Start())
	defer time.AfterFunc(patience, func() { _ = cmd.Process.Kill() }).Stop()
	_ = cmd.Wait() // the exit code has the result
	deprecation := regexp.MustCompile(`(?m)^(Warning:|Option) --\S+ is deprecated.*\n`)
	return cmd.ProcessState.ExitCode(), deprecation.ReplaceAllString(out.String(), ""), errs.String()
}

func (c consoles) produce(input, flags string) {
	c.t.Helper()
	if code, out, errs := c.run("producer", input, flags); code != exitOK || out != "" {
		c.t.Fatalf("producer %s: exit code %d: %s%s", flags, code, out, errs)
	}
}

func (c consoles) consume(want, flags string) {
	c.t.Helper()
	code, out, errs := c.run("consumer", "", flags)
	count := strings.Count(want, "\n") + strings.Count(want, ";")
	total := fmt.Sprintf("Processed a total of %d messages\n", count)
	if code != exitOK || out != want || !strings.Contains(errs, total) {
		c.t.Errorf("consumer %s: exit code %d: %s\n got %.300q\nwant %.300q",
			flags, code, errs, out, want)
	}
}

// fails expects exit code 1, and each text on standard error.
func (c consoles) fails(role, input, flags string, texts ...string) {
	c.t.Helper()
	code, _, errs := c.run(role, input, flags)
	for _, text := range texts {
		if code != exitFailed || !strings.Contains(errs, text) {
			c.t.Errorf("%s %s: exit code %d: %s\nwant: %s", role, flags, code, errs, text)
		}
	}
}

func (c consoles) write(r *kgo.Record) {
	c.t.Helper()
	mustSucceed(c.t, c.client.ProduceSync(deadline(c.t), r).FirstErr())
}

// createTopic takes configs in the form KEY=VALUE.
func (c consoles) createTopic(name string, partitions int32, configs ...string) {
	c.t.Helper()
	values := map[string]*string{}
	for _, pair := range configs {
		key, value, _ := strings.Cut(pair, "=")
		values[key] = &value
	}
	_, err := c.admin.CreateTopic(deadline(c.t), partitions, -1, values, name)
	mustSucceed(c.t, err)
}

func (c consoles) hasTopic(name string) bool {
	topics, err := c.admin.ListTopics(deadline(c.t))
	mustSucceed(c.t, err)
	return topics.Has(name)
}

// expectGroup takes the state and the sum of the offsets. It waits for "Stable". "Empty" must hold
// at once, because a member that did not leave would also expire.
func (c consoles) expectGroup(group, want string) {
	c.t.Helper()
	describe := func() string {
		groups, err := c.admin.ListGroups(deadline(c.t))
		mustSucceed(c.t, err)
		return fmt.Sprint(groups[group].State, " ", c.committed(group))
	}
	if strings.HasPrefix(want, "Stable") {
		eventually(c.t, group+" is "+want, func() bool { return describe() == want })
	} else if got := describe(); got != want {
		c.t.Errorf("group %s is %s, want %s", group, got, want)
	}
}

// runningConsole is a tool whose input and output are pipes.
type runningConsole struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *os.File
	lines  *bufio.Reader
	stderr strings.Builder
}

func (c consoles) start(role, flags string) *runningConsole {
	c.t.Helper()
	r := &runningConsole{t: c.t, cmd: c.command(role, flags)}
	stdout, toolsEnd, err := os.Pipe()
	mustSucceed(c.t, err)
	defer toolsEnd.Close()
	r.stdin, err = r.cmd.StdinPipe()
	mustSucceed(c.t, err)
	r.stdout, r.lines = stdout, bufio.NewReader(stdout)
	r.cmd.Stdout, r.cmd.Stderr = toolsEnd, &r.stderr
	mustSucceed(c.t, r.cmd.Start())
	kill := func() { _ = r.cmd.Process.Kill() }
	timer := time.AfterFunc(2*patience, kill)
	c.t.Cleanup(func() {
		timer.Stop()
		kill()
		stdout.Close()
	})
	return r
}

func (r *runningConsole) expectLine(want string) {
	r.t.Helper()
	if got, err := r.lines.ReadString('\n'); got != want {
		r.t.Fatalf("got %q, want %q: %v", got, want, err)
	}
}

// end sends a signal unless it is 0, and expects an exit code.
func (r *runningConsole) end(signal syscall.Signal, want int) (stderr string) {
	r.t.Helper()
	if signal != 0 {
		mustSucceed(r.t, r.cmd.Process.Signal(signal))
	}
	_ = r.cmd.Wait() // the exit code has the result
	if code := r.cmd.ProcessState.ExitCode(); code != want {
		r.t.Errorf("exit code %d, want %d: %s", code, want, &r.stderr)
	}
	return r.stderr.String()
}

// numberLines has the numbers from first to end, which it excludes.
func numberLines(first, end int) string {
	var text strings.Builder
	for n := first; n < end; n++ {
		fmt.Fprintln(&text, n)
	}
	return text.String()
}
