package lockstep

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func expectText(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q is missing in:\n%s", part, text)
	}
}

func canConnect(address string) bool {
	conn, err := net.Dial("tcp", address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

func orders(c *Cluster) Partition {
	for _, topic := range c.State().Topics {
		if topic.Name == "orders" {
			return topic.Partitions[0]
		}
	}
	return Partition{}
}

func TestKilledBrokerReturnsAtItsAddress(t *testing.T) {
	c := Start(t, "--topic=orders:1")
	expect(t, "bootstrap", c.Bootstrap(), strings.Join(c.Brokers(), ","))
	leader := orders(c).Leader
	killed := c.Kill("leader:orders/0")
	c.WaitForLeader("orders")
	address := c.Brokers()[leader-1]
	expect(t, "broker", c.State().Brokers[leader-1], Broker{leader, killed, address, "down"})
	expect(t, "it still leads", orders(c).Leader == leader, false)
	expect(t, "it listens", canConnect(address), false)
	c.Heal(killed)
	expect(t, "it listens again", canConnect(address), true)
	expect(t, "in-sync replicas", len(orders(c).ISR), 3)
	expectText(t, c.Recording(), "kind=kill")
}

func TestEachVerbInjectsItsFault(t *testing.T) {
	c := Start(t, "--topic=orders:1")
	r := Requests{API: "Produce", Client: "a&b", Topic: "orders", Count: 2}
	client := Requests{Client: "a&b"}
	for _, verb := range []struct {
		inject func()
		want   Fault
	}{
		{func() { c.LosePower("n2") }, Fault{Kind: "power-loss", Target: "n2", Size: 1}},
		{func() { c.Freeze("n2") }, Fault{Kind: "pause", Target: "n2"}},
		{func() { c.Cut("n1", Clients) }, Fault{Kind: "partition", Target: "n1", Peer: Clients}},
		{func() { c.Isolate("n3") }, Fault{Kind: "isolate", Target: "n3"}},
		{func() { c.StallClient("a&b") }, Fault{Kind: "stall-client", Requests: client}},
		{func() { c.CutClient("a&b") }, Fault{Kind: "cut-client", Requests: client}},
		{func() { c.ZombieClient("a&b") }, Fault{Kind: "zombie-client", Requests: client}},
		{func() { c.LoseResponses(r) }, Fault{Kind: "lose-response", Requests: r}},
		{func() { c.CountRequests(r) }, Fault{Kind: "count-requests", Requests: r}},
		{
			func() { c.FailRequests(r, "NOT_ENOUGH_REPLICAS") },
			Fault{Kind: "fail-request", Requests: r, Error: "NOT_ENOUGH_REPLICAS"},
		}, {
			func() { c.DelayRequests(r, time.Second) },
			Fault{Kind: "delay-request", Requests: r, Delay: Duration(time.Second)},
		},
	} {
		verb.inject()
		faults := c.State().Faults
		if len(faults) != 1 {
			t.Fatalf("%s: the active faults are %+v", verb.want.Kind, faults)
		}
		verb.want.Label = faults[0].Label
		expect(t, "fault", faults[0], verb.want)
		if verb.want.Client != "" {
			c.Heal(verb.want.Client)
		} else {
			c.Heal(verb.want.Label)
		}
	}
	expect(t, "active faults", len(c.State().Faults), 0)
}

func TestLeadersAndClocksMove(t *testing.T) {
	c := Start(t, "--topic=orders:1", "--time=manual")
	leader := orders(c).Leader
	c.MoveLeader("orders/0")
	expect(t, "it still leads", orders(c).Leader == leader, false)

	before := c.State()
	c.Advance(10 * time.Second)
	c.Jump(time.Hour)
	after := c.State()
	expect(t, "simulated time", time.Duration(after.Now-before.Now), 10*time.Second)
	expect(t, "wall clock", after.Clock.Sub(before.Clock), 10*time.Second)
	expectText(t, c.Recording(), "jump")

	c.Restart("n2")
	expectText(t, c.Recording(), "target=n2")
}

func TestClientsGetTheCAAndThePasswords(t *testing.T) {
	c := Start(t, "--brokers=1", "--tls", "--sasl=SCRAM-SHA-512", "--user=billing:secret")
	mechanism, user := c.SASL()
	expect(t, "SASL", mechanism+" "+user+" "+c.Password(user), "SCRAM-SHA-512 billing secret")
	conn, err := tls.Dial("tcp", c.Bootstrap(), c.TLSConfig())
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	expect(t, "TLS without --tls", Start(t, "--brokers=1").TLSConfig(), nil)
}

func TestClusterStopsWithItsTest(t *testing.T) {
	var c *Cluster
	t.Run("user", func(t *testing.T) { c = Start(t, "--brokers=1") })
	expect(t, "clean exit", c.process.ProcessState.Success(), true)
	expectText(t, c.Do("GET", "/state", nil, nil).Error(), "the cluster has ended")
}

// userTests end their test or their process, so each runs in a process of its own.
var userTests = map[string]struct {
	run        func(t *testing.T)
	output     string
	recordings int
}{
	"passes":       {func(t *testing.T) { Start(t) }, "PASS", 0},
	"fails":        {func(t *testing.T) { Start(t); t.Error("wrong sum") }, "wrong sum", 1},
	"panics":       {func(t *testing.T) { Start(t); panic("nil map") }, "nil map", 1},
	"unknown-node": {func(t *testing.T) { Start(t).Kill("n7") }, "no host", 1},
	"unknown-user": {func(t *testing.T) { Start(t).Password("a") }, `there is no user "a"`, 1},
	"wrong-flag":   {func(t *testing.T) { Start(t, "--brokers=99") }, "between 1 and 9", 0},
	"crash": {
		func(t *testing.T) { _ = Start(t).process.Process.Kill() }, "the cluster has ended", 0,
	},
	"no-program": {
		func(t *testing.T) { t.Setenv("LOCKSTEP", ""); t.Setenv("PATH", ""); Start(t) },
		"put lockstep on the PATH", 0,
	},
}

func TestFailedTestNamesItsCauseAndItsRecording(t *testing.T) {
	if name := os.Getenv("USER_TEST"); name != "" {
		userTests[name].run(t)
		return
	}
	for name, want := range userTests { // order: independent cases
		dir := t.TempDir()
		user := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		user.Env = append(os.Environ(), "USER_TEST="+name, "TMPDIR="+dir)
		output, err := user.CombinedOutput()
		expect(t, name+" passes", err == nil, name == "passes")
		expectText(t, string(output), want.output)
		files, _ := filepath.Glob(filepath.Join(dir, "lockstep-*.txt"))
		expect(t, name+": recordings", len(files), want.recordings)
		for _, file := range files {
			expectText(t, string(output), "lockstep replay "+file)
			mustRun(t, dir, program(), "verify", file)
		}
	}
}

func TestClusterExitsWithItsTestProcess(t *testing.T) {
	if os.Getenv("USER_TEST") != "" {
		fmt.Println(Start(t, "--brokers=1").Bootstrap())
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	user := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	user.Env = append(os.Environ(), "USER_TEST=waits", "TMPDIR="+t.TempDir())
	_, _ = user.StdinPipe()
	stdout, _ := user.StdoutPipe()
	if err := user.Start(); err != nil {
		t.Fatal(err)
	}
	var address string
	_, _ = fmt.Fscanln(stdout, &address)
	conn, err := net.Dial("tcp", address)
	_ = user.Process.Kill()
	_ = user.Wait()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	if _, err := conn.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("the broker has not closed its connection: %v", err)
	}
}
