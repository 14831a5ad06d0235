package replica

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/metadata"
)

// creations are the logs of a large delta's new partitions. The broker hosts all those partitions
// at once, and begins their logs in slices. Until then each is busy, as if an earlier log of its
// name were being deleted.
type creations struct {
	pace *yield.Pace // nil outside applyDelta, and for a small delta
	ids  []event.Partition
}

func (m *Manager) beginCreations(d *metadata.Delta) {
	if len(d.Created) > 0 {
		m.creations.pace = yield.For(m.env, len(d.Created))
	}
}

// postponeCreation reports whether the partition's log is left to a later turn.
func (m *Manager) postponeCreation(id event.Partition) bool {
	if m.creations.pace == nil || m.busy[id] || m.logs.Get(id) != nil {
		return false
	}
	m.busy[id], m.creations.ids = true, append(m.creations.ids, id)
	return true
}

func (m *Manager) endCreations() {
	c := m.creations
	m.creations = creations{}
	if len(c.ids) > 0 {
		c.pace.Each(len(c.ids), func(i int) {
			m.creationQueue.waiting = append(m.creationQueue.waiting, c.ids[i])
			m.admitCreations()
		}, m.endDirWork)
	}
}

// mostCreations bounds the postponed logs that the broker creates at a time. Each takes dozens of
// disk operations, and a request waits for the completions that are ahead of it in the loop.
const mostCreations = 128

// creationQueue is the postponed logs of all deltas, from their slices until they exist.
type creationQueue struct {
	waiting []event.Partition
	running map[event.Partition]bool // Invariant: each is busy
}

func (m *Manager) admitCreations() {
	q := &m.creationQueue
	for len(q.waiting) > 0 && len(q.running) < mostCreations {
		id := q.waiting[0]
		q.waiting = q.waiting[1:]
		if m.settleDir(id); m.busy[id] {
			if q.running == nil {
				q.running = map[event.Partition]bool{}
			}
			q.running[id] = true
		}
	}
}
