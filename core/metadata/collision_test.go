package metadata

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestCollisionIndexEqualsAScanOfAllTopics(t *testing.T) {
	r, img := rand.New(rand.NewPCG(1, 2)), NewImage()
	metric := func(name string) string { return strings.ReplaceAll(name, ".", "_") }
	for step := range 5000 {
		name := "t"
		for range r.IntN(4) {
			name += string("._aA"[r.IntN(4)])
		}
		var want *Topic
		img.Topics(func(other *Topic) bool {
			if other.Name != name && metric(other.Name) == metric(name) {
				want = other
			}
			return want == nil
		})
		before := img.Clone()
		if old := img.Topic(name); old != nil {
			mustApply(t, img, &RemoveTopicRecord{TopicID: old.ID})
		} else {
			mustApply(t, img, &TopicRecord{name, [16]byte{1, byte(step), byte(step >> 8)}})
		}
		if got := before.TopicWithCollision(name); got != want {
			t.Fatalf("step %d: %q collides with %v, want %v", step, name, got, want)
		}
	}
}
