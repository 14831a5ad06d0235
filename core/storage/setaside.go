package storage

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/recovery"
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
}

const (
	damagedPrefix = "damaged-"
	damagedSuffix = ".damaged" // of the bytes that are no batches
)

// whyAside says why the log was cut, for an operator.
func (p *opener) whyAside() string {
	cut, end := p.plan.Cut, p.plan.BatchesEnd
	if cut == nil {
		return fmt.Sprintf("the log ends at offset %d, but %s has the log start offset %d", end,
			logStartFile, p.o.LogStartOffset)
	}
	name := fileName(p.all[cut.Segment].base, logSuffix)
	if cut.Run < 0 {
		return fmt.Sprintf("%s does not follow offset %d", name, end)
	}
	s := &p.walks[cut.Segment].invalid[cut.Run].span
	return fmt.Sprintf("%s is corrupt at byte %d: %v", name, s.Pos, s.Problem)
}

// tellAside says what was kept, if anything was.
func (p *opener) tellAside() {
	l, a := p.log, &p.aside
	if a.folder == "" {
		return
	}
	l.env.Event.Emit(&event.Event{
		Kind: event.RecordsSetAside, Partition: l.partition, TopicID: l.topicID, Peer: -1,
		Epoch: -1, Offset: int64(p.plan.BatchesEnd), Len: a.records,
		Note: p.whyAside() + "; copied to " + l.fullPath(l.path(a.folder)),
	})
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
	a.folder = damagedPrefix + strconv.Itoa(last+1)
	at, _ := slices.BinarySearch(p.names, a.folder+"/")
	p.names = slices.Insert(p.names, at, a.folder+"/")
	l := p.log
	steps(next,
		func(next func(error)) { l.env.Disk.Mkdir(l.path(a.folder), next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
}

// piecesOf joins the valid runs that follow each other, and likewise the others.
func piecesOf(runs []recovery.Run) (all []recovery.Run) {
	for _, r := range runs {
		n := len(all)
		if n == 0 || (all[n-1].Kind == recovery.Valid) != (r.Kind == recovery.Valid) {
			all = append(all, r)
			continue
		}
		all[n-1].End = r.End
		all[n-1].Records += r.Records
	}
	return all
}

// saveRuns copies the runs that recovery cuts off a segment.
func (p *opener) saveRuns(g *segment, runs []recovery.Run, next func(error)) {
	all := piecesOf(runs)
	save := func(i int, next func(error)) { p.copyPiece(g, &all[i], next) }
	if len(all) == 0 {
		next(nil)
		return
	}
	steps(next,
		func(next func(error)) { p.aside.open(p, next) },
		func(next func(error)) { sequence(len(all), save, next) },
		func(next func(error)) { p.log.env.Disk.SyncDir(p.log.path(p.aside.folder), next) })
}

// saveSegment moves the log file of a segment that is to be removed, unless all of it is torn.
func (p *opener) saveSegment(g *segment, next func(error)) {
	l, o := p.log, p.walkOptions(g, g.size)
	o.End, o.CompactedBelow, o.identity = NoEnd, math.MaxInt64, identity{}
	var found []recovery.Run
	p.walk(g, o, func(s *Span) bool { found = addRun(found, s); return true }, func(err error) {
		if err != nil || !recovery.IsWorthACopy(found) {
			next(err)
			return
		}
		for _, s := range found {
			p.aside.records += s.Records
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

// removeReturned moves the segments that are no part of the log to a directory of their own. The
// log loses no record by that. A snapshot at such a segment's base may be of another history.
func (p *opener) removeReturned(next func(error)) {
	if len(p.returned) == 0 {
		next(nil)
		return
	}
	l, aside := p.log, &setAside{}
	hasReturned := func(base int64) bool {
		return slices.ContainsFunc(p.returned, func(g *segment) bool { return g.base == base })
	}
	move := func(i int, next func(error)) {
		name := fileName(p.returned[i].base, logSuffix)
		l.reportFile(l.path(name), fmt.Errorf("the log has removed it before; moved to %s",
			l.fullPath(l.path(aside.folder))))
		p.returned[i].close()
		l.env.Disk.Rename(l.path(name), path.Join(l.path(aside.folder), name), next)
	}
	steps(next,
		func(next func(error)) { l.snapshots.remove(hasReturned, next) },
		func(next func(error)) { aside.open(p, next) },
		func(next func(error)) { sequence(len(p.returned), move, next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.path(aside.folder), next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
}

// saveAll keeps the segments of a log that begins again, if the plan says so.
func (p *opener) saveAll(all []*segment, next func(error)) {
	if !p.plan.SetsAllAside {
		next(nil)
		return
	}
	sequence(len(all), func(i int, next func(error)) { p.saveSegment(all[i], next) }, next)
}

// copyPiece copies a part of a segment to a file of its own. Unreadable sectors become zeros.
func (p *opener) copyPiece(g *segment, part *recovery.Run, done func(error)) {
	suffix := damagedSuffix
	if part.Kind == recovery.Valid {
		suffix = logSuffix
		p.aside.records += part.Records
	}
	name := path.Join(p.log.path(p.aside.folder), fileName(int64(part.From), suffix))
	p.log.env.Disk.Open(name, func(to disk.File, _ int64, err error) {
		if err != nil {
			done(err)
			return
		}
		size, most := int64(part.End-part.Pos), scanBytes(p.log.env)
		buf := make([]byte, min(most, size))
		copyChunk := func(i int, next func(error)) {
			at := int64(i) * most
			from := int64(part.Pos) + at
			chunk := buf[:min(most, size-at)]
			steps(next,
				func(next func(error)) { readAround(uncachedFile{g.file}, chunk, from, next) },
				func(next func(error)) { to.WriteAt([][]byte{chunk}, at, next) })
		}
		steps(func(err error) { to.Close(); done(err) },
			func(next func(error)) { sequence(int((size+most-1)/most), copyChunk, next) },
			to.Sync)
	})
}

// readHeader reads the header at the beginning of a file. bad says that the file has no readable
// header of a known version there. A walk or a reader finds out why.
func readHeader(f disk.File, pos int64, done func(h record.Header, bad, err error)) {
	head := make([]byte, record.HeaderSize)
	f.ReadAt(head, pos, func(n int, err error) {
		if isCorruption(err) {
			done(record.Header{}, err, nil)
			return
		}
		h, bad := record.ParseHeader(head[:n])
		done(h, bad, err)
	})
}
