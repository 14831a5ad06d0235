package cli

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/serve"
	"github.com/twmb/franz-go/pkg/kgo"
)

// served is a cluster that lockstep serve runs in this process.
type served struct {
	t      *testing.T
	notice serve.Notice
	stop   context.CancelFunc
	code   chan int
}

func startServing(t *testing.T, args ...string) *served {
	t.Helper()
	return startServingFrom(t, nil, args...)
}

func startServingFrom(t *testing.T, in io.Reader, args ...string) *served {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir()) // other clusters of this machine are not found there
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	s := &served{t: t, stop: cancel, code: make(chan int, 1)}
	r, w := io.Pipe()
	go func() {
		p := &program{in: in, out: w, err: t.Output(), ctx: ctx}
		s.code <- p.main(append([]string{"serve", "--port", "0"}, args...))
		w.Close()
	}()
	if err := json.NewDecoder(r).Decode(&s.notice); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *served) ctl(args ...string) string {
	s.t.Helper()
	code, out, stderr := call(append([]string{"ctl"}, args...)...)
	if code != exitOK {
		s.t.Fatalf("ctl %v: exit code %d: %s", args, code, stderr)
	}
	return out
}

func (s *served) end() {
	s.t.Helper()
	select {
	case code := <-s.code:
		if code != exitOK {
			s.t.Errorf("exit code %d", code)
		}
	case <-time.After(10 * time.Second):
		s.t.Fatal("it did not end")
	}
}

func TestServedClusterIsSteeredAndItsRecordingReplays(t *testing.T) {
	file := filepath.Join(t.TempDir(), "recording.txt")
	s := startServing(t, "--topic", "orders:2", "--record", file)
	c, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(s.notice.Brokers, ",")...), kgo.MetadataMinAge(50*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	produce := func(n int) {
		t.Helper()
		for range n {
			r := &kgo.Record{Topic: "orders", Value: []byte("v")}
			if err := c.ProduceSync(t.Context(), r).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	produce(5)
	s.ctl("kill", "leader:orders/0")
	s.ctl("wait", "leader", "orders")
	if out := s.ctl("state"); !strings.Contains(out, "down") || !strings.Contains(out, "fault kill/0") {
		t.Errorf("a broker is dead, and the state is\n%s", out)
	}
	produce(5)
	s.ctl("heal")
	s.ctl("wait", "well")
	if out := s.ctl("records"); out != "10 records acknowledged, 0 lost\n" {
		t.Error(out)
	}
	c.Close()
	s.ctl("stop")
	s.end()
	last := lastObject(t, "replay", file, "--quiet", "--json")
	if last["surprise"] != nil || last["verdict"] != "passed" {
		t.Errorf("the replay of the recording: %v", last)
	}
	if left, _ := filepath.Glob(filepath.Join(os.TempDir(), "lockstep-serve-*", "*")); len(left) > 0 {
		t.Errorf("it left %v behind", left)
	}
}

// An operator's faults are about a partition, a controller or the cluster.
func TestEachFaultOfAnOperatorIsAVerb(t *testing.T) {
	s := startServing(t, "--topic", "orders:2")
	for want, args := range map[string][]string{ // order: each alone
		"recreate-topic for 1m0s":      {"recreate-topic", "--size", "1"},
		"update-features for 1m0s":     {"update-features"},
		"reassign leader:orders/0 for": {"reassign", "orders/0"},
		"reset n1 n2\n":                {"reset", "n1", "n2"},
	} {
		if out := s.ctl(args...); !strings.HasPrefix(out, want) {
			t.Errorf("ctl %v: %s", args, out)
		}
	}
	_, _, refused := call("ctl", "elect-leader", "n2")
	if !strings.Contains(refused, "it needs a partition") {
		t.Error(refused)
	}
	s.ctl("heal")
	s.ctl("heal") // nothing is left, which is what was wanted
	s.ctl("stop")
	s.end()
}

func TestInterruptedWaitEnds(t *testing.T) {
	s := startServing(t, "--brokers", "1", "--time", "manual")
	ctx, cancel := context.WithCancel(t.Context())
	p := &program{out: io.Discard, err: t.Output(), ctx: ctx}
	code := make(chan int, 1)
	go func() { code <- p.main([]string{"ctl", "wait", "group", "--group", "g", "--timeout", "1h"}) }()
	cancel()
	if is := <-code; is != exitInterrupted {
		t.Errorf("exit code %d", is)
	}
	if _, _, refused := call("ctl", "state", "--at", s.notice.Brokers); !strings.Contains(refused, `address as "control"`) {
		t.Errorf("at a broker: %s", refused)
	}
	s.ctl("stop", "--at", strings.TrimPrefix(s.notice.Control, "http://"))
	s.end()
	if _, _, refused := call("ctl", "state", "--at", s.notice.Control); !strings.Contains(refused, "no cluster responds at") {
		t.Error(refused)
	}
}

func TestInterruptedServeEndsWithItsRecording(t *testing.T) {
	file := filepath.Join(t.TempDir(), "recording.txt")
	s := startServing(t, "--brokers", "1", "--record", file, "--time", "manual")
	s.ctl("advance", "2s")
	s.stop()
	s.end()
	if text, err := os.ReadFile(file); err != nil || !strings.Contains(string(text), "\nfor 2") {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestOnlyItsUserCanReadARecording(t *testing.T) {
	atEnd, replaced := filepath.Join(t.TempDir(), "end.txt"), filepath.Join(t.TempDir(), "old.txt")
	if err := os.WriteFile(replaced, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	s := startServing(t, "--brokers", "1", "--record", atEnd, "--time", "manual")
	s.ctl("record", replaced)
	s.stop()
	s.end()
	for _, file := range []string{atEnd, replaced} {
		if info, err := os.Stat(file); err != nil {
			t.Error(err)
		} else if info.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %v", file, info.Mode())
		}
	}
}

// A test that is killed cannot end its cluster.
func TestAttachedClusterEndsWithItsInput(t *testing.T) {
	in, parent := io.Pipe()
	s := startServingFrom(t, in, "--brokers", "1", "--attached")
	s.ctl("state")
	parent.Close()
	s.end()
}

func TestServeAndCtlNameWhatIsWrong(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, taken, _ := net.SplitHostPort(l.Addr().String())
	t.Setenv("TMPDIR", t.TempDir())
	for want, args := range map[string][]string{
		"between 1 and 9":                 {"serve", "--brokers", "10"},
		"port " + taken + " for broker 1": {"serve", "--port", taken},
		"the highest port is 65535":       {"serve", "--port", "65534"},
		"must be wall, manual or":         {"serve", "--time", "never"},
		"not a number of partitions":      {"serve", "--topic", "a:b"},
		"min.insync.replicas":             {"serve", "--port", "0", "--set", "min.insync.replicas=none"},
		"no broker has the key colour":    {"serve", "--set", "colour=blue"},
		"a character other than":          {"serve", "--port", "0", "--topic", "a b"},
		"10001 partitions":                {"serve", "--port", "0", "--topic", "a:10001"},
		"4 replicas on 3 brokers":         {"serve", "--port", "0", "--topic", "a", "--set", "default.replication.factor=4"},
		"no cluster is running":           {"ctl", "state"},
		"no verb \"fly\"":                 {"ctl", "fly"},
		"kill takes 1 argument":           {"ctl", "kill"},
		"cut takes 2 arguments":           {"ctl", "cut", "n1"},
	} {
		code, _, stderr := call(args...)
		if code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%v: exit code %d: %s", args, code, stderr)
		}
	}
}

func TestNoticeOfAKilledClusterIsTakenAway(t *testing.T) {
	s := startServing(t, "--brokers", "1")
	dead := serve.Notice{Control: "http://127.0.0.1:1", PID: 1}
	if _, err := dead.Leave(); err != nil {
		t.Fatal(err)
	}
	s.ctl("state") // finds the one that runs
	if left := serve.Notices(); len(left) != 1 || left[0] != s.notice {
		t.Errorf("left are %v", left)
	}
	s.ctl("stop")
	s.end()
}
