package check

import (
	"math"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// allowances are the losses that live clients have requested. Simulated clients and faults announce
// theirs through other methods.
type allowances struct {
	deletions        map[event.Partition]int64 // the offset below which records may be deleted
	uncleanElections bool
}

// RequestedFromOutside notes a live client's request that permits a broker to discard data.
func (s *State) RequestedFromOutside(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.DeleteRecordsRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				s.outside.allowDeletion(event.Partition{Topic: t.Topic, Index: p.Partition}, p.Offset)
			}
		}
	case *kmsg.ElectLeadersRequest:
		s.outside.uncleanElections = s.outside.uncleanElections || req.ElectionType == 1
	case *kmsg.DeleteGroupsRequest, *kmsg.OffsetDeleteRequest:
		for _, w := range s.coordinators.watched { // order: each is set alone
			w.deleting = true
		}
	}
}

func (a *allowances) allowDeletion(id event.Partition, offset int64) {
	if offset == UpToHighWatermark {
		offset = math.MaxInt64
	}
	if a.deletions == nil {
		a.deletions = map[event.Partition]int64{}
	}
	a.deletions[id] = max(a.deletions[id], offset)
}

// allowsStart reports whether a live client has requested that a log start at an offset, or later.
func (a *allowances) allowsStart(id event.Partition, start int64) bool {
	upTo, ok := a.deletions[id]
	return ok && start <= upTo
}
