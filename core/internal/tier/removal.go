package tier

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// removalBatch is how many segments share the records of one removal.
const removalBatch = 32

func (m *Manager) removedAtOnce() int { return m.env.Buggify.Threshold("tier/removals", removalBatch) }

// verdict is a segment to delete, and why.
type verdict struct {
	*segment
	why string
}

// removal deletes segments of one partition: DELETE_SEGMENT_STARTED records, the objects, and
// DELETE_SEGMENT_FINISHED records. A segment stays in the table until the end, so any broker can
// resume a removal that failed.
//
// An upload that timed out may still arrive. So the objects of an unfinished or recent copy are
// deleted twice, by two removals that lie a grace period apart.
type removal struct {
	m        *Manager
	shard    *shard
	verdicts []verdict
	isWanted func() bool
	finished []remotelog.Record
}

// grace is how long after its cancellation an upload is expected to arrive at the latest.
func (m *Manager) grace() time.Duration { return 2 * m.cfg.RequestTimeout }

// isRemovable reports whether a removal may take a segment now.
func (m *Manager) isRemovable(s *segment) bool {
	return !s.removing && (!s.swept || m.now().Sub(s.sweptAt) >= m.grace())
}

// remove deletes segments of one partition, unless isWanted is false when their turn comes. done may
// run before remove returns.
func (s *shard) remove(verdicts []verdict, isWanted func() bool, done func(error)) {
	if len(verdicts) == 0 {
		done(nil)
		return
	}
	m := s.m
	r := &removal{m: m, shard: s, verdicts: verdicts, isWanted: isWanted}
	for _, v := range verdicts {
		v.removing = true
	}
	m.expirers.acquire(func() {
		steps := []func(func(error)){
			m.marker.require, m.claims.require, r.start, r.deleteObjects, r.finish,
		}
		async.InOrder(steps, func(err error) {
			for _, v := range verdicts {
				v.removing = false
			}
			m.env.Loop.Defer(m.expirers.release)
			done(err)
		})
	})
}

func (r *removal) write(records []remotelog.Record, done func(error)) {
	if len(records) == 0 {
		done(nil)
		return
	}
	r.shard.write(nil, records, done)
}

func (r *removal) start(done func(error)) {
	if !r.isWanted() {
		done(errRoleChanged)
		return
	}
	var records []remotelog.Record
	for _, v := range r.verdicts {
		if v.State < remotelog.DeleteStarted {
			v.doomed = true
			records = append(records, r.m.update(&v.Segment, remotelog.DeleteStarted))
		}
	}
	r.write(records, done)
}

func (r *removal) deleteObjects(done func(error)) {
	var steps []func(func(error))
	for _, v := range r.verdicts {
		steps = append(steps, func(next func(error)) { r.deleteSegment(v, next) })
	}
	async.InOrder(steps, done)
}

func (r *removal) deleteSegment(v verdict, done func(error)) {
	m := r.m
	if v.State < remotelog.DeleteStarted {
		done(errTruncated) // the shard was loaded again, and has another copy of the segment
		return
	}
	isLast := v.swept || v.wasFinished && m.now().Sub(v.finishedAt) >= m.grace()
	m.deleteObjects(&v.Segment, func(err error) {
		if err != nil {
			done(err)
			return
		}
		if !v.swept {
			v.swept, v.sweptAt = true, m.now()
			m.emitSegment(event.RemoteSegmentDeleted, &v.Segment, -1, v.why)
		}
		if isLast {
			r.finished = append(r.finished, m.update(&v.Segment, remotelog.DeleteFinished))
		}
		done(nil)
	})
}

func (r *removal) finish(done func(error)) { r.write(r.finished, done) }

// deleteObjects deletes all objects that a segment may have. Every deletion of a segment's object
// passes here. done may run before deleteObjects returns.
func (m *Manager) deleteObjects(s *remotelog.Segment, done func(error)) {
	if !m.claims.mayDelete() {
		done(errUnclaimed)
		return
	}
	meter := m.meter(s.Partition.Topic)
	meter.DeleteRequests++
	var steps []func(func(error))
	for _, key := range m.cfg.Layout.Keys(s) {
		steps = append(steps, func(next func(error)) { m.store.delete(key, next) })
	}
	async.InOrder(append(steps, m.marker.verify), func(err error) {
		if err != nil {
			meter.DeleteErrors++
		}
		done(err)
	})
}
