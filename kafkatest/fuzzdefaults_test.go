package kafkatest_test

import (
	"testing"

	"github.com/lockstep/lockstep/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestFuzzEnablesTheFeaturesOfANewKafkaCluster(t *testing.T) {
	t.Parallel()
	kafkatest.Fuzz(t, func(t kafkatest.T, c *kafkatest.Cluster) {
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers()...))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), client)
		if err != nil {
			t.Fatal(err)
		}
		levels := map[string]int16{}
		for _, f := range resp.FinalizedFeatures {
			levels[f.Name] = f.MaxVersionLevel
		}
		for _, name := range []string{"group", "share", "streams", "transaction"} {
			if levels[name+".version"] < 1 {
				t.Errorf("%s.version is not enabled: %v", name, levels)
			}
		}
	}, kafkatest.Seeds(0), kafkatest.RegressionDir(t.TempDir()))
}
