package responses

import (
	"fmt"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I24: a starting node does not deny what exists (P3). It may delay its response, close the
// connection or return a retriable error.
//
// A topic id is never used twice. A topic that had an id before the node started, and has that id
// in the node's metadata later, therefore existed all the time. This holds whatever metadata the
// cluster lost in between, so the checker needs no excuse.

// Start checks the responses of one incarnation of a node.
type Start struct {
	node    int32
	before  map[string][16]byte // ids of the topics that were committed before the node started
	denials []denial            // the first of each topic
}

// denial is a response that reported a topic as missing.
type denial struct {
	topic, api string
	at         scheduler.Instant
}

// TopicIDs returns the ids of an image's topics, by name.
func TopicIDs(img *metadata.Image) map[string][16]byte {
	ids := map[string][16]byte{}
	img.Topics(func(t *metadata.Topic) bool {
		ids[t.Name] = t.ID
		return true
	})
	return ids
}

// NewStart begins to check a node that starts now. before is from TopicIDs, at any earlier time.
func NewStart(node int32, before map[string][16]byte) *Start {
	return &Start{node: node, before: before}
}

// Denied notes that a response of the API reported a topic as unknown, or left it out of a list.
func (s *Start) Denied(api, topic string, now scheduler.Instant) {
	for _, d := range s.denials {
		if d.topic == topic {
			return
		}
	}
	if _, existed := s.before[topic]; existed {
		s.denials = append(s.denials, denial{topic, api, now})
	}
}

// Check compares the denials with the node's metadata, which is nil until the node has any.
func (s *Start) Check(img *metadata.Image, now scheduler.Instant) *judge.Violation {
	if img == nil {
		return nil
	}
	for _, d := range s.denials {
		if t := img.Topic(d.topic); t != nil && t.ID == s.before[d.topic] {
			v := s.Wrong(d.api, "that topic "+d.topic+" does not exist", d.at)
			v.T = now
			return v
		}
	}
	return nil
}

// Wrong is the violation of a response that made a false claim.
func (s *Start) Wrong(api, claim string, at scheduler.Instant) *judge.Violation {
	return &judge.Violation{
		Promise: "P3", Checker: "I24", T: at,
		Text: fmt.Sprintf("P3 broken: node %d responded to %s %s", s.node, api, claim),
		FirstCause: fmt.Sprintf("node %d responded at %s, before it had loaded its state",
			s.node, judge.Seconds(at)),
	}
}
