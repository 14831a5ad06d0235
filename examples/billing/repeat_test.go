//go:build synctests

package billing

import (
	"regexp"
	"testing"
	"testing/synctest"

	"github.com/lockstep/lockstep/kafkatest"
)

// The cluster takes the arrivals of one instant in the order of its seed. Runs still differ,
// because franz-go lists topics and partitions in the order of a map.
func TestRunsRepeat(t *testing.T) {
	const runs = 20
	digests := map[string]bool{}
	for range runs {
		synctest.Test(t, func(t *testing.T) {
			c := kafkatest.Start(t, kafkatest.InMemory(), kafkatest.Topic(Orders, 3),
				kafkatest.Topic(Invoices, 3))
			everyOrderIsBilledOnce(t, c)
			digests[regexp.MustCompile(`(?m)^digest .*`).FindString(c.Recording())] = true
		})
	}
	t.Logf("%d different recordings in %d runs", len(digests), runs)
	if len(digests) == runs {
		t.Error("no run repeats")
	}
}
