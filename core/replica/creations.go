package replica

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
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

const (
	// mostCreations bounds the postponed logs that the broker creates at a time. Each takes dozens of
	// disk operations, and a request waits for the completions that are ahead of it in the loop.
	mostCreations = 128
	// creationPatience is how long creations keep their places if none of them ends. Their directory
	// may hang or be full, and the waiting logs may go to another one.
	creationPatience = 100 * time.Millisecond
)

// creationQueue is the postponed logs of all deltas, from their slices until they exist.
type creationQueue struct {
	waiting []event.Partition
	running map[event.Partition]bool // Invariant: each is busy
	stalled scheduler.Timer
}

func (m *Manager) admitCreations() {
	q := &m.creationQueue
	most := m.env.Buggify.Threshold("replica/creations", mostCreations)
	for len(q.waiting) > 0 && len(q.running) < most {
		id := q.waiting[0]
		q.waiting = q.waiting[1:]
		if m.settleDir(id); m.busy[id] {
			m.noteCreation(id)
		}
	}
}

func (m *Manager) noteCreation(id event.Partition) {
	q := &m.creationQueue
	if q.running == nil {
		q.running = map[event.Partition]bool{}
		q.stalled = m.loop.AfterFunc(creationPatience, func() {
			clear(q.running)
			m.admitCreations()
		})
	}
	q.running[id] = true
	q.stalled.Reset(creationPatience)
}
