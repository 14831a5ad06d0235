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

// setAside keeps a copy of the records that a recovery takes out of a log, and tells of them.
//
// The copy is a folder in the log's directory, damaged-1, then damaged-2: neither Kafka nor this broker takes what is in
// it for a segment of the log. What is whole lies there in files named as segments are, for kafka-dump-log to read; what
// makes no sense, in others.
//
// Nothing is kept of the torn end that a crash leaves: bytes that were not known to be synced, and no whole batch among
// them.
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

// saveTail copies what a segment of size bytes has behind its g.size, which is to be cut off.
func (p *opener) saveTail(g *segment, size int64, next func(error)) {
	p.survey(g, g.size, p.expect, size, func(found []span, err error) {
		if err != nil || p.expect >= p.synced && !hasWhole(found) {
			next(err)
			return
		}
		steps(next,
			func(next func(error)) { p.explain(g, next) },
			func(next func(error)) { p.aside.open(p, next) },
			func(next func(error)) {
				sequence(len(found), func(i int, next func(error)) { p.copySpan(g.file, &found[i], next) }, next)
			},
			func(next func(error)) { p.log.env.Disk.SyncDir(p.log.path(p.aside.folder), next) })
	})
}

// explain notes what is wrong with a segment at its size.
func (p *opener) explain(g *segment, next func(error)) {
	head := make([]byte, record.HeaderSize)
	g.file.ReadAt(head, g.size, func(n int, err error) {
		name := fileName(g.base, logSuffix)
		if version, is := record.NewerVersion(head[:n]); is {
			p.aside.because("%s has record batches of version %d from byte %d on, which only a newer release can read", name, version, g.size)
		}
		p.aside.because("%s is corrupt at byte %d", name, g.size)
		next(err)
	})
}

// saveSegment moves the log file of a segment that is to be removed, but for one that has nothing that was synced, nor a
// whole batch.
func (p *opener) saveSegment(g *segment, next func(error)) {
	l := p.log
	p.survey(g, 0, g.base, g.size, func(found []span, err error) {
		if err != nil || g.size == 0 || g.base >= p.synced && !hasWhole(found) {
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

// copySpan copies a part of a segment to a file in the folder.
func (p *opener) copySpan(from disk.File, s *span, done func(error)) {
	suffix := damagedSuffix
	if s.whole {
		suffix = logSuffix
		p.aside.records += s.records
	}
	name := path.Join(p.log.path(p.aside.folder), fileName(s.offset, suffix))
	p.log.env.Disk.Open(name, func(to disk.File, _ int64, err error) {
		if err != nil {
			done(err)
			return
		}
		end := func(err error) { to.Close(); done(err) }
		c := &copying{from: from, to: to, pos: s.pos, base: s.pos, end: s.end, buf: make([]byte, min(scanChunk, s.end-s.pos)), done: func(err error) {
			if err != nil {
				end(err)
				return
			}
			to.Sync(end)
		}}
		c.read()
	})
}

// copying copies [pos, end) of a file to the beginning of another.
type copying struct {
	from, to       disk.File
	base, pos, end int64
	buf            []byte
	done           func(error)
}

func (c *copying) read() {
	if c.pos >= c.end {
		c.done(nil)
		return
	}
	c.from.ReadAt(c.buf[:min(int64(len(c.buf)), c.end-c.pos)], c.pos, func(n int, err error) {
		if err != nil || n == 0 {
			c.done(err)
			return
		}
		c.to.WriteAt([][]byte{c.buf[:n]}, c.pos-c.base, func(err error) {
			if c.pos += int64(n); err != nil {
				c.done(err)
				return
			}
			c.read()
		})
	})
}

// span is a part of a file: whole batches that follow each other, or bytes that are none.
type span struct {
	pos, end int64
	offset   int64 // of the first batch; of other bytes, the least that is not known from before
	whole    bool  // they are batches
	records  int64
}

func hasWhole(all []span) bool { return slices.ContainsFunc(all, func(s span) bool { return s.whole }) }

// survey finds the whole batches in a part of a segment that is damaged somewhere.
//
// Counter-example to trusting any bytes that look like a batch's header: a client's records may be full of them, each to be
// checked to its far end. So there is a limit to how much is read in vain.
type survey struct {
	p        *opener
	g        *segment
	pos, end int64
	next     int64 // the least offset of what may follow
	patience int64 // bytes that may still be read in vain
	found    []span
	done     func([]span, error)
}

// survey looks from a position of a segment, and an offset, on.
func (p *opener) survey(g *segment, from, offset, to int64, done func([]span, error)) {
	s := &survey{p: p, g: g, pos: from, end: to, next: offset, patience: 4*(to-from) + 64*scanChunk, done: done}
	s.walk(from)
}

// walk takes the batches from pos on; all before, back to the survey's pos, are none.
func (s *survey) walk(pos int64) {
	run, least := span{pos: pos}, s.next
	w := scan{env: s.p.log.env, file: s.g.file, pos: pos, end: s.end, crc: true}
	w.visit = func(b record.Batch, _ int64) bool {
		if !s.mayFollow(b.Header()) {
			return false
		}
		if !run.whole {
			run.whole, run.offset = true, b.BaseOffset()
		}
		run.records += b.Records()
		s.next = b.NextOffset()
		return true
	}
	w.done = func(end int64, err error) {
		if err != nil {
			s.done(nil, err)
			return
		}
		s.take(&run, least, end)
	}
	w.start()
}

// take notes what a walk from the offset least on found, and looks behind it.
func (s *survey) take(run *span, least, end int64) {
	if run.end = end; run.whole {
		s.skip(run.pos, least)
		s.found = append(s.found, *run)
		s.pos = end
	} else {
		s.patience -= scanChunk
	}
	switch {
	case end >= s.end:
		s.done(s.found, nil)
	case s.patience <= 0:
		s.finish()
	default:
		s.search(end + 1)
	}
}

// skip notes that there are no batches from the survey's pos to another one.
func (s *survey) skip(to, least int64) {
	if to > s.pos {
		s.found = append(s.found, span{pos: s.pos, end: to, offset: least})
	}
}

func (s *survey) finish() {
	s.skip(s.end, s.next)
	s.done(s.found, nil)
}

// search looks for bytes that may be a batch's header, from pos on.
func (s *survey) search(pos int64) {
	if pos >= s.end {
		s.finish()
		return
	}
	buf := make([]byte, min(scanChunk, s.end-pos))
	s.g.file.ReadAt(buf, pos, func(n int, err error) {
		if err != nil || n == 0 {
			s.done(s.found, err)
			return
		}
		at, short := 0, false
		s.p.log.env.Loop.Offload(func() { at, short = s.find(buf[:n], s.end-pos) }, func() {
			switch {
			case !short:
				s.patience -= scanChunk
				s.walk(pos + int64(at))
			case at == 0 || pos+int64(n) >= s.end:
				s.finish()
			default:
				s.search(pos + int64(at))
			}
		})
	})
}

// find is the first place in b, of which left bytes follow in all, where a header may be; short if it must be looked for from there on.
func (s *survey) find(b []byte, left int64) (at int, short bool) {
	for at := range b {
		h, err := record.ParseHeader(b[at:])
		if err == record.ErrShort {
			return at, true
		}
		if err == nil && int64(h.Size) <= left-int64(at) && s.mayFollow(h) {
			return at, false
		}
	}
	return len(b), true
}

// mayFollow reports whether a batch has offsets that can follow in the segment.
func (s *survey) mayFollow(h record.Header) bool {
	return h.LastOffsetDelta >= 0 && h.BaseOffset >= s.next && h.LastOffset()-s.g.base <= math.MaxInt32
}

// readHeader reads the header at the beginning of a file. bad says that there is none that is known.
func readHeader(f disk.File, done func(h record.Header, bad, err error)) {
	head := make([]byte, record.HeaderSize)
	f.ReadAt(head, 0, func(n int, err error) {
		h, bad := record.ParseHeader(head[:n])
		done(h, bad, err)
	})
}
