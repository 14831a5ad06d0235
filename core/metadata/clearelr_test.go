package metadata

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

func TestClearElrRecordEmptiesTheELROfItsTopicOrOfAll(t *testing.T) {
	for topic, want := range map[string][]string{"a": {"b", "b"}, "b": {"a", "a"}, "": nil} {
		img := NewImage()
		for name, id := range map[string][16]byte{"a": idA, "b": idB} {
			first := PartitionRecord{TopicID: id, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1}
			second := first
			first.EligibleLeaderReplicas = []int32{2}
			second.PartitionID, second.LastKnownElr = 1, []int32{2}
			mustApply(t, img, &TopicRecord{name, id}, &first, &second)
		}
		isKept := func(p *Partition) bool {
			return slices.Contains(want, img.TopicByID(p.TopicID).Name)
		}
		if got := img.WithELR(topic); len(got) != 4-len(want) || slices.ContainsFunc(got, isKept) {
			t.Errorf("WithELR(%q) does not return what the record changes: %v", topic, got)
		}
		mustApply(t, img, &ClearElrRecord{TopicName: topic})
		if left := img.WithELR(""); len(left) != len(want) {
			t.Errorf("after a record for %q, WithELR returns %d partitions", topic, len(left))
		}
		var kept []string
		for _, name := range []string{"a", "b"} {
			for i := range int32(2) {
				p := img.Partition(event.Partition{Topic: name, Index: i})
				if len(p.ELR)+len(p.LastKnownELR) > 0 {
					kept = append(kept, name)
				}
			}
		}
		if !slices.Equal(kept, want) {
			t.Errorf("after a record for %q, partitions of %v have an ELR, want %v", topic, kept, want)
		}
	}
}
