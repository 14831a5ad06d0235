package causes

import (
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// assignment is the replicas that a process's metadata gives a partition.
type assignment []assignedReplica

type assignedReplica struct {
	id    int32
	since scheduler.Instant // without interruption
}

// noteAssignment reads a partition's replicas from the process's metadata.
func (p *process) noteAssignment(r *logmodel.Replica) {
	var replicas []int32
	if x := r.Partition.In(p.Broker.Image()); x != nil {
		replicas = x.Replicas
	}
	p.logOf(r).assigned.set(replicas, p.now())
}

func (a *assignment) set(replicas []int32, now scheduler.Instant) {
	*a = slices.DeleteFunc(*a, func(r assignedReplica) bool {
		return !slices.Contains(replicas, r.id)
	})
	for _, id := range replicas {
		if !slices.ContainsFunc(*a, func(r assignedReplica) bool { return r.id == id }) {
			*a = append(*a, assignedReplica{id, now})
		}
	}
}

// isNewTo reports whether a replica was assigned while its fetch waited for the response. The
// instant of the arrival counts, because it may have several turns.
func (a assignment) isNewTo(id int32, arrived, answered scheduler.Instant) bool {
	return arrived < answered && slices.ContainsFunc(a, func(r assignedReplica) bool {
		return r.id == id && arrived <= r.since
	})
}
