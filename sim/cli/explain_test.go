package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/apptest/timeline"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/schedule"
)

// recordRetry writes a recording in which a producer sends a record twice.
func recordRetry(t *testing.T, expected schedule.Expected) (file string) {
	s, err := schedule.ParseSchedule("seed 1\nfor 3s\nsettle 0s\ncluster brokers=1 voters=1\n" +
		"live brokers=a:1\ntopic name=t partitions=1 rf=1 min.isr=1\n")
	if err != nil {
		t.Fatal(err)
	}
	produce := client.ProduceOne(event.Partition{Topic: "t"}, 1, time.Second, 0, []string{"v"})
	frame := wire.AppendRequest(nil, produce, 1, "shop")
	for conn := range 2 {
		at := time.Duration(conn) * time.Second
		s.Inputs = append(s.Inputs, schedule.Input{Kind: schedule.Connect, At: at, Conn: conn, Broker: 1},
			schedule.Input{Kind: schedule.Request, At: at, Conn: conn, Frame: frame, Lost: conn == 0})
	}
	s.Expected = expected
	file = filepath.Join(t.TempDir(), "recording.txt")
	if err := os.WriteFile(file, []byte(s.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestExplainPrintsTheTimelineOfRealClients(t *testing.T) {
	file := recordRetry(t, schedule.Expected{})
	const want = "shop sends 1 record again after no response, without idempotence: " +
		"the log has duplicates, t-0@0..1"
	code, out, _ := call("explain", file)
	if code != 0 || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	_, out, _ = call("explain", file, "--json")
	var x explained
	if err := json.Unmarshal([]byte(out), &x); err != nil || len(x.Timeline) != 2 {
		t.Fatalf("%v:\n%s", err, out)
	}
	l := x.Timeline[1]
	if l.Kind != timeline.Duplicated || l.Offsets[0] != (timeline.Range{Topic: "t", Last: 1}) {
		t.Errorf("got %+v", l)
	}
}

func TestExplainOfARecordingSpeaksOnlyForTheCluster(t *testing.T) {
	code, out, _ := call("explain", recordRetry(t, schedule.Expected{}))
	out = strings.Join(strings.Fields(out), " ")
	if code != 0 || !strings.Contains(out, "the cluster's checkers found no violation") ||
		strings.Contains(out, "passed") || strings.Contains(out, "the test failed") ||
		strings.Contains(out, "warning") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestExplainShowsTheFailureOfTheTest(t *testing.T) {
	const failure = "order-1 has\n2 invoices\x1b"
	file := recordRetry(t, schedule.Expected{TestFailure: failure})
	code, out, _ := call("explain", file)
	if code != 0 || !strings.Contains(out, `the test failed: order-1 has\u000a2 invoices\u001b`) {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	_, out, _ = call("explain", file, "--json")
	var x explained
	err := json.Unmarshal([]byte(out), &x)
	if err != nil || x.TestFailure != failure || x.Verdict != "passed" {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestExplainWarnsOfAReplayThatDiffers(t *testing.T) {
	code, out, _ := call("explain", recordRetry(t, schedule.Expected{Digest: "0123456789abcdef"}))
	if code != 0 || !strings.Contains(out, "warning: the replay differs from the recorded run") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}
