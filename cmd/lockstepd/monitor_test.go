package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// httpOf is where a node serves metrics and health, as its log says.
func httpOf(p *proc) string {
	p.awaitLog("metrics on http://")
	return regexp.MustCompile(`metrics on (http://[^/]+)/`).FindStringSubmatch(p.logged())[1]
}

func get(t *testing.T, url string) (code int, body string) {
	t.Helper()
	client := http.Client{Timeout: patience}
	resp, err := client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// value finds a sample among the metrics, by its name and labels.
func value(metrics, sample string) string {
	for line := range strings.SplitSeq(metrics, "\n") {
		if rest, ok := strings.CutPrefix(line, sample+" "); ok {
			return rest
		}
	}
	return "none"
}

// What a node tells of its clients is what they did.
func TestMetricsSayWhatClientsDid(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "http.listeners=127.0.0.1:0")
	client := newClient(t, addrs([]*proc{p}), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	createTopic(t, client, 2, 1, "1")
	for range 7 {
		if err := client.ProduceSync(deadline(t), &kgo.Record{Topic: topic, Partition: 1, Value: []byte("x")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	var committed kadm.Offsets
	committed.AddOffset(topic, 1, 3, -1)
	if err := kadm.NewClient(client).CommitAllOffsets(deadline(t), "readers", committed); err != nil {
		t.Fatal(err)
	}
	_, all := get(t, httpOf(p)+"/metrics")
	for sample, want := range map[string]string{ // order: each alone
		`kafka_server_brokertopicmetrics_messagesin_total{topic="events"}`:                         "7",
		`kafka_server_brokertopicmetrics_failedproducerequests_total{topic="events"}`:              "0",
		`kafka_topic_partition_current_offset{partition="1",topic="events"}`:                       "7",
		`kafka_topic_partitions{topic="events"}`:                                                   "2",
		`kafka_consumergroup_current_offset{consumergroup="readers",partition="1",topic="events"}`: "3",
		`kafka_consumergroup_lag{consumergroup="readers",partition="1",topic="events"}`:            "4",
		`kafka_controller_kafkacontroller_activecontrollercount`:                                   "1",
		`kafka_server_raftmetrics_current_state{current_state="leader"}`:                           "1",
		`kafka_server_replicamanager_underreplicatedpartitions`:                                    "0",
	} {
		if got := value(all, sample); got != want {
			t.Errorf("%s is %s, not %s", sample, got, want)
		}
	}
}

// A node that a rolling restart must not stop yet says so, with its reasons, and so does one that leaves.
func TestHealthSaysWhyNot(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, longSession+"http.listeners=127.0.0.1:0\n")
	client := newClient(t, addrs(nodes))
	createTopic(t, client, 1, 3, "2")
	awaitFullISR(t, kadm.NewClient(client), 3)
	at := httpOf(nodes[0])
	for _, probe := range []string{"/livez", "/startupz", "/readyz", "/healthz/restart-safe"} {
		eventually(t, probe+" is well", func() bool {
			code, body := get(t, at+probe)
			return code == http.StatusOK && strings.TrimSpace(body) == `{"ok":true}`
		})
	}
	if code := nodes[2].terminate(); code != exitOK {
		t.Fatalf("exit code %d", code)
	}
	eventually(t, "a second node must not stop", func() bool {
		code, body := get(t, at+"/healthz/restart-safe")
		var h struct {
			OK      bool
			Reasons []string
		}
		if code != http.StatusServiceUnavailable || json.Unmarshal([]byte(body), &h) != nil {
			return false
		}
		// Both reasons last as long as the node is down, whichever controller is active.
		reasons := strings.Join(h.Reasons, "\n")
		return strings.Contains(reasons, "would have 1 replicas in sync, and min.insync.replicas is 2") &&
			strings.Contains(reasons, "the metadata quorum would have 1 of 3 voters")
	})
	if code, body := get(t, at+"/readyz"); code != http.StatusOK {
		t.Errorf("the others serve: %d %s", code, body)
	}
}

// A port that is taken is no reason not to start.
func TestNodeStartsWithoutItsHTTPPort(t *testing.T) {
	t.Parallel()
	first := single(t, "--set", "http.listeners=127.0.0.1:0")
	taken := strings.TrimPrefix(httpOf(first), "http://")
	second := single(t, "--set", "http.listeners="+taken)
	second.awaitLog(fmt.Sprintf("cannot serve metrics and health checks over HTTP: listen tcp %s: bind: address already in use", taken))
}
