package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReplayWritesWhatPrometheusWouldHaveScraped(t *testing.T) {
	file := filepath.Join(t.TempDir(), "run.om")
	code, out, problem := call("replay", "--seed", "7", "--length", "10s", "--quiet", "--metrics", file)
	if code != exitOK {
		t.Fatalf("exit code %d: %s%s", code, out, problem)
	}
	text, err := os.ReadFile(file)
	if err != nil || !strings.HasSuffix(string(text), "# EOF\n") {
		t.Fatalf("%v, and it ends in %q", err, text[max(0, len(text)-20):])
	}
	// A series has its samples together, in the order of time.
	series, last, seen, samples := "", "", map[string]bool{}, map[string]int{}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") || strings.HasPrefix(line, "kafka_network_requestmetrics_totaltimems") {
			continue // a histogram has several lines a sample
		}
		fields := strings.Fields(line[strings.LastIndexByte(line, '}')+1:])
		name := line[:strings.LastIndexByte(line, '}')+1]
		if name == series && fields[1] <= last || name != series && seen[name] {
			t.Fatalf("out of order: %s", line)
		}
		series, last, seen[name] = name, fields[1], true
		samples[name]++
	}
	for _, want := range []string{
		`kafka_controller_kafkacontroller_activecontrollercount{instance="node-1",job="lockstep"}`,
		`kafka_server_replicamanager_underreplicatedpartitions{instance="node-2",job="lockstep"}`,
	} {
		if samples[want] < 10 {
			t.Errorf("%d samples of %s", samples[want], want)
		}
	}
}
