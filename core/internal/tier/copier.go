package tier

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// copier copies the closed segments of a partition that this broker leads, one at a time, oldest
// first. A copy is a COPY_SEGMENT_STARTED record, the objects, their read-back, and a
// COPY_SEGMENT_FINISHED record.
//
// It repeats a failed copy under the same id. A new id for each try, as in Apache Kafka, would add
// records to the metadata topic for as long as the store is down.
type copier struct {
	t          *partition
	busy       bool
	role       role     // in which the running copy began
	attempt    *attempt // the unfinished copy; nil: none
	cancel     disk.Cancel
	failures   int
	knowsStore bool // see checkStore
	triedAt    scheduler.Instant
	reserved   int64 // bytes of the quota for an upload that has not begun

	isUnreadable bool // the store accepted the last upload, but did not return it
}

// attempt is a copy under one id.
type attempt struct {
	segment   remotelog.Segment
	checksums []byte
	started   bool         // its first record is in the table
	stored    bool         // the store has accepted all objects
	uploaded  bool         // they were read back, so its second record may have been written
	read      confirmation // by the last read-back; after a failure the next one continues it

	isWitnessed bool // the controller has confirmed that this broker led at witnessedAt
	witnessedAt scheduler.Instant
}

// quotaPause is how long a copy waits before it looks at the quota again.
const quotaPause = 100 * time.Millisecond

func (c *copier) mayCopy() bool {
	t := c.t
	return t.role.leads && t.role.tiered && !t.m.stopped && (!t.topic.CopyDisabled || c.isAwaited())
}

// isAwaited reports whether a follower of a formerly compacted topic cannot catch up without more
// copies. No setting withholds those.
func (c *copier) isAwaited() bool {
	return max(c.t.cachedView.end(), c.t.log().LocalStartOffset()) < c.t.replica.AwaitedCopyEnd()
}

// awaitsInVain reports whether such a follower needs a segment that cannot be copied before it has
// joined: the high watermark does not move below min.insync.replicas.
func (c *copier) awaitsInVain() bool {
	p, log := c.t.replica, c.t.log()
	return p.IsUnderMinISR() && c.isAwaited() &&
		slices.ContainsFunc(log.Segments(), func(s storage.SegmentInfo) bool {
			return s.Base < p.AwaitedCopyEnd() && s.End > log.LastStableOffset()
		})
}

// rollAwaited closes the active segment if such a follower waits for a part of it.
func (c *copier) rollAwaited() {
	segments := c.t.log().Segments()
	if segments[len(segments)-1].Base < c.t.replica.AwaitedCopyEnd() {
		c.t.log().Roll()
	}
}

func (c *copier) isCurrent() bool { return c.role == c.t.role && c.mayCopy() }

// onChange ends a copy that the partition's new role or settings do not allow.
func (c *copier) onChange() {
	switch {
	case c.isCurrent():
	case c.cancel != nil:
		c.cancel()
	case !c.busy:
		c.abandon()
	}
}

func (c *copier) abandon() {
	if a := c.attempt; a != nil {
		c.attempt = nil
		c.t.m.janitor.adopt(a)
	}
}

// next starts to copy if a segment is due.
func (c *copier) next() {
	if c.busy || !c.mayCopy() {
		return
	}
	if c.isAwaited() {
		c.rollAwaited()
	}
	if _, isDue := c.due(); !isDue {
		if c.attempt != nil && c.t.remote() != nil {
			c.abandon() // another copy has the records, or they have expired
		}
		return
	}
	c.busy, c.role = true, c.t.role
	c.t.m.copiers.acquire(c.begin)
}

// due returns the oldest local segment that is not copied, if it may be copied now.
func (c *copier) due() (storage.SegmentInfo, bool) {
	t := c.t
	v := t.currentView()
	if v == nil {
		return storage.SegmentInfo{}, false
	}
	log := t.log()
	copied := v.coveredFrom(log.LocalStartOffset(), isKept)
	segments := log.Segments()
	for i, s := range segments {
		if s.End > copied {
			return s, s.Settled && s.End <= log.LastStableOffset() && c.hasLagged(segments[i:])
		}
	}
	return storage.SegmentInfo{}, false
}

// hasLagged reports whether the first of these segments has waited for remote.copy.lag.*.
func (c *copier) hasLagged(segments []storage.SegmentInfo) bool {
	ms, size := c.t.topic.CopyLagMs, c.t.topic.CopyLagBytes
	if ms == 0 || size == 0 || ms < 0 && size < 0 || c.t.log().IsFull() || c.isAwaited() {
		return true
	}
	after := int64(0)
	for _, s := range segments[1:] {
		after += s.Size
	}
	age := c.t.m.env.Loop.UnixMilli() - segments[0].NewestMs
	return ms > 0 && (age >= ms || age < 0) || size > 0 && after >= size
}

// begin runs with a slot.
func (c *copier) begin() {
	m := c.t.m
	if !c.isCurrent() {
		c.end(errRoleChanged)
		return
	}
	switch a := c.attempt; {
	case a != nil && a.uploaded:
		c.finish()
		return
	case a != nil && a.stored:
		c.verify()
		return
	case m.copyQuota.IsOverdrawn(m.now()):
		m.after(quotaPause, c.begin)
		return
	}
	s, isDue := c.due()
	if !isDue {
		c.end(nil)
		return
	}
	if !c.mayRetry() {
		c.end(errOutage)
		return
	}
	c.reserved = s.Size // in the turn of the check, or all copiers would pass it together
	m.copyQuota.Take(m.now(), c.reserved)
	async.InOrder([]func(func(error)){m.marker.require, c.checkStore}, func(err error) {
		if err != nil || !c.isCurrent() {
			c.countFailure(err)
			c.end(err)
			return
		}
		c.export(s.Base)
	})
}

func (c *copier) export(base int64) {
	c.t.log().Export(base, func(x *storage.ExportedSegment, err error) {
		if err != nil {
			c.onExportFailed(base, err)
			return
		}
		log := c.t.log()
		async.InOrder([]func(func(error)){
			func(next func(error)) { c.copy(x, next) },
			func(next func(error)) { log.CheckExported(x, next) },
		}, func(err error) {
			x.Log.File.Close()
			if err != nil {
				c.onExportFailed(base, err)
				return
			}
			c.attempt.stored, c.attempt.read = true, confirmation{}
			c.verify()
		})
	})
}

var errOutage = errors.New("another partition tests whether the outage has ended")

// trialIntervals is after how many task intervals a partition retries a copy in any case.
const trialIntervals = 20

// mayRetry lets one partition in each task interval retry during an outage. Each try reads a whole
// segment, so the retries of all partitions would keep the disks busy.
func (c *copier) mayRetry() bool {
	m, now := c.t.m, c.t.m.now()
	isOutage := m.store.health[opWrite].failing || m.shardOf(c.t.id).writes.reported
	if c.failures > 0 && (isOutage || c.isUnreadable) {
		if now < m.nextTrial && now.Sub(c.triedAt) < trialIntervals*m.cfg.TaskInterval {
			return false
		}
		m.nextTrial = now.Add(m.cfg.TaskInterval)
	}
	c.triedAt = now
	return true
}

func (c *copier) onExportFailed(base int64, err error) {
	if t := c.t; errors.Is(err, storage.ErrCorrupt) {
		t.m.meter(t.id.Topic).CopyErrors++
		t.m.env.Event.Emit(&event.Event{
			Kind: event.LocalSegmentCorrupt, Partition: t.replica.ID(), TopicID: t.id.TopicID,
			Peer: -1, Epoch: c.role.epoch, Offset: base, Note: err.Error(),
		})
		c.abandon()                             // an upload of corrupt bytes may still arrive under its id
		c.failures = max(c.failures, doublings) // each try reads the whole segment
	}
	c.end(err)
}

// copy writes the first record and the objects.
func (c *copier) copy(x *storage.ExportedSegment, done func(error)) {
	indexes := remotelog.Indexes{
		Offsets: x.OffsetIndex, Times: x.TimeIndex, Transactions: x.TxnIndex,
		Producers: x.ProducerSnapshot, Epochs: x.EpochCheckpoint,
	}
	var checksums []byte
	c.t.m.env.Loop.Offload(func() { checksums = remotelog.Checksums(&indexes) }, func() {
		if !c.isCurrent() {
			done(errRoleChanged)
			return
		}
		invariant.Check(x.End <= c.t.log().HighWatermark(), "%s: copying up to %d, which is not "+
			"committed", c.t.replica.ID(), x.End)
		c.prepare(x, checksums)
		c.start(func(err error) {
			if err != nil {
				done(err)
				return
			}
			c.upload(x.Log, &indexes, done)
		})
	})
}

// prepare continues the unfinished attempt if it has the same content, or begins another.
func (c *copier) prepare(x *storage.ExportedSegment, checksums []byte) {
	m := c.t.m
	if a := c.attempt; a != nil && a.segment.Start == x.Base && a.segment.End == x.End-1 &&
		int(a.segment.Size) == x.Log.Len && bytes.Equal(a.checksums, checksums) && c.isOpen(a) {
		return
	}
	c.abandon()
	s := remotelog.Segment{
		Partition: c.t.id, Start: x.Base, End: x.End - 1, Broker: m.cfg.NodeID,
		MaxTimestamp: x.MaxTimestamp, Size: int32(x.Log.Len),
		EventTime:  cmp.Or(x.WrittenMs, m.env.Loop.UnixMilli()), // see retainedSince
		NoTxnIndex: len(x.TxnIndex) == 0,
	}
	binary.BigEndian.PutUint64(s.ID[:], m.random.Uint64()>>1) // in base64 it begins with no dash
	binary.BigEndian.PutUint64(s.ID[8:], m.random.Uint64())
	for _, e := range x.Epochs {
		s.Epochs = append(s.Epochs, remotelog.Epoch{Epoch: e.Epoch, Start: e.Start})
	}
	if len(checksums) <= m.cfg.CustomMetadataSize {
		s.Custom = checksums
	}
	c.attempt = &attempt{segment: s, checksums: checksums}
}

// isOpen reports whether an attempt may still be finished: no other broker has begun to delete it.
// A leader that is cut off would not know that, and its uploads would outlast the deletion. It
// cannot write the first record of a new attempt.
func (c *copier) isOpen(a *attempt) bool {
	m := c.t.m
	s := m.lookup(&a.segment)
	since := m.now().Add(-m.grace())
	return s == nil && !a.started || s != nil && s.State == remotelog.CopyStarted &&
		(c.t.replica.HasLedSince(since) || a.isWitnessed && a.witnessedAt > since)
}

// witnessPoll is how often a copy looks whether the controller has confirmed its leader.
const witnessPoll = 50 * time.Millisecond

// seekWitness precedes isOpen. Below min.insync.replicas the followers cannot prove that this
// broker still leads, so the controller does. Such a leader must keep copying: a new replica of a
// formerly compacted topic may wait for the next segment. done may run before seekWitness returns.
func (c *copier) seekWitness(a *attempt, done func()) {
	m, p := c.t.m, c.t.replica
	if !c.isCurrent() || c.isOpen(a) || !p.IsUnderMinISR() || !p.IsCoordinated() {
		done()
		return
	}
	began, round := m.now(), p.BeginRound()
	deadline := began.Add(m.grace())
	p.SeekWitness(deadline)
	var poll func()
	poll = func() {
		switch {
		case !c.isCurrent() || m.now() >= deadline:
			done()
		case p.IsConfirmed(round):
			a.isWitnessed, a.witnessedAt = true, began
			done()
		default:
			m.after(witnessPoll, poll)
		}
	}
	poll()
}

func (c *copier) start(done func(error)) {
	a := c.attempt
	if a.started {
		done(nil)
		return
	}
	r := remotelog.Record{Type: remotelog.SegmentRecord, Segment: a.segment}
	headers := outcomesHeader(c.t.log(), a.segment.End+1)
	c.t.m.write(c.t.id, headers, []remotelog.Record{r}, func(err error) {
		a.started = err == nil
		done(err)
	})
}

// finish writes the second record. Only the table says whether it counts: a new leader may have
// begun to delete the segment before.
func (c *copier) finish() {
	m, a := c.t.m, c.attempt
	c.checkUploaded(a)
	r := m.update(&a.segment, remotelog.CopyFinished)
	m.write(c.t.id, nil, []remotelog.Record{r}, func(err error) {
		if err != nil {
			c.end(err)
			return
		}
		if s := m.lookup(&a.segment); s != nil && s.State == remotelog.CopyFinished {
			s.confirmed, c.attempt = a.read, nil
			m.emitSegment(event.RemoteCopyFinished, &s.Segment, c.role.epoch, "")
			if c.isCurrent() {
				c.t.offload()
			}
		}
		c.abandon()
		c.end(nil)
	})
}

// end releases the slot, and continues with the next segment or after a backoff.
func (c *copier) end(err error) {
	t := c.t
	if t.m.stopped {
		return
	}
	t.m.copyQuota.Take(t.m.now(), -c.reserved)
	c.reserved = 0
	pause := time.Duration(0)
	switch {
	case !c.isCurrent():
		c.abandon()
		c.failures = 0
	case err != nil:
		c.failures++
		pause = t.m.backoff(c.failures)
	default:
		c.failures = 0
	}
	t.m.env.Loop.Defer(t.m.copiers.release)
	t.m.after(pause, func() {
		c.busy = false
		c.onChange()
		t.runTasks()
	})
}
