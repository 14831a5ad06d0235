package storage

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// setAside keeps a copy of the records that a recovery takes out of a log, and reports them.
//
// The copy is a subdirectory of the log, damaged-1, then damaged-2, which no broker reads. Valid
// batches are in files with the names of segments, for kafka-dump-log. Other bytes have a suffix.
//
// It keeps nothing of a torn tail that has no valid batch.
type setAside struct {
	folder  string // its name; "" as long as nothing is kept
	records int64
	offset  int64 // where the log was cut
	why     string
}

const (
	damagedPrefix = "damaged-"
	damagedSuffix = ".damaged" // of the bytes that are no batches
)

// because notes why the log was cut; the first reason is the reason.
func (a *setAside) because(format string, args ...any) {
	if a.why == "" {
		a.why = fmt.Sprintf(format, args...)
	}
}

// tell says what was kept, if anything was.
func (a *setAside) tell(l *Log) {
	if a.folder == "" {
		return
	}
	folder := l.path(a.folder)
	if l.home != nil {
		folder = path.Join(l.home.Path, folder)
	}
	l.env.Event.Emit(&event.Event{Kind: event.RecordsSetAside, Partition: l.partition, TopicID: l.topicID, Peer: -1, Epoch: -1,
		Offset: a.offset, Len: a.records, Note: a.why + "; copied to " + folder})
}

// open makes the folder for the first copy.
func (a *setAside) open(p *opener, next func(error)) {
	if a.folder != "" {
		next(nil)
		return
	}
	last := 0
	for _, name := range p.names {
		if digits, ok := strings.CutPrefix(strings.TrimSuffix(name, "/"), damagedPrefix); ok {
			if n, err := strconv.Atoi(digits); err == nil {
				last = max(last, n)
			}
		}
	}
	a.folder, a.offset = damagedPrefix+strconv.Itoa(last+1), p.expect
	l := p.log
	steps(next,
		func(next func(error)) { l.env.Disk.Mkdir(l.path(a.folder), next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
}

// piece is a part of a file: valid batches that follow each other, or other bytes.
type piece struct {
	pos, end int64
	from, to int64 // its offsets
	kind     SpanKind
	records  int64
}

// addPiece appends the next span of a file to its pieces.
func addPiece(all []piece, s *Span) []piece {
	isValid := s.Kind == SpanValid
	if n := len(all); n == 0 || (all[n-1].kind == SpanValid) != isValid {
		all = append(all, piece{pos: s.Pos, from: s.From, to: s.From, kind: s.Kind})
	}
	last := &all[len(all)-1]
	if isValid && s.Header.IsLegacy() { // a compressed message set does not state its count
		last.records += s.To - last.to
	} else if isValid {
		last.records += int64(s.Header.Count)
	}
	last.end, last.to = s.End, s.To
	return all
}

func isWorthKeeping(all []piece) bool {
	return slices.ContainsFunc(all, func(p piece) bool { return p.kind != SpanTorn })
}

// saveTail copies the pieces that recovery cuts off a segment.
func (p *opener) saveTail(g *segment, next func(error)) {
	if !isWorthKeeping(p.tail) {
		next(nil)
		return
	}
	steps(next,
		func(next func(error)) { p.aside.open(p, next) },
		func(next func(error)) {
			sequence(len(p.tail), func(i int, next func(error)) { p.copyPiece(g, &p.tail[i], next) }, next)
		},
		func(next func(error)) { p.log.env.Disk.SyncDir(p.log.path(p.aside.folder), next) })
}

// saveSegment moves the log file of a segment that is to be removed, unless all of it is torn.
func (p *opener) saveSegment(g *segment, next func(error)) {
	l, o := p.log, p.walkOptions(g, g.size)
	o.End, o.CompactedBelow, o.identity = NoEnd, math.MaxInt64, identity{}
	var found []piece
	p.walk(g, o, func(s *Span) bool { found = addPiece(found, s); return true }, func(err error) {
		if err != nil || !isWorthKeeping(found) {
			next(err)
			return
		}
		for _, s := range found {
			p.aside.records += s.records
		}
		name := fileName(g.base, logSuffix)
		steps(next,
			func(next func(error)) { p.aside.open(p, next) },
			func(next func(error)) {
				l.env.Disk.Rename(l.path(name), path.Join(l.path(p.aside.folder), name), next)
			},
			func(next func(error)) { l.env.Disk.SyncDir(l.path(p.aside.folder), next) })
	})
}

// saveStale keeps the segments of a log that was closed properly and ends before its log start: the checkpoint of that is
// wrong. After a crash it need not be: the log's end was not synced, or the log was to begin anew.
func (p *opener) saveStale(all []*segment, next func(error)) {
	if !p.o.Clean {
		next(nil)
		return
	}
	p.aside.because("the log ends at offset %d, but %s has the log start offset %d", p.expect, logStartFile, p.o.LogStartOffset)
	sequence(len(all), func(i int, next func(error)) { p.saveSegment(all[i], next) }, next)
}

// copyPiece copies a part of a segment to a file of its own. Unreadable sectors become zeros.
func (p *opener) copyPiece(g *segment, part *piece, done func(error)) {
	suffix := damagedSuffix
	if part.kind == SpanValid {
		suffix = logSuffix
		p.aside.records += part.records
	}
	name := path.Join(p.log.path(p.aside.folder), fileName(part.from, suffix))
	p.log.env.Disk.Open(name, func(to disk.File, _ int64, err error) {
		if err != nil {
			done(err)
			return
		}
		size, most := part.end-part.pos, scanBytes(p.log.env)
		buf := make([]byte, min(most, size))
		copyChunk := func(i int, next func(error)) {
			at := int64(i) * most
			chunk := buf[:min(most, size-at)]
			steps(next,
				func(next func(error)) { readAround(uncachedFile{g.file}, chunk, part.pos+at, next) },
				func(next func(error)) { to.WriteAt([][]byte{chunk}, at, next) })
		}
		steps(func(err error) { to.Close(); done(err) },
			func(next func(error)) { sequence(int((size+most-1)/most), copyChunk, next) },
			to.Sync)
	})
}

// readHeader reads the header at the beginning of a file. bad says that the file has no readable
// header of a known version there. A walk or a reader finds out why.
func readHeader(f disk.File, done func(h record.Header, bad, err error)) {
	head := make([]byte, record.HeaderSize)
	f.ReadAt(head, 0, func(n int, err error) {
		if isCorruption(err) {
			done(record.Header{}, err, nil)
			return
		}
		h, bad := record.ParseHeader(head[:n])
		done(h, bad, err)
	})
}
