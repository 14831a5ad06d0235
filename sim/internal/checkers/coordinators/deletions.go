package coordinators

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// deleter is a broker that has deleted a group.
type deleter struct {
	broker int32
	group  string
}

// deletion is when a broker appended the tombstones of a group.
type deletion struct {
	at   scheduler.Instant
	ends map[*CoordinatorLog]int64 // of the broker's logs then: the event names no partition
}

func (c *Checker) noteDeletion(n *logmodel.Node, e *event.Event) {
	if e.Kind != event.GroupDeleted {
		return
	}
	d := deletion{c.Now, map[*CoordinatorLog]int64{}}
	for _, l := range c.logs {
		if l == nil {
			continue
		}
		if own := c.Find(n.ID, l.Partition); own != nil {
			d.ends[l] = own.End
		}
	}
	c.deletions[deleter{n.ID, e.Group}] = d
}

// wasDeletedWithGroup reports whether the coordinator has deleted the group after the last commit
// of a partition's offset. A deletion before its load does not count: OffsetFetch waits for that.
func (r *GroupResponse) wasDeletedWithGroup(p event.Partition) bool {
	d, found := r.checker.deletions[deleter{r.broker, r.id}]
	if !found || d.at < r.log.loaded[r.broker] {
		return false
	}
	var committedAt int64
	for _, v := range r.log.Group(r.id).offsets[p] {
		if v.number != absent && v.batch != none {
			committedAt = r.log.Partition.Batches[v.batch].Base
		}
	}
	return committedAt < d.ends[r.log]
}
