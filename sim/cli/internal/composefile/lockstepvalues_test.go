package composefile

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

type schema struct {
	Type       any
	Ref        string `json:"$ref"`
	Properties map[string]schema
	Closed     any `json:"additionalProperties"` // false
}

func TestLockstepSchemaIsThatOfTheChart(t *testing.T) {
	text, err := os.ReadFile("../../../../packaging/helm/lockstep/values.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var chart struct{ Properties, Definitions map[string]schema }
	if err := json.Unmarshal(text, &chart); err != nil {
		t.Fatal(err)
	}
	for name, value := range chart.Properties {
		if value.Ref != "" {
			value = chart.Definitions[strings.TrimPrefix(value.Ref, "#/definitions/")]
		}
		want := slices.Sorted(maps.Keys(value.Properties))
		if value.Type == "object" && value.Closed != false {
			want = []string{anyKey}
		}
		keys, isKnown := lockstepSchema[name]
		if got := slices.Sorted(strings.FieldsSeq(keys)); !isKnown || !slices.Equal(got, want) {
			t.Errorf("lockstepSchema[%q] is %q, %t; want %q", name, got, isKnown, want)
		}
	}
	if len(lockstepSchema) != len(chart.Properties) {
		t.Errorf("lockstepSchema has %d values, the chart %d", len(lockstepSchema), len(chart.Properties))
	}
}
