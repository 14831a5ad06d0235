package storage

import (
	"errors"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/record"
)

// found is the first record of a batch that matches a timestamp.
type found struct {
	offset, timestamp int64
	epoch             int32
}

// errStop ends a walk through records.
var errStop = errors.New("storage: stop")

// OffsetForTimestamp finds the first record, of those that lie below upTo, whose timestamp is ts or later
// (ListOffsets). It answers offset -1, timestamp -1, epoch -1 if there is none. It searches only the
// disk, and may miss records that local retention deletes meanwhile: the local start shows that.
func (l *Log) OffsetForTimestamp(ts, upTo int64, done func(offset, timestamp int64, epoch int32, err error)) {
	if l.home == nil {
		l.searchSegments(ts, upTo, done)
		return
	}
	retry := func() { l.OffsetForTimestamp(ts, upTo, done) }
	if l.moving { // the move waits for the old log directory
		l.afterMove = append(l.afterMove, retry)
		return
	}
	if q := &l.home.lookups; q.begin(maxLookups, retry) {
		l.searchSegments(ts, upTo, func(offset, timestamp int64, epoch int32, err error) {
			done(offset, timestamp, epoch, err)
			q.end(maxLookups)
		})
	}
}

func (l *Log) searchSegments(ts, upTo int64,
	done func(offset, timestamp int64, epoch int32, err error)) {
	if err := l.down(); err != nil {
		done(-1, -1, -1, err)
		return
	}
	var all []*segment
	for _, g := range l.segments.all() {
		if g.maxTimestamp >= ts && g.base < upTo {
			all = append(all, g)
		}
	}
	hit := found{-1, -1, -1}
	j, layout := newJob(l, nil, samePositions), l.layout
	sequence(len(all), func(i int, next func(error)) {
		if hit.offset >= 0 {
			next(nil)
			return
		}
		l.searchSegment(all[i], ts, upTo, &hit, next)
	}, func(err error) {
		switch {
		case l.down() != nil:
			done(-1, -1, -1, ErrOffline)
		case err == nil && (j.isStale() || layout != l.layout):
			l.searchSegments(ts, upTo, done)
		default:
			done(hit.offset, hit.timestamp, hit.epoch, err)
		}
	})
}

// MaxTimestampOffset finds the first record, below upTo, of the largest timestamp in the log (KIP-734).
func (l *Log) MaxTimestampOffset(upTo int64, done func(offset, timestamp int64, epoch int32, err error)) {
	latest, from := int64(-1), (*segment)(nil)
	for _, g := range l.segments.all() {
		if g.maxTimestamp > latest {
			latest, from = g.maxTimestamp, g
		}
	}
	if from != nil && from.base < l.localStart { // the segment's latest record may be deleted
		l.bisectTimestamp(-1, latest, latest, func(largest int64, err error) {
			if err != nil || largest < 0 {
				done(-1, -1, -1, err)
				return
			}
			l.OffsetForTimestamp(largest, upTo, done)
		})
		return
	}
	if from == nil {
		done(-1, -1, -1, l.down())
		return
	}
	l.OffsetForTimestamp(latest, upTo, done)
}

// search is a walk through a segment that may have what is looked for.
type search struct {
	log        *Log
	seg        *segment
	ts         int64 // what is found is not before it,
	from, upTo int64 // and lies in [from, upTo)
	hit        *found
	done       func(error)
}

func (l *Log) searchSegment(g *segment, ts, upTo int64, hit *found, done func(error)) {
	l.withIndex(g, func(err error) {
		if isDeviceFailure(err) {
			l.fail("read", err)
		}
		if err != nil {
			done(err)
			return
		}
		s := &search{log: l, seg: g, ts: ts, from: l.localStart, upTo: min(upTo, l.written, l.endOf(g)), hit: hit, done: done}
		s.scan(g.index.lookup(max(g.times.lookup(ts-1), s.from-g.base)))
	})
}

// scan looks, from pos on, for a batch whose timestamps say that it may have a match. It reads one
// batch more, which confirms the offsets of the last.
func (s *search) scan(pos int64) {
	l, g, j := s.log, s.seg, newJob(s.log, s.seg, samePositions)
	if g.removed || g.file == nil {
		s.done(nil)
		return
	}
	var batch record.Batch
	end := int64(-1) // the position after the last batch that counts
	visit := func(b record.Batch, at int64) bool {
		switch {
		case end >= 0:
			return false
		case b.NextOffset() > s.upTo:
		case b.MaxTimestamp() >= s.ts && b.NextOffset() > s.from && b.Count() > 0: // compaction keeps the timestamp of what it empties
			batch = append(record.Batch(nil), b...)
		default:
			return true
		}
		end = at + int64(len(b))
		return true
	}
	size := l.writtenSize(g)
	pos, _ = g.validAround(s.from, pos, size) // a later corrupt range may have the match
	w := checkedScan{file: g.reader(), check: l.checkOf(g, g.base), pos: pos, end: size, visit: visit}
	l.scanChecked(w, func(r scanResult) {
		switch {
		case j.isStale(): // the caller searches again
			s.done(nil)
		case r.err != nil && (end < 0 || r.pos < end):
			l.Suspect(r.next)
			s.done(r.err)
		case batch == nil:
			s.done(nil)
		default:
			s.look(batch, end)
		}
	})
}

// look looks at the records of a batch, off the loop: they may be compressed. The latest may lie below the log start, and no other match: then the search
// goes on behind the batch, as FileRecords.searchForTimestamp does.
func (s *search) look(b record.Batch, behind int64) {
	var err error
	var unread oversized
	result := found{-1, -1, -1}
	work := func() { result, err = firstRecord(b, s.ts, s.from, &unread) }
	async.OffloadSlow(s.log.env.Loop, work, func() {
		s.log.report(unread)
		if err == nil && result.offset < 0 {
			s.scan(behind)
			return
		}
		*s.hit = result
		s.done(err)
	})
}

// firstRecord is the first record of b at or after offset from whose timestamp is ts or later.
// If memory does not suffice to read b, it is b's first offset: a consumer misses nothing there.
func firstRecord(b record.Batch, ts, from int64, unread *oversized) (found, error) {
	hit := found{-1, -1, -1}
	err := b.Skim(nil, skimmedKey, func(r record.Record) error {
		at, stamp := b.BaseOffset()+int64(r.OffsetDelta), b.BaseTimestamp()+r.TimestampDelta
		if b.IsLogAppendTime() {
			stamp = b.MaxTimestamp()
		}
		if at < from || stamp < ts {
			return nil
		}
		hit = found{at, stamp, b.LeaderEpoch()}
		return errStop
	})
	if lacksMemory(err) && b.LastOffset() >= from {
		unread.set(b, "%v. A lookup by timestamp returns its first offset", err)
		hit = found{max(b.BaseOffset(), from), b.MaxTimestamp(), b.LeaderEpoch()}
	}
	if errors.Is(err, errStop) || lacksMemory(err) {
		err = nil
	}
	return hit, err
}

// bisectTimestamp finds the largest timestamp of the records from the log start on, or -1. It lies
// in [low, high], and probe is the timestamp to try first.
func (l *Log) bisectTimestamp(low, high, probe int64, done func(largest int64, err error)) {
	l.OffsetForTimestamp(probe, l.LogEndOffset(), func(offset, timestamp int64, _ int32, err error) {
		if offset >= 0 {
			low = timestamp
		} else {
			high = probe - 1
		}
		if err != nil || low >= high {
			done(low, err)
			return
		}
		l.bisectTimestamp(low, high, high-(high-low-1)/2, done)
	})
}
