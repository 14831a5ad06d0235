package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
)

func imageWithTopic(t *testing.T, id byte) *metadata.Image {
	img := metadata.NewImage()
	if err := img.Apply(&metadata.TopicRecord{Name: "orders", TopicID: [16]byte{id}}); err != nil {
		t.Fatal(err)
	}
	return img
}

func TestDenialCountsOnlyForATopicThatExistedAllTheTime(t *testing.T) {
	empty, first, second := metadata.NewImage(), imageWithTopic(t, 1), imageWithTopic(t, 2)
	for name, c := range map[string]struct {
		before, after *metadata.Image
		fires         bool
	}{
		"the same topic":  {first, first, true},
		"created later":   {empty, first, false},
		"deleted or lost": {first, empty, false},
		"created again":   {first, second, false},
		"no metadata yet": {first, nil, false},
	} {
		s := NewStart(1, TopicIDs(c.before))
		if v := s.Check(c.after, 1); v != nil {
			t.Errorf("%s: without a denial: %v", name, v)
		}
		s.Denied("Metadata", "orders", 2)
		if v := s.Check(c.after, 3); (v != nil) != c.fires || c.fires && v.Checker != "I24" {
			t.Errorf("%s: %v", name, v)
		}
	}
}
