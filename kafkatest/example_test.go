package kafkatest_test

import (
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestFirstLinesOfTheDocs(t *testing.T) {
	cluster := kafkatest.Start(t, kafkatest.Topic("orders", 3))
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	produce(t, client, "orders", "a")
	cluster.Kill("leader:orders/0")
	cluster.WaitForLeader("orders")

	// Users copy the examples: what stands there has to be what runs here.
	page, err := os.ReadFile("../docs/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	examples := strings.Split(string(page), "```go\n")[1:]
	for _, example := range examples {
		lines, _, _ := strings.Cut(example, "```")
		for line := range strings.Lines(lines) {
			isComment := strings.HasPrefix(strings.TrimSpace(line), "//")
			if !isComment && !strings.Contains(string(source), "\t"+line) {
				t.Errorf("docs/testing.md has another line: %s", line)
			}
		}
	}
	if len(examples) == 0 {
		t.Error("docs/testing.md has no example")
	}
}

func TestFuzzExampleOfTheDocs(t *testing.T) {
	t.Setenv("LOCKSTEP_SEEDS", "0") // this test has no application to inject faults into
	kafkatest.Fuzz(t, func(t kafkatest.T, c *kafkatest.Cluster) {
		if len(c.Brokers()) != 3 {
			t.Errorf("the brokers are %v", c.Brokers())
		}
	})
}
