package share

import (
	"errors"
	"slices"

	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// fetch looks for records that its member may acquire, partition by partition, and waits for some if
// there are none.
type fetch struct {
	*collector
	keys    []sharestate.Key
	proofs  []proof // by the index in keys
	at      int     // of keys, the partition that is looked at
	left    int     // bytes
	records int
	isFull  bool // there is something to answer with

	deadline scheduler.Instant
	timer    scheduler.Timer
	busy     bool // a look is under way
	moved    bool // something has changed since it began
	ended    bool
}

func (m *Manager) fetch(c *collector) {
	f := &fetch{collector: c, keys: slices.Clone(c.session.keys), left: c.request.MaxBytes}
	f.records = c.request.MaxRecords
	f.deadline = m.now().Add(c.request.MaxWait)
	c.session.rotate()
	f.look()
}

// again has f look once more, in a later turn.
func (f *fetch) again() {
	if f.moved = true; f.busy || f.ended {
		return
	}
	f.busy = true
	f.m.env.Loop.Defer(f.look)
}

// look goes through the partitions from the first on.
func (f *fetch) look() {
	f.busy, f.moved, f.at = true, false, 0
	f.leave()
	if !f.isOpen() {
		f.end() // nobody waits for the answer
		return
	}
	if !f.hasEnough() {
		f.conclude()
		return
	}
	if !f.awaitsWitness() {
		f.next()
	}
}

// hasEnough reports whether there are as many bytes to acquire as the member waits for, or its time is over.
func (f *fetch) hasEnough() bool {
	want := f.request.MinBytes
	if want <= 1 || f.m.now() >= f.deadline {
		return true
	}
	for _, k := range f.keys {
		p, err := f.open1(k)
		if err != nil {
			return true
		}
		l := p.limits()
		offset, end := f.span(p, &l)
		if offset >= end {
			continue
		}
		leads := f.m.replicas.Partition(p.id)
		s, err := leads.Log().Read(storage.ReadRequest{Offset: offset, MaxBytes: want, UpTo: end, MinOneBatch: true}, nil)
		want -= s.Len
		s.Release()
		if err != nil || want <= 0 { // what memory does not have is old, and followed by more
			return true
		}
	}
	return false
}

// span is the offsets of a partition from which a member may acquire: none, or those in [offset, end).
func (f *fetch) span(p *Partition, l *limits) (offset, end int64) {
	offset, ok := p.next(l)
	if !ok {
		return 0, 0
	}
	leads := f.m.replicas.Partition(p.id)
	end = leads.HighWatermark()
	if l.committed {
		end = leads.Log().LastStableOffset()
	}
	if start := leads.Log().LogStartOffset(); offset < start {
		p.advanceTo(start)
		offset = start
	}
	return offset, end
}

// isOpen reports whether the session is still the member's.
func (c *collector) isOpen() bool {
	return c.m.sessions[sessionKey{c.request.Group, c.request.Member}] == c.session
}

// next looks at what is left of the partitions.
func (f *fetch) next() {
	for ; f.at < len(f.keys); f.at++ {
		if f.read(f.keys[f.at]) {
			return // it goes on when the disk has answered
		}
	}
	f.conclude()
}

// read acquires what there is in a partition; true if it has to wait for the disk.
func (f *fetch) read(k sharestate.Key) (waits bool) {
	p, err := f.open1(k)
	if err != nil {
		f.answer(k).Err = err
		f.isFull = true
		return false
	}
	if f.left <= 0 || f.records <= 0 {
		return false
	}
	l := p.limits()
	offset, end := f.span(p, &l)
	if offset >= end {
		return false
	}
	switch f.proofOf(f.at, p).verdict {
	case unproven: // the records have become available during this look
		f.moved = true
		return false
	case unwitnessed:
		f.answer(k).Err, f.isFull = kerr.NotLeaderForPartition, true
		return false
	}
	leads := f.m.replicas.Partition(p.id)
	q := storage.ReadRequest{
		Offset: offset, MaxBytes: f.left, UpTo: p.reach(offset, min(end, offset+int64(f.records)), &l),
		MinOneBatch: !f.isFull, Exact: true, ForConsumer: true,
	}
	// withhold archives records by what it reads, so that must be valid.
	q.Verify = f.m.cfg.Verify || l.committed && len(leads.Log().AbortedTxns(offset, q.UpTo)) > 0
	p.checkVisible(leads.Log(), q.UpTo, &l)
	p.reading = true
	within, taken := true, false
	take := func(s storage.Slice, err error) {
		f.take(p, offset, s, err)
		if taken = true; !within {
			f.at++
			f.next()
		}
	}
	readOrOneBatch(leads, q, end, l.committed, func(got replica.Records, err error) {
		if err != nil {
			take(got.Slice, err)
			return
		}
		p.withhold(offset, got, func(any bool, err error) {
			f.moved = f.moved || any // there may be more behind them
			take(got.Slice, err)
		})
	})
	within = false
	return !taken
}

// readOrOneBatch reads q. If the fetch may take fewer records than the next batch has, it reads
// that batch alone, up to end.
func readOrOneBatch(
	leads *replica.Partition, q storage.ReadRequest, end int64, withAborted bool,
	done func(replica.Records, error),
) {
	leads.Read(q, withAborted, func(got replica.Records, err error) {
		if err != nil || got.Len > 0 || q.UpTo == end || !q.MinOneBatch {
			done(got, err)
			return
		}
		got.Release()
		q.MaxBytes, q.UpTo = 1, end
		leads.Read(q, withAborted, done)
	})
}

// open1 is the partition of a key as the client may read it.
func (f *fetch) open1(k sharestate.Key) (*Partition, error) {
	if t := f.m.image().TopicByID(k.Topic); t == nil {
		return nil, kerr.UnknownTopicID
	} else if !f.request.MayRead(t.Name) {
		return nil, kerr.TopicAuthorizationFailed
	}
	return f.m.partition(k)
}

// take acquires what was read.
func (f *fetch) take(p *Partition, offset int64, s storage.Slice, err error) {
	p.reading = false
	if p.gone {
		err = kerr.NotLeaderForPartition
	}
	if errors.Is(err, storage.ErrCorrupt) {
		err = kerr.KafkaStorageError
	}
	if err != nil {
		s.Release()
		// The fetch waits if retention was faster, or the remote store is slower.
		if err != kerr.OffsetOutOfRange && !errors.Is(err, replica.ErrNotLoaded) {
			f.answer(p.key).Err, f.isFull = err, true
		}
		return
	}
	if !f.isOpen() { // it was closed while the disk read: the records are the others'
		s.Release()
		f.left, f.isFull = 0, true
		p.wakeOthers(f)
		return
	}
	got := p.acquire(f.request, offset, s.NextOffset, int64(f.records))
	if len(got) == 0 {
		s.Release()
		return
	}
	a := f.answer(p.key)
	a.Slice.Release() // of a look before
	a.Slice, a.Acquired = s, joined(got)
	for _, b := range got {
		f.records -= int(b.Last - b.First + 1)
	}
	f.left -= s.Len
	f.isFull = true
	p.wakeOthers(f)
}

// joined makes one of neighbours that were delivered as often.
func joined(all []sharestate.Batch) []sharestate.Batch {
	result := all[:0]
	for _, b := range all {
		if n := len(result); n > 0 && result[n-1].Last+1 == b.First && result[n-1].Count == b.Count {
			result[n-1].Last = b.Last
			continue
		}
		result = append(result, b)
	}
	return result
}

// wakeOthers has those look again who found the partition being read.
func (p *Partition) wakeOthers(f *fetch) {
	for _, o := range p.waiting {
		if o != f {
			o.again()
		}
	}
}

// conclude answers, or waits.
func (f *fetch) conclude() {
	now := f.m.now()
	switch {
	case f.isFull || now >= f.deadline:
		f.end()
	case f.moved:
		f.m.env.Loop.Defer(f.look)
	default:
		f.busy = false
		f.wait(now)
	}
}

func (f *fetch) wait(now scheduler.Instant) {
	for _, k := range f.keys {
		if p := f.m.partitions[k]; p != nil {
			p.waiting = append(p.waiting, f)
		}
	}
	if f.timer == nil {
		f.timer = f.m.env.Loop.AfterFunc(f.deadline.Sub(now), f.again)
	}
}

// leave takes f out of the partitions for which it waits.
func (f *fetch) leave() {
	for _, k := range f.keys {
		if p := f.m.partitions[k]; p != nil {
			p.waiting = slices.DeleteFunc(p.waiting, func(o *fetch) bool { return o == f })
		}
	}
}

func (f *fetch) end() {
	f.ended = true
	if f.timer != nil {
		f.timer.Stop()
	}
	for _, k := range f.session.untold {
		f.answer(k)
	}
	f.session.untold = nil
	f.close()
}
