package replica

import (
	"slices"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/internal/freelist"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// delayedFetch is a fetch request until it is answered: parked while there is nothing to say, then waiting for reads.
type delayedFetch struct {
	m      *Manager
	params FetchParams
	done   func([]wire.FetchPartition, func())

	parts     []wire.FetchPartition // the answers, in request order
	slices    []Records             // what the answers' chunks hold on to
	bytes     int                   // read so far, and an estimate of what is being read
	reading   int                   // reads under way
	throttled int                   // bytes for followers that count as throttled
	stale     bool                  // see isStale
	urgent    bool                  // an answer is an error or a divergence: do not wait
	remote    remoteFetch
	sized     []sizedRead // counted in bytes, and not begun

	afterFirstRead int  // the entry after a disk read that began with all of MaxBytes; 0: none
	hasRecords     bool // an entry has got records in this pass

	expiry expiry
	waits  []*fetchWait // one per entry, while parked
	ticket uint64       // Manager.readPass when it was parked
	parked bool
	woken  bool

	arrivedAt  scheduler.Instant
	notesOnly  bool // it has no response; see NoteFetch
	isArriving bool // in its first pass
	expected   int  // waits that expect a write

	onRelease func() // made once
	lent      bool   // the answer was given and not yet released
}

func (m *Manager) newFetch(params FetchParams, done func([]wire.FetchPartition, func())) *delayedFetch {
	var op *delayedFetch
	if last := len(m.fetches) - 1; last >= 0 {
		op, m.fetches = m.fetches[last], m.fetches[:last]
	} else {
		op = &delayedFetch{m: m}
		op.expiry = expiry{pos: notWaiting, onExpire: op.expire}
		op.onRelease = op.release
	}
	op.params, op.done, op.urgent, op.notesOnly = params, done, false, false
	if f := params.session; f != nil {
		f.op = op
	}
	return op
}

// fetchWait is a parked fetch's place in one partition's list.
type fetchWait struct {
	op         *delayedFetch
	list       *fetchList
	p          *Partition
	offset     int64
	moved      bool // there is something to read
	heldBack   bool // there is, but not yet for this follower
	expects    bool // a write; see expectWrite
	prev, next *fetchWait
}

// fetchList is a partition's parked fetches, in order of arrival.
type fetchList struct{ first, last *fetchWait }

func (l *fetchList) add(w *fetchWait) {
	w.list, w.prev, w.next = l, l.last, nil
	for w.prev != nil && w.prev.op.ticket > w.op.ticket { // the partition was idle in its session
		w.prev, w.next = w.prev.prev, w.prev
	}
	if w.prev == nil {
		l.first = w
	} else {
		w.prev.next = w
	}
	if w.next == nil {
		l.last = w
	} else {
		w.next.prev = w
	}
}

func (w *fetchWait) remove() {
	l := w.list
	if w.prev == nil {
		l.first = w.next
	} else {
		w.prev.next = w.next
	}
	if w.next == nil {
		l.last = w.prev
	} else {
		w.next.prev = w.prev
	}
	w.list, w.prev, w.next = nil, nil, nil
}

// wake has the fetches looked at that can now read something: end is the new end of what they may read, stable that of those which
// read what is decided.
func (l *fetchList) wake(end, stable int64) {
	for w := l.first; w != nil; w = w.next {
		if !w.heldBack && (w.offset < stable || w.offset < end && !w.op.params.ReadCommitted) {
			w.moved = true
			w.op.wake(false)
		}
	}
}

// wakeAll has all of them answered: the partition is not what it was when they came.
func (l *fetchList) wakeAll() {
	for w := l.first; w != nil; w = w.next {
		w.op.wake(true)
	}
}

// wake has op looked at when the turn ends: then all partitions that moved in this turn go into one answer, and nobody's
// callback runs in the middle of a change of state.
func (op *delayedFetch) wake(urgent bool) {
	op.urgent = op.urgent || urgent
	if op.woken {
		return
	}
	op.woken = true
	if len(op.m.woken) == 0 {
		op.m.loop.Defer(op.m.onWoken)
	}
	op.m.woken = append(op.m.woken, op)
}

func (m *Manager) flushWoken() {
	for i := 0; i < len(m.woken); i++ { // may grow
		op := m.woken[i]
		op.woken = false
		if op.parked {
			op.retry()
		}
	}
	clear(m.woken)
	m.woken = m.woken[:0]
}

// park waits for one of the partitions to move, at most the request's longest wait.
//
// A follower's parked fetch is not answered because the high watermark moved on: its own stays behind until its
// next answer, at most replica.fetch.wait.max.ms. Kafka does the same (it once answered early, KIP-392, for the sake of
// consumers that fetch from followers). An early answer would cost two more messages per follower and produce,
// and buys nothing here: a produce with acks=all and consumers wait for the leader's high watermark, and a new leader
// finds out what is committed from its followers' next fetches in any case (KIP-207 covers the meantime).
func (op *delayedFetch) park() {
	op.parked, op.urgent, op.expected = true, false, 0
	op.waits, op.ticket = op.waits[:0], op.m.readPass
	for i := range op.params.Entries {
		e := &op.params.Entries[i]
		p := op.m.byID.get(e.Partition)
		if w := op.waitAt(p, e.readsFrom()); op.params.isFollower() {
			w.heldBack = p.holdsBack(p.lead.follower(op.params.ReplicaID))
			if p.awaitsRound(&e.Coordination) { // it began while the fetch read a later entry
				op.wake(true)
			}
		}
	}
	if op.params.isFollower() {
		op.m.parkedFollowers = append(op.m.parkedFollowers, op)
	}
	wait := max(op.params.MaxWait, op.remote.wait)
	if x := op.m.env.Buggify; x.Fires(buggify.EarlyEmpty) {
		wait = x.Delay(buggify.EarlyEmpty, wait)
	}
	op.m.purgatory.add(&op.expiry, wait)
}

// waitAt adds the wait of the next entry.
func (op *delayedFetch) waitAt(p *Partition, offset int64) *fetchWait {
	n := len(op.waits)
	if op.waits = slices.Grow(op.waits, 1)[:n+1]; op.waits[n] == nil {
		op.waits[n] = new(fetchWait)
	}
	w := op.waits[n]
	*w = fetchWait{op: op, p: p, offset: offset}
	if op.params.isFollower() {
		p.followerFetches.add(w)
	} else {
		p.consumerFetches.add(w)
	}
	return w
}

func (op *delayedFetch) unpark() {
	op.parked = false
	if op.params.isFollower() {
		at := slices.Index(op.m.parkedFollowers, op)
		invariant.Check(at >= 0, "replica: a follower's fetch ends its wait twice")
		op.m.parkedFollowers = slices.Delete(op.m.parkedFollowers, at, at+1)
	}
	op.m.purgatory.remove(&op.expiry)
	for i := range op.waits {
		op.waits[i].remove()
	}
}

// retry answers, unless more bytes were asked for than there are and nothing presses.
func (op *delayedFetch) retry() {
	if (op.params.MinBytes > 1 || op.remote.waits) && !op.urgent {
		op.read(false)
		if !op.isSatisfied() {
			op.drop()
			return
		}
		op.unpark()
		op.maybeAnswer()
		return
	}
	op.unpark()
	if !op.urgent {
		op.readMoved()
		op.maybeAnswer()
		return
	}
	op.answer()
}

func (op *delayedFetch) expire() {
	op.unpark()
	op.answer()
}

// answer reads whatever is there and sends it.
func (op *delayedFetch) answer() {
	op.read(false)
	op.maybeAnswer()
}

// drop forgets what was read.
func (op *delayedFetch) drop() {
	for i := range op.slices {
		op.slices[i].Release()
	}
	op.slices = op.slices[:0]
	op.forgetSized()
}

// maybeAnswer calls done when no read is under way.
func (op *delayedFetch) maybeAnswer() {
	if op.done == nil {
		return
	}
	op.startSized()
	if op.readRest(); op.reading > 0 {
		return
	}
	if f := op.params.session; f != nil && f.session.current == f {
		if f.session.responses++; op.m.env.AuditFetch != nil {
			op.auditIdle(f.session)
		}
	}
	done := op.done
	op.done, op.lent = nil, true
	op.countFetched(op.parts)
	if op.throttled > 0 {
		op.m.throttles.leader.Record(op.m.loop.Now(), op.throttled)
	}
	done(op.parts, op.onRelease)
}

// release ends the answer; op may then serve another request.
func (op *delayedFetch) release() {
	invariant.Check(op.lent, "replica: a fetch was released twice")
	op.lent = false
	op.recycle()
}

func (op *delayedFetch) recycle() {
	op.drop()
	clear(op.parts) // they hold on to chunks
	op.params.Entries, op.params.session = nil, nil
	op.m.fetches = freelist.Put(op.m.fetches, op, cap(op.parts))
}
