package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

func TestATopicRequestMayArriveTwice(t *testing.T) {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	running := &harness.Node{Addr: broker.ListenAddrs()[0], Process: &harness.Process{}}
	c := &cluster{dir: t.TempDir(), nodes: []*node{{Node: running}}}
	for range 2 {
		if err := c.createTopics(t.Context(), []string{topic}, 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.deleteTopics(t.Context(), []string{topic, topic}, 0); err != nil {
		t.Fatal(err)
	}
	c.hasTopic = true
	if err := c.deleteTopic(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestARowDoesNotReuseAnEarlierTopic(t *testing.T) {
	c := &cluster{dir: t.TempDir()}
	left := filepath.Join(c.dir, "node-1", "data", topic+"-0")
	if err := os.MkdirAll(left, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := c.createTopic(t.Context(), &row{}); err == nil || !strings.Contains(err.Error(), left) {
		t.Errorf("got %v", err)
	}
}
