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

func TestExplainPrintsTheTimelineOfRealClients(t *testing.T) {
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
	file := filepath.Join(t.TempDir(), "recording.txt")
	if err := os.WriteFile(file, []byte(s.String()), 0o600); err != nil {
		t.Fatal(err)
	}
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
