package tier

import (
	"errors"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// upload writes the objects of the attempt.
func (c *copier) upload(log disk.Region, indexes *remotelog.Indexes, done func(error)) {
	m, a := c.t.m, c.attempt
	meter := m.meter(c.t.id.Topic)
	meter.CopyRequests++
	c.reserved = 0
	rest := m.cfg.Layout.Uploads(&a.segment, indexes)
	var putIfOpen func(key string, body disk.Body)
	put := func(key string, body disk.Body) { c.seekWitness(a, func() { putIfOpen(key, body) }) }
	putIfOpen = func(key string, body disk.Body) {
		if !c.isCurrent() || !c.isOpen(a) {
			done(errRoleChanged)
			return
		}
		c.cancel = m.store.put(key, body, func(err error) {
			c.cancel = nil
			switch {
			case err != nil:
				c.countFailure(err)
				done(err)
			case len(rest) == 0:
				meter.CopyBytes += int64(log.Len)
				done(nil)
			default:
				next := rest[0]
				rest = rest[1:]
				put(next.Key, disk.Body{Bytes: next.Bytes})
			}
		})
	}
	put(m.cfg.Layout.LogKey(&a.segment), disk.Body{Region: log})
}

// verify reads the attempt's objects back, and then finishes it. Replicas that start after a
// finished segment never have its records, and those on Apache Kafka delete theirs unchecked.
//
// The marker comes first. So an upload to an empty mount point fails one of the two steps, whenever
// the volume returns.
func (c *copier) verify() {
	m, a := c.t.m, c.attempt
	readBack := func(next func(error)) {
		s := &segment{Segment: a.segment, reported: true}
		s.Custom = a.checksums
		from := max(s.Start, a.read.upTo)
		c.t.readBack(s, from, s.End+1, func(reached int64, err error) {
			a.read, c.isUnreadable = confirmation{from, reached, m.now()}, isOfObject(err)
			next(err)
		})
	}
	witness := func(next func(error)) { c.seekWitness(a, func() { next(nil) }) }
	async.InOrder([]func(func(error)){m.marker.verify, readBack, witness}, func(err error) {
		switch {
		case !c.isCurrent() || !c.isOpen(a):
			a.stored, err = false, errRoleChanged
		case err == nil:
			a.uploaded = true
			c.finish()
			return
		case errors.Is(err, errUnmarked):
			a.stored = false
		case isOfObject(err):
			a.stored = false
			c.failures = max(c.failures, doublings) // each try uploads the whole segment
			m.emitCorrupt(&a.segment, err)
		}
		c.countFailure(err)
		c.end(err)
	})
}

func (c *copier) countFailure(err error) {
	if err != nil && !errors.Is(err, disk.ErrCanceled) && !errors.Is(err, errRoleChanged) {
		c.t.m.meter(c.t.id.Topic).CopyErrors++
	}
}
