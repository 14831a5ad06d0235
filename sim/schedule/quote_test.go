package schedule

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestAnyTextSurvivesInASchedule(t *testing.T) {
	pieces := []string{"a", "0", "false", " ", "\n", "\t", `"`, `\`, `\x20`, "=", "#", "\u00a0", "\xff"}
	random := rand.New(rand.NewPCG(5, 6))
	for range 1000 {
		var text strings.Builder
		for range 1 + random.IntN(4) {
			text.WriteString(pieces[random.IntN(len(pieces))])
		}
		s := &Schedule{Scenario: text.String(), Options: Options{Cluster: DefaultCluster(), For: 1}}
		s.Options.Properties = []string{"broker.rack=" + text.String()}
		s.Options.Topics = []TopicOptions{{Name: "-orders", Partitions: 1, RF: 1, MinISR: 1}}
		s.Faults = []Fault{{Label: text.String(), Kind: Kill, Target: "n1"}}
		got, err := ParseSchedule(s.Short())
		if err != nil || got.Scenario != s.Scenario || !slices.Equal(got.Faults, s.Faults) ||
			!slices.Equal(got.Options.Properties, s.Options.Properties) {
			t.Fatalf("%q: %v in\n%s", &text, err, s)
		}
	}
}
