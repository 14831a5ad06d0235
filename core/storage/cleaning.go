package storage

import (
	"errors"
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/record"
)

// errUnreadable ends a cleaning after a read error, or at a run of odd epochs. An inspection decides
// whether the error was a sector or the whole disk, and whether the run is the log's.
var errUnreadable = fmt.Errorf("%w after a read error", errAbandoned)

// cleaning is one compaction of a log. It maps each key of the dirty range to its latest offset.
// Then it writes all segments again, group by group, without the superseded records. The log goes
// on meanwhile: only the swap of a group waits in its queue.
//
// It holds at most the offset map, a chunk and what is left of it.
type cleaning struct {
	*rewrite
	cfg        *CleanerConfig
	from, upTo int64 // see dirtyRange

	limit  removalLimit
	keys   cleanMap
	txns   *cleanTxns
	buffer scanBuffer

	audit     *audit    // nil: none
	oversized oversized // the first batch that a sieve has skipped
}

// clean compacts the range, and calls done at the end. A corrupt log is not tried again before its
// repair. A log without space is.
func (d dirtyRange) clean(cfg *CleanerConfig, done func()) {
	l := d.log
	l.checkCleanable(d.upTo)
	c := &cleaning{rewrite: beginRewrite(l), cfg: cfg, from: d.from, upTo: d.upTo}
	c.buffer.chunk = cfg.IOBufferBytes
	if x := l.env.Buggify; x.Fires(buggify.CleanChunk) {
		c.buffer.chunk = record.HeaderSize + x.Pick(buggify.CleanChunk, 500)
	}
	c.onEnd, c.limit = append(c.onEnd, done), l.removals.limit(l, c.nowMs)
	c.audit = newAudit(c)
	l.emitBatch(event.CleaningBegan, -1, c.from, c.upTo-c.from, nil)
	steps(c.conclude, c.mapKeys, c.writeGroups)
}

func (c *cleaning) conclude(err error) {
	l := c.log
	l.report(c.keys.oversized)
	l.report(c.oversized)
	switch {
	case err == nil && c.keys.isWithinBatch:
		l.rewriter.resumeAt = c.keys.keys.latest + 1
	case err == nil:
		l.assert(c.keys.keys.latest < max(c.upTo, l.segments.first().base), // retention may be faster
			"the cleaned offset passes the compacted range")
		if !c.keys.full {
			c.audit.conclude()
		}
		if end := c.keys.keys.latest + 1; end > c.from {
			l.cleaned = end
		}
		if l.removals.guard != nil {
			l.removals.guard.OnCleaned()
		}
	case errors.Is(err, ErrCorrupt):
		l.rewriter.isUncleanable = true
		l.env.Event.Emit(&event.Event{
			Kind: event.Uncleanable, Partition: l.partition, TopicID: l.topicID, Peer: -1, Epoch: -1,
			Offset: l.cleaned, Note: err.Error(),
		})
		err = nil
	}
	c.end("clean", err)
}

// mapKeys fills the offset map from the dirty segments, until it is full.
func (c *cleaning) mapKeys(done func(error)) {
	l := c.log
	memory := c.cfg.DedupeBufferBytes
	if x := l.env.Buggify; x.Fires(buggify.CleanMapFull) {
		memory = int64(mapSlotSize * (1 + x.Pick(buggify.CleanMapFull, 20)))
	}
	m := &c.keys
	m.keyLimit = l.env.Buggify.Threshold("storage/skimmed-whole", skimmedKey)
	m.from, m.end = max(c.from, l.rewriter.resumeAt), c.upTo
	m.txns = newCleanTxns(l.AbortedTxns(c.from, c.upTo))
	m.keys.init(memory, c.cfg.LoadPercent, l.env.Rand(env.Secret+"storage/cleaner"))
	dirty := l.segments.overlapping(c.from, c.upTo)
	sequence(len(dirty), func(i int, next func(error)) {
		g := dirty[i]
		if m.full {
			next(nil)
			return
		}
		c.feed(g, &feed{from: c.from, take: m.take, enough: func() bool { return m.full }}, func(err error) {
			if err == nil && !m.full {
				m.keys.latest = max(m.keys.latest, l.segmentEnd(g)-1)
			}
			next(err)
		})
	}, done)
}

// writeGroups writes the segments up to the end of what is mapped anew.
func (c *cleaning) writeGroups(done func(error)) {
	l := c.log
	end := c.keys.keys.latest + 1
	c.txns = newCleanTxns(l.AbortedTxns(l.segments.first().base, c.upTo)) // the last segment may go on behind what is mapped
	groups := c.group(l.segments.overlapping(math.MinInt64, end))
	sequence(len(groups), func(i int, next func(error)) {
		c.writeGroup(groups[i], c.step(next))
	}, done)
}

// group puts neighbours together that fit in one segment (Kafka's groupSegmentsBySize).
func (c *cleaning) group(all []*segment) (groups [][]*segment) {
	l := c.log
	indexable := max(int64(l.config.SegmentIndexBytes)/timeEntrySize, 1) * max(int64(l.config.IndexIntervalBytes), 1)
	for len(all) > 0 {
		n, size := 1, all[0].size
		for n < len(all) && size+all[n].size <= min(int64(l.config.SegmentBytes), indexable) && l.segmentEnd(all[n])-1-all[0].base <= math.MaxInt32 {
			size += all[n].size
			n++
		}
		groups = append(groups, all[:n])
		all = all[n:]
	}
	return groups
}

// feed is what a cleaning does with the batches of a segment.
type feed struct {
	from   int64                     // begin with the batch that has this offset
	take   func([]byte) (int, error) // see scan; it checks the CRCs
	after  func(next func(error))    // follows on the loop; may be nil
	enough func() bool               // see scan
}

// feed scans a segment.
func (c *cleaning) feed(g *segment, f *feed, done func(error)) {
	switch {
	case g.removed: // by retention
		done(errAbandoned)
		return
	case g.size == 0:
		done(nil)
		return
	}
	s := c.scanOf(g, f)
	s.file.Retain()
	s.done = func(err error) {
		s.file.Close()
		if err == errUnreadable || errors.Is(err, ErrCorrupt) {
			c.log.Suspect(g.base)
		}
		done(err)
	}
	if f.from <= g.base {
		s.read(nil)
		return
	}
	c.log.withIndex(g, c.step(func(err error) {
		if err == nil {
			s.pos = g.index.lookup(f.from - g.base)
		}
		s.read(err)
	}))
}

func (c *cleaning) scanOf(g *segment, f *feed) *scan {
	s := &scan{file: g.file, end: g.size, buffer: &c.buffer, enough: f.enough}
	headers := c.log.checkOf(g, g.base)
	s.offload = func(work, done func()) { async.OffloadSlow(c.log.env.Loop, work, done) }
	s.onRead = func(err error) error {
		if isCorruption(err) {
			err = errUnreadable
		}
		return c.check(err)
	}
	s.take = func(chunk []byte) (used int, err error) {
		if used, err = f.take(chunk); err == nil {
			err = checkHeaders(headers, chunk[:used], s.pos, s.end)
		}
		return used, err
	}
	s.use = func(_ []byte, err error, next func(error)) {
		if err = c.check(err); err != nil || f.after == nil {
			next(err)
			return
		}
		f.after(c.step(next))
	}
	return s
}

// checkHeaders validates the offsets and epochs of the batches at pos of a file that ends at end.
func checkHeaders(headers *SegmentCheck, batches []byte, pos, end int64) error {
	for len(batches) > 0 {
		b, rest, _ := record.Parse(batches)
		if headers.identity.rejects(b.CRC(), pos) {
			return errForeign
		}
		if err := headers.addHeader(b); err != nil && headers.mayBeOddRun(b) {
			return errUnreadable
		} else if err != nil {
			return err
		}
		batches, pos = rest, pos+int64(len(b))
	}
	if pos < end {
		return nil
	}
	return headers.End()
}

// groupWriter writes the remaining records of some adjacent segments as one segment.
type groupWriter struct {
	replacement
	cleaning *cleaning
	sieve    sieve
}

// writeGroup replaces adjacent segments by one.
func (c *cleaning) writeGroup(old []*segment, done func(error)) {
	l := c.log
	w := &groupWriter{replacement: newReplacement(c.rewrite, old), cleaning: c}
	if !w.isOfLog() {
		done(errAbandoned)
		return
	}
	base := w.made.base
	w.onAdopted = func() { l.emitBatch(event.SegmentsReplaced, -1, base, w.upTo-base, nil) }
	w.sieve = sieve{
		keyLimit: c.keys.keyLimit,
		keys:     &c.keys.keys, txns: c.txns, producers: l.producers.lastRecords(l.highWatermark),
		bounds: bounds{base, w.upTo}, nowMs: c.nowMs, retentionMs: l.config.DeleteRetentionMs,
		limit: c.limit, skipped: l.rewriter.skipped, audit: c.audit,
	}
	steps(func(err error) { w.cleanUp(err, done) }, w.create, w.copy, w.store)
}

func (w *groupWriter) copy(done func(error)) {
	sequence(len(w.old), func(i int, next func(error)) {
		w.cleaning.feed(w.old[i], &feed{take: w.sieve.take, after: w.write}, next)
	}, done)
}

// write appends what the sieve left of a chunk.
func (w *groupWriter) write(next func(error)) {
	out := w.sieve.out
	if len(out) == 0 {
		next(nil)
		return
	}
	pos := w.made.size
	if pos+int64(len(out)) > math.MaxInt32 {
		next(fmt.Errorf("%w: the segment from offset %d on would get too large", ErrCorrupt, w.made.base)) // by compression: it stays as it is
		return
	}
	for rest := out; len(rest) > 0; {
		b, after, _ := record.Parse(rest)
		w.add(b)
		w.log.emitBatch(event.BatchRetained, b.LeaderEpoch(), b.BaseOffset(), b.NextOffset()-b.BaseOffset(), b)
		rest = after
	}
	w.made.file.WriteAt([][]byte{out}, pos, next)
}

// store puts the new segment in the place of the old ones, unless it equals the only old one.
func (w *groupWriter) store(done func(error)) {
	w.made.aborted.entries = w.cleaning.txns.takeKept()
	if w.log.rewriter.skipped != w.sieve.skipped {
		w.log.rewriter.skipped, w.cleaning.oversized = w.sieve.skipped, w.sieve.oversized
	}
	if len(w.old) == 1 && !w.sieve.changed {
		w.made.removed = true
		done(nil)
		return
	}
	steps(done, w.persist, w.swap)
}
