package controller

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// topicEvents returns the events for the topics that a batch creates, deletes or adds partitions
// to. The image must not have the batch yet: it has the names of the deleted topics.
func (c *Controller) topicEvents(records []metadata.Record) (events []event.Event) {
	add := func(kind event.Kind, name string, id [16]byte, partitions int) {
		events = append(events, event.Event{
			Kind: kind, Topic: name, TopicID: id, Len: int64(partitions), Peer: -1, Epoch: -1,
			Offset: -1,
		})
	}
	for _, r := range records {
		switch r := r.(type) {
		case *metadata.TopicRecord:
			add(event.TopicCreated, r.Name, r.TopicID, 0)
		case *metadata.RemoveTopicRecord:
			if t := c.img.TopicByID(r.TopicID); t != nil {
				add(event.TopicDeleted, t.Name, t.ID, len(t.Partitions))
			}
		case *metadata.PartitionRecord: // a topic's partitions follow each other
			if n := len(events); n > 0 && events[n-1].TopicID == r.TopicID {
				events[n-1].Len++
			} else if t := c.img.TopicByID(r.TopicID); t != nil {
				add(event.PartitionsAdded, t.Name, t.ID, 1)
			}
		}
	}
	return events
}
