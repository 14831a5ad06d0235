package nodeconfig_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
)

func TestEveryKeyThatNeedsSeveralBrokersIsCovered(t *testing.T) {
	single := nodeconfig.InternalTopics(1, "")
	for _, k := range config.BrokerKeys {
		if strings.HasPrefix(k.Name, "rlmm.config.") {
			continue // config.RemoteMetadataTopic adapts these to the cluster
		}
		counts := strings.HasSuffix(k.Name, ".replication.factor") || strings.HasSuffix(k.Name, ".min.isr")
		if counts && k.Default != "1" && !slices.Contains(single, config.Property{Key: k.Name, Value: "1"}) {
			t.Errorf("%s defaults to %s, which a single node cannot satisfy", k.Name, k.Default)
		}
	}
}

func TestFilesHaveTheSingleNodeSettings(t *testing.T) {
	for _, file := range []string{"../../../packaging/debian/server.properties", "../../../docs/running.md"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		words := strings.Fields(strings.ReplaceAll(string(text), "`", " "))
		for _, p := range nodeconfig.InternalTopics(1, "") {
			if !slices.Contains(words, p.Key+"="+p.Value) {
				t.Errorf("%s lacks %s=%s", file, p.Key, p.Value)
			}
		}
	}
}
