package cli

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestCtlFailsRequestsAndCountsThem(t *testing.T) {
	file := filepath.Join(t.TempDir(), "recording.txt")
	s := startServing(t, "--topic", "orders", "--record", file)
	c, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(s.notice.Brokers, ",")...))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s.ctl("fail-request", "Produce", "INVALID_RECORD", "--client", "kgo", "--topic", "orders")
	s.ctl("zombie-client", "other")
	s.ctl("delay-request", "Fetch", "5s", "--count", "-1")
	err = c.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr()
	s.ctl("wait", "hits", "fail-request/0")
	if hits := s.ctl("hits", "fail-request/0"); hits != "1\n" || !errors.Is(err, kerr.InvalidRecord) {
		t.Errorf("%q hits, and the producer got %v", hits, err)
	}
	if out := s.ctl("heal"); out != "over: zombie-client other\nover: delay-request Fetch by 5s\n" {
		t.Error(out)
	}
	s.ctl("lose-request", "EndTxn")
	s.ctl("throttle-request", "Fetch", "2s")
	s.ctl("evict-member", "Heartbeat")
	s.ctl("hide-topic", "--topic", "other")
	if out := s.ctl("heal"); out != "over: lose-request EndTxn\n"+
		"over: throttle-request Fetch by 2s\n"+
		"over: evict-member Heartbeat\nover: hide-topic Metadata on other\n" {
		t.Error(out)
	}
	s.ctl("stop")
	s.end()
	last := lastObject(t, "replay", file, "--quiet", "--json")
	if last["surprise"] != nil || last["verdict"] != "passed" {
		t.Errorf("the replay of the recording: %v", last)
	}
}
