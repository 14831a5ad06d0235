package api

import (
	"maps"
	"testing"

	"github.com/lockstep/lockstep/core/config"
)

func TestStoresAreValidatedWithTheConfigsThatTheChangeLeaves(t *testing.T) {
	value := "new"
	values := map[string]*string{"deleted": nil, "set": &value}
	for replaces, want := range map[bool]map[string]string{
		false: {"set": "new", "kept": "old"},
		true:  {"set": "new"},
	} {
		current := map[string]string{"deleted": "old", "set": "old", "kept": "old"}
		change := storeChange{name: "1", replaces: replaces, values: values}
		if got := change.applyTo(config.Dynamic{Broker: current}).Broker; !maps.Equal(got, want) {
			t.Errorf("replaces=%t: got %v, want %v", replaces, got, want)
		}
	}
}
