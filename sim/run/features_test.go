package run

import (
	"encoding/json"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/schedule"
)

func TestEachFeatureHasItsOwnName(t *testing.T) {
	for f := range NumFeatures {
		if parsed, err := parseFeature(f.String()); f.String() == "" || err != nil || parsed != f {
			t.Errorf("feature %d has the name %q", f, f)
		}
	}
}

func TestFeaturesComeFromEventsAndOptions(t *testing.T) {
	var s sightings
	s.see(&event.Event{Kind: event.MemberJoined, GroupType: event.ShareGroup})
	s.see(&event.Event{Kind: event.GroupDeleted, GroupType: event.StreamsGroup})
	got, err := json.Marshal(s.used(&schedule.Options{
		Cluster:   schedule.ClusterOptions{Tokens: 1},
		Producers: []schedule.ProducerOptions{{Acks: 1, Codec: "lz4"}},
	}))
	const want = `{"acks=1":1,"group-deleted":1,"lz4":1,"share-group":1,"tokens":1}`
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
