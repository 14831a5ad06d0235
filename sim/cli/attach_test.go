package cli

import (
	"context"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/serve"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// requestCounter implements serve.Observer.
type requestCounter struct{ requests int }

func (c *requestCounter) OnRequest(*simrun.Live, int32, []byte) []serve.Fault {
	c.requests++
	return nil
}

func (c *requestCounter) OnHealAll()   {}
func (c *requestCounter) OnHit(string) {}

func startTestRun(t *testing.T) (*testRun, *requestCounter) {
	t.Helper()
	seen := new(requestCounter)
	flags := serveFlags{brokers: 3, topics: []string{"orders:1", "audit:1"}}
	flags.security, _ = flags.secured.open() // there are no flags to reject
	r, err := startRun(flags, appfuzz.Trial{Seed: 7, Observer: seen})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = r.close() })
	return r, seen
}

func mustAttach(t *testing.T, r *testRun, wanted attachRequest) *runCluster {
	t.Helper()
	c, release, err := r.attach(&wanted)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return c
}

func sendRequest(t *testing.T, c *runCluster) {
	t.Helper()
	conn, err := net.Dial("tcp", c.server.Brokers()[0])
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, _ = conn.Write(new(kmsg.RequestFormatter).AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 1))
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
}

func TestEachAttachedClusterIsFreshAndHasTheRunsFaults(t *testing.T) {
	r, seen := startTestRun(t)
	main := r.main.notice
	first := mustAttach(t, r, attachRequest{Topics: []string{"orders:4"}})
	state, err := first.server.State()
	if err != nil || first.notice.Brokers != main.Brokers || first.notice.Seed != 7 {
		t.Fatalf("%+v, %v", first.notice, err)
	}
	partitions := map[string]int{}
	for _, topic := range state.Topics {
		partitions[topic.Name] = len(topic.Partitions)
	}
	if partitions["orders"] != 4 || partitions["audit"] != 1 {
		t.Errorf("partitions: %v", partitions)
	}
	other := mustAttach(t, r, attachRequest{})
	if other.notice.Brokers == main.Brokers || other.notice.Control == main.Control {
		t.Errorf("two clusters share addresses: %+v", other.notice)
	}
	sendRequest(t, first)
	sendRequest(t, other)
	_, _ = first.server.Heal("")
	sendRequest(t, first) // triggers no fault
	if response, err := http.Post(main.Control+"/failed", "", nil); err == nil {
		response.Body.Close()
	}
	_, _ = first.server.Stop()
	next := mustAttach(t, r, attachRequest{})
	sendRequest(t, next)
	recording, err := r.close()
	if next == first || next.notice.Brokers != main.Brokers || seen.requests != 3 {
		t.Errorf("%d requests; %+v", seen.requests, next.notice)
	}
	if err != nil || recording.Options.Topic("orders").Partitions != 4 {
		t.Errorf("the recording is not that of the failed test: %v\n%s", err, recording)
	}
}

func TestAttachingKeepsAClusterThatIsInUse(t *testing.T) {
	r, _ := startTestRun(t)
	used := r.main
	sendRequest(t, used)
	_, _, err := r.attach(&attachRequest{Topics: []string{"other:1"}})
	if err == nil || !strings.Contains(err.Error(), "without --topic other:1") {
		t.Errorf("a topic that the cluster lacks: %v", err)
	}
	if mustAttach(t, r, attachRequest{Topics: []string{"orders:1"}}) != used {
		t.Error("the cluster was replaced under its client")
	}
}

func TestServeUnderTestUsesTheRun(t *testing.T) {
	r, _ := startTestRun(t)
	t.Setenv("LOCKSTEP_SEED", "7")
	t.Setenv("LOCKSTEP_CONTROL", r.main.notice.Control)
	file := t.TempDir() + "/run.txt"
	ended, cancel := context.WithCancel(t.Context())
	cancel() // as by ^C
	_, out, stderr := callIn(ended, "serve", "--port=0", "--topic=own:2", "--record", file)
	recording, _ := os.ReadFile(file)
	if !strings.Contains(out, r.main.notice.Brokers) || !strings.Contains(string(recording), "name=own") {
		t.Errorf("%s%s%s", out, stderr, recording)
	}
	for flag, want := range map[string]string{
		"--time=manual": "cannot be used under lockstep test", "--set=num.partitions=x": "num.partitions",
	} {
		if _, _, stderr := callIn(ended, "serve", "--port=0", flag); !strings.Contains(stderr, want) {
			t.Errorf("%s: %s", flag, stderr)
		}
	}
	if err := r.main.server.Wait(t.Context(), serve.Condition{For: "well"}); err != nil {
		t.Errorf("a rejected request has left the run without a cluster: %v", err)
	}
}
