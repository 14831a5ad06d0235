package tier

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// waiter is a ListOffsets lookup that waits for the store or the metadata.
type waiter struct {
	t     *partition
	role  role
	timer scheduler.Timer
	// poll makes progress. It returns ErrPending to be called again after the next load or sync.
	poll  func() error
	fail  func(error)
	ended bool
}

// pollInterval is how often a lookup repeats a load that found the queue full.
const pollInterval = 250 * time.Millisecond

// wake has the readers look again, after a load or a sync.
func (t *partition) wake() {
	for _, w := range slices.Clone(t.waiters) {
		w.resume()
	}
	if !t.closed {
		t.replica.WakeRemoteReaders()
	}
}

func (t *partition) newWaiter(timeout time.Duration, fail func(error)) *waiter {
	if timeout <= 0 {
		timeout = t.m.dynamic.ListOffsetsTimeout
	}
	w := &waiter{t: t, role: t.role, fail: fail}
	deadline := t.m.now().Add(timeout)
	w.timer = t.m.env.Loop.AfterFunc(min(timeout, pollInterval), func() {
		left := deadline.Sub(t.m.now())
		if left <= 0 {
			w.abort(kerr.RequestTimedOut)
			return
		}
		w.timer.Reset(min(left, pollInterval))
		w.resume()
	})
	t.waiters = append(t.waiters, w)
	return w
}

func (w *waiter) resume() {
	switch {
	case w.ended:
	case w.role != w.t.role:
		w.abort(kerr.NotLeaderForPartition)
	default:
		if err := w.poll(); err != nil && err != storage.ErrPending {
			w.abort(err)
		}
	}
}

func (w *waiter) abort(err error) {
	w.end()
	w.fail(err)
}

func (w *waiter) end() {
	w.ended = true
	w.timer.Stop()
	w.t.waiters = slices.DeleteFunc(w.t.waiters, func(o *waiter) bool { return o == w })
}

// CopiedEnd implements replica.RemoteLog.
func (t *partition) CopiedEnd(timeout time.Duration, done func(int64, error)) {
	w := t.newWaiter(timeout, func(err error) { done(-1, err) })
	w.poll = func() error {
		v, err := t.readView()
		if err == nil && !t.synced {
			err = storage.ErrPending
		}
		if err == nil {
			w.end()
			done(v.end(), nil)
		}
		return err
	}
	w.resume()
}

// searchBytes is how much a search by timestamp examines in one piece of work.
const searchBytes = 1 << 20

// search looks for the first remote record whose timestamp is not below a given one.
type search struct {
	*waiter
	timestamp int64
	offset    int64 // no earlier record matches
	largest   int64 // of the timestamps of the segments so far, by their metadata
	working   bool
	done      func(replica.ListOffsetResult)
}

// FindTimestamp implements replica.RemoteLog.
func (t *partition) FindTimestamp(
	timestamp int64, timeout time.Duration, done func(replica.ListOffsetResult),
) {
	s := &search{timestamp: timestamp, largest: -1, done: done}
	s.waiter = t.newWaiter(timeout, func(err error) { done(replica.ListOffsetResult{Err: err}) })
	s.poll = s.advance
	s.resume()
}

func (s *search) advance() error {
	if s.working {
		return storage.ErrPending
	}
	t := s.t
	s.offset = max(s.offset, t.log().LogStartOffset())
	for local := t.log().LocalStartOffset(); s.offset < local; {
		v, err := t.readView()
		if err != nil {
			return err
		}
		span, err := t.find(v, s.offset)
		if err != nil {
			return err
		}
		end := min(span.end, local)
		if span.MaxTimestamp >= s.timestamp {
			if err := s.examine(t.m.cache.open(span.segment, t), end); err != nil {
				return err
			}
		}
		s.offset, s.largest = end, max(s.largest, span.MaxTimestamp)
	}
	s.end()
	s.done(replica.ListOffsetResult{Timestamp: s.largest, Offset: -1, LeaderEpoch: -1})
	return nil
}

// examine searches the next batches of a segment. It returns nil if none is left before end.
func (s *search) examine(seg *cachedSegment, end int64) error {
	if err := s.t.m.cache.needIndex(seg); err != nil {
		return err
	}
	s.offset = min(max(s.offset, seg.index.LookupTime(s.timestamp)), end)
	most := s.t.m.env.Buggify.Threshold("tier/search-bytes", searchBytes)
	got, err := s.t.read(storage.ReadRequest{
		Offset: s.offset, MaxBytes: most, UpTo: end, MinOneBatch: true,
	})
	if err != nil || got.Len == 0 {
		return err
	}
	s.working = true
	var r replica.ListOffsetResult
	timestamp, from := s.timestamp, s.offset
	async.OffloadSlow(s.t.m.env.Loop, func() {
		r.Offset, r.Timestamp, r.LeaderEpoch, err = got.FindTimestamp(timestamp, from)
	}, func() {
		s.working, s.offset = false, got.NextOffset
		got.Release()
		switch {
		case s.ended:
		case err != nil:
			s.abort(kerr.CorruptMessage)
		case r.Offset >= 0:
			s.end()
			s.done(r)
		default:
			s.resume()
		}
	})
	return storage.ErrPending
}
