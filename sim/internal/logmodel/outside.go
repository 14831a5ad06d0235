package logmodel

import (
	"math"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Allowances are the losses that live clients have requested. Simulated clients and faults announce
// theirs through other methods.
type Allowances struct {
	deletions        map[event.Partition]int64 // the offset below which records may be deleted
	uncleanElections bool
}

// RequestedFromOutside notes a live client's request that permits a broker to discard data.
func (c *Cluster) RequestedFromOutside(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.DeleteRecordsRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				c.Outside.allowDeletion(event.Partition{Topic: t.Topic, Index: p.Partition},
					p.Offset)
			}
		}
	case *kmsg.ElectLeadersRequest:
		c.Outside.uncleanElections = c.Outside.uncleanElections || req.ElectionType == 1
	}
}

func (a *Allowances) allowDeletion(id event.Partition, offset int64) {
	if offset == UpToHighWatermark {
		offset = math.MaxInt64
	}
	if a.deletions == nil {
		a.deletions = map[event.Partition]int64{}
	}
	a.deletions[id] = max(a.deletions[id], offset)
}

// AllowsStart reports whether a live client has requested that a log start at an offset, or later.
func (a *Allowances) AllowsStart(id event.Partition, start int64) bool {
	upTo, ok := a.deletions[id]
	return ok && start <= upTo
}

// UpToHighWatermark is the offset with which DeleteRecords deletes all committed records.
const UpToHighWatermark = -1
