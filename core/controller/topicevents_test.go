package controller

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
)

func TestTheActiveControllerEmitsChangesOfTopicsOnce(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1, 2)
	w.create(newTopicRequest("a", 2, 1), newTopicRequest("b", 1, 1))
	w.addPartitions("a", 5)
	remove := &metadata.RemoveTopicRecord{TopicID: w.committed.Topic("a").ID}
	w.write([]metadata.Record{remove}, func(error) {})
	w.commit()
	w.failOver(5)
	var got []string
	for _, e := range w.events {
		if e.Topic != "" {
			got = append(got, e.String())
		}
	}
	want := []string{
		`topic-created topic="a" len=2`, `topic-created topic="b" len=1`,
		`partitions-added topic="a" len=3`, `topic-deleted topic="a" len=5`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
