package tier

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// operation is a kind of request. Permissions differ between them, so each has its own health.
type operation int

const (
	opRead operation = iota
	opWrite
	opDelete
	opClaim // apart from opWrite: a small object may succeed while segments fail
	opListClaims
	numOperations
)

var operationNames = [numOperations]string{"reading", "writing", "deleting", "writing", "listing"}

// store adds timeouts and retries to the object store and reports whether it works.
type store struct {
	m           *Manager
	requests    []*request // in flight
	health      [numOperations]health
	probing     bool
	recoveredAt scheduler.Instant
}

type health struct {
	failures    int // in a row
	lastFailure scheduler.Instant
	failing     bool
}

var errTimedOut = errors.New("no response or progress")

func (s *store) begin(
	op operation, key string, size int, call func(disk.Store, func(error)) disk.Cancel,
	done func(error),
) disk.Cancel {
	r := &request{s: s, op: op, key: key, size: size, call: call, done: done}
	s.requests = append(s.requests, r)
	r.try()
	return r.cancel
}

// end takes the result of a request and returns the error for its caller.
func (s *store) end(r *request, err error) error {
	s.requests = slices.DeleteFunc(s.requests, func(o *request) bool { return o == r })
	if r.expired && errors.Is(err, disk.ErrCanceled) {
		err = fmt.Errorf("%w within %d ms (remote.log.storage.request.timeout.ms)", errTimedOut,
			r.timeout.Milliseconds())
	}
	switch {
	case s.m.stopped:
		return disk.ErrCanceled
	case errors.Is(err, disk.ErrCanceled):
	case err == nil || isOfObject(err):
		s.succeed(r.op)
	case r.began < s.recoveredAt: // it belongs to an outage that is over
	default:
		s.fail(r, err)
	}
	return err
}

// fail reports an outage. A store that asks once for a slower rate has none.
func (s *store) fail(r *request, err error) {
	h, wasFailing := &s.health[r.op], s.isFailing()
	h.failures++
	h.lastFailure = s.m.now()
	h.failing = h.failures >= 3 || !errors.Is(err, disk.ErrStoreUnavailable) || h.failing
	if h.failing && !wasFailing {
		s.m.emit(event.RemoteStoreFailing, fmt.Sprintf("%s %s: %v", operationNames[r.op], r.key, err))
	}
}

func (s *store) succeed(op operation) {
	wasFailing := s.isFailing()
	s.health[op] = health{}
	if wasFailing && !s.isFailing() {
		s.recoveredAt = s.m.now()
		s.m.emit(event.RemoteStoreRecovered, "")
	}
}

func (s *store) isFailing() bool {
	return slices.ContainsFunc(s.health[:], func(h health) bool { return h.failing })
}

// probe reads the marker. So an idle broker notices an outage, and its end.
func (s *store) probe() {
	if s.probing {
		return
	}
	s.probing = true
	s.m.marker.verify(func(err error) {
		s.probing = false
		s.m.claims.onProbed(err)
		if mayBeMissing(err) {
			s.m.marker.onMissing()
		}
		switch h := &s.health[opRead]; {
		case err == nil || errors.Is(err, errUnmarked):
			s.forgetFailures(opWrite)
			s.forgetFailures(opDelete)
			s.forgetFailures(opClaim)
			s.forgetFailures(opListClaims)
		case h.failures > 0 && !h.failing:
			s.m.after(s.m.backoff(h.failures), s.probe)
		}
	})
}

// forgetFailures clears the health of an operation that the broker does not attempt any more.
func (s *store) forgetFailures(op operation) {
	isIdle := !slices.ContainsFunc(s.requests, func(r *request) bool { return r.op == op })
	if isIdle && s.m.now().Sub(s.health[op].lastFailure) > 2*s.m.cfg.TaskInterval {
		s.succeed(op)
	}
}

func (s *store) cancelAll() {
	for _, r := range s.requests {
		r.cancel()
	}
}

func (s *store) put(key string, body disk.Body, done func(error)) disk.Cancel {
	return s.begin(opWrite, key, body.Len(), func(to disk.Store, done func(error)) disk.Cancel {
		return to.Put(key, body, done)
	}, done)
}

func (s *store) get(key string, pos int64, p []byte, done func(n int, size int64, err error)) {
	var n int
	var size int64
	s.begin(opRead, key, len(p), func(to disk.Store, done func(error)) disk.Cancel {
		return to.Get(key, pos, p, func(got int, total int64, err error) {
			n, size = got, total
			done(err)
		})
	}, func(err error) { done(n, size, err) })
}

func (s *store) delete(key string, done func(error)) {
	s.begin(opDelete, key, 0, func(to disk.Store, done func(error)) disk.Cancel {
		return to.Delete(key, done)
	}, done)
}

func (s *store) putClaim(key string, content []byte, done func(error)) {
	s.begin(opClaim, key, len(content), func(to disk.Store, done func(error)) disk.Cancel {
		return to.Put(key, disk.Body{Bytes: content}, done)
	}, done)
}

// listClaims appends the pages after the objects that it has.
func (s *store) listClaims(prefix string, all []disk.Object, done func([]disk.Object, error)) {
	after := ""
	if len(all) > 0 {
		after = all[len(all)-1].Key
	}
	s.list(opListClaims, prefix, after, func(page []disk.Object, err error) {
		if all = append(all, page...); err != nil || len(page) < disk.ListPage {
			done(all, err)
			return
		}
		s.listClaims(prefix, all, done)
	})
}

func (s *store) list(op operation, prefix, after string, done func([]disk.Object, error)) {
	var objects []disk.Object
	s.begin(op, prefix, 0, func(to disk.Store, done func(error)) disk.Cancel {
		return to.List(prefix, after, func(page []disk.Object, err error) {
			objects = page
			done(err)
		})
	}, func(err error) { done(objects, err) })
}

const (
	// firstIndexRead is enough for a manifest and for the indexes of a small segment.
	firstIndexRead = 16 << 10
	// maxIndexObject bounds the memory that the indexes of one segment take.
	maxIndexObject = 256 << 20
)

// getAll reads a whole object of unknown size. It is a remotelog.Getter.
func (s *store) getAll(key string, done func([]byte, error)) {
	head := make([]byte, s.m.env.Buggify.Threshold("tier/first-index-read", firstIndexRead))
	s.get(key, 0, head, func(n int, size int64, err error) {
		switch {
		case err != nil:
			done(nil, err)
		case size > maxIndexObject:
			done(nil, fmt.Errorf("%w: %s has %d bytes, and the limit is %d",
				remotelog.ErrUnsupported, key, size, maxIndexObject))
		case int64(n) >= size:
			done(slices.Clone(head[:n]), nil)
		default:
			s.getRest(key, head[:n], size, done)
		}
	})
}

func (s *store) getRest(key string, head []byte, size int64, done func([]byte, error)) {
	all := make([]byte, size)
	copy(all, head)
	s.get(key, int64(len(head)), all[len(head):], func(n int, _ int64, err error) {
		done(all[:len(head)+n], err)
	})
}

// getIndexes reads a segment's indexes and verifies their checksums.
func (s *store) getIndexes(seg *segment, done func(remotelog.Indexes, error)) {
	meta := seg.Segment
	s.m.cfg.Layout.ReadIndexes(&meta, s.getAll, func(x remotelog.Indexes, err error) {
		if err != nil {
			done(x, err)
			return
		}
		s.m.env.Loop.Offload(func() { err = remotelog.CheckIndexes(&meta, &x) },
			func() { done(x, err) })
	})
}

// isOfObject reports whether an error concerns the content of the store and not its availability.
func isOfObject(err error) bool {
	return errors.Is(err, disk.ErrNotExist) || errors.Is(err, remotelog.ErrCorrupt) ||
		errors.Is(err, remotelog.ErrUnsupported) || errors.Is(err, disk.ErrArchived)
}

// reportCorrupt reports a segment once. It syncs first, because the leader may have deleted it.
func (m *Manager) reportCorrupt(seg *segment, err error) {
	s := m.shardOf(seg.Partition)
	if seg.reported || s == nil {
		return
	}
	seg.reported = true
	s.sync(func() {
		switch {
		case seg.State != remotelog.CopyFinished:
		case errors.Is(err, disk.ErrNotExist):
			m.reportMissing(seg, err)
		default:
			m.emitCorrupt(&seg.Segment, err)
		}
	})
}

// reportMissing blames the store instead of the segment if the marker is missing too.
func (m *Manager) reportMissing(seg *segment, err error) {
	m.marker.verify(func(unmarked error) {
		if seg.reported = unmarked == nil; seg.reported {
			m.emitCorrupt(&seg.Segment, err)
		} else if errors.Is(unmarked, errUnmarked) {
			m.marker.require(func(error) {}) // reports the store, also if no replica has records yet
		}
	})
}

func (m *Manager) emitCorrupt(s *remotelog.Segment, err error) {
	m.meter(s.Partition.Topic).CorruptReads++
	note := fmt.Sprintf("%s: %v", m.cfg.Layout.LogKey(s), err)
	m.emitSegment(event.RemoteSegmentCorrupt, s, -1, note)
}
