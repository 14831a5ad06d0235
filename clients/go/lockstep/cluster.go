// Package lockstep gives a test a simulated Kafka cluster, and lets the test inject faults.
//
//	cluster := lockstep.Start(t, "--topic=orders:3")
//	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Brokers()...))
//	…
//	cluster.Kill("leader:orders/0")
//	cluster.WaitForLeader("orders")
//
// The cluster runs in the program lockstep: $LOCKSTEP, or the one on the PATH. So this module has
// no dependencies, and changes no version in an application's go.mod. Under "lockstep test" the
// cluster has the faults of that run.
//
// A node is named n1, n2 and so on, or by its role: controller, leader:orders/0, follower:orders/0.
//
// Every method but Do reports an error with t.Fatal, so call them from the test's goroutine.
package lockstep

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// Cluster is a Kafka cluster for one test.
type Cluster struct {
	t       testing.TB
	process *exec.Cmd
	stderr  bytes.Buffer // complete after process.Wait
	client  http.Client
	notice  notice
}

// notice is the line that lockstep serve prints.
type notice struct {
	Brokers   string
	Control   string
	UnderTest bool
	Security  security
}

// Start starts a cluster that stops with the test. If the test fails, its recording is kept.
//
// The flags are those of "lockstep serve", such as "--brokers=1", "--topic=orders:3",
// "--set=min.insync.replicas=1" and "--tls".
func Start(t testing.TB, flags ...string) *Cluster {
	t.Helper()
	// go test reuses a result until a variable that the test has read changes. Only the child
	// process needs these, but a result from outside this run of lockstep test must not count.
	for _, name := range []string{"LOCKSTEP_SEED", "LOCKSTEP_CONTROL", "KAFKA_BOOTSTRAP_SERVERS"} {
		_ = os.Getenv(name)
	}
	// The control API is on loopback: this transport uses no proxy, and leaves no goroutine.
	c := &Cluster{t: t, client: http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	c.must(c.start(flags))
	t.Cleanup(c.stop)
	return c
}

func (c *Cluster) start(flags []string) error {
	program := os.Getenv("LOCKSTEP")
	if program == "" {
		program = "lockstep"
	}
	c.process = exec.Command(program, "serve", "--attached", "--port=0")
	c.process.Args = append(c.process.Args, flags...)
	c.process.Stderr = &c.stderr
	// The cluster exits when this pipe closes, so it does not outlive a test that is killed.
	if _, err := c.process.StdinPipe(); err != nil {
		return err
	}
	stdout, err := c.process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := c.process.Start(); err != nil {
		return fmt.Errorf("cannot run %s: %w; put lockstep on the PATH, or set $LOCKSTEP to its "+
			"absolute path", program, err)
	}
	line, _ := bufio.NewReader(stdout).ReadBytes('\n') // a partial line is not valid JSON
	if json.Unmarshal(line, &c.notice) != nil {
		c.kill()
		return fmt.Errorf("%s serve did not start: %s%s", program, line, &c.stderr)
	}
	return nil
}

// Brokers returns the address of each broker.
func (c *Cluster) Brokers() []string { return strings.Split(c.notice.Brokers, ",") }

// Bootstrap returns the value for bootstrap.servers.
func (c *Cluster) Bootstrap() string { return c.notice.Brokers }

// Control returns the URL of the control API.
func (c *Cluster) Control() string { return c.notice.Control }

// Do sends a request to the control API, which GET /openapi.json describes. The body is encoded as
// JSON. A *string as result gets the response's text, and any other pointer its decoded JSON. Both
// may be nil. Any goroutine may call Do.
func (c *Cluster) Do(method, path string, body, result any) error {
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			return err
		}
	}
	request, err := http.NewRequest(method, c.notice.Control+path, &encoded)
	if err != nil {
		return err
	}
	response, err := c.client.Do(request)
	if err != nil {
		return fmt.Errorf("the cluster has ended: %w", err)
	}
	defer response.Body.Close()
	return decode(response, result)
}

func decode(response *http.Response, result any) error {
	data, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		failure := struct{ Error string }{response.Status}
		_ = json.Unmarshal(data, &failure) // otherwise the status is the message
		return errors.New(failure.Error)
	}
	switch result := result.(type) {
	case nil:
		return nil
	case *string:
		*result = string(data)
		return nil
	}
	return json.Unmarshal(data, result)
}

func (c *Cluster) must(err error) {
	if err != nil {
		c.t.Helper()
		c.t.Fatalf("lockstep: %v", err)
	}
}

// stop stops the cluster. The recording of a failed test goes to lockstep test, or into a file.
func (c *Cluster) stop() {
	hasFailed := c.t.Failed() || isPanicking()
	if hasFailed && c.notice.UnderTest {
		_ = c.Do("POST", "/failed", nil, nil) // the next request reports a cluster that has ended
	}
	var recording string
	if err := c.Do("POST", "/stop", nil, &recording); err != nil {
		c.kill()
		c.t.Errorf("lockstep: %v\n%s", err, &c.stderr)
		return
	}
	if err := c.process.Wait(); err != nil {
		c.t.Errorf("lockstep: serve failed: %v\n%s", err, &c.stderr)
	}
	if hasFailed && !c.notice.UnderTest {
		c.keep(recording)
	}
}

func (c *Cluster) kill() {
	_ = c.process.Process.Kill() // it may have exited
	_ = c.process.Wait()
}

func (c *Cluster) keep(recording string) {
	file, err := os.CreateTemp("", "lockstep-*.txt")
	if err == nil {
		file.Close()
		err = os.WriteFile(file.Name(), []byte(recording), 0o600)
	}
	if err != nil {
		c.t.Logf("lockstep: there is no recording: %v", err)
		return
	}
	c.t.Logf("see what happened in the cluster with: lockstep explain %[1]s or "+
		"lockstep replay %[1]s", file.Name())
}

// isPanicking reports whether a panic runs the calling cleanup. Such a test counts as failed only
// after its cleanups.
func isPanicking() bool {
	stack := make([]uintptr, 64)
	for _, pc := range stack[:runtime.Callers(1, stack)] {
		if runtime.FuncForPC(pc-1).Name() == "runtime.gopanic" {
			return true
		}
	}
	return false
}
