package storage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/recovery"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/disk"
)

// shadow runs the logReader and recovery.Decide before the opener's own steps, on a log of its own,
// and asserts that both come to the same result.
type shadow struct {
	reader *logReader
	plan   recovery.Plan
	// views has what each side has read. They are compared only if they saw the same disk: a fault
	// may begin or end between them.
	views   [2]diskView
	reports [2][]string
	isDone  bool
	restore disk.Disk
}

// diskView has a checksum, or 0 for an error, of each sector that was read.
type diskView map[sectorKey]uint32

type sectorKey struct {
	name       string
	pos, n     int64
	isUncached bool
}

type viewedDisk struct {
	disk.Disk
	view diskView
}

func (d viewedDisk) Find(name string, done func(bool, error)) { findFile(d.Disk, name, done) }

func (d viewedDisk) Open(name string, done func(disk.File, int64, error)) {
	d.Disk.Open(name, func(f disk.File, size int64, err error) {
		if _, isKnown := d.view[sectorKey{name: name, pos: -1}]; !isKnown {
			d.view[sectorKey{name: name, pos: -1}] = uint32(size)
		}
		if err == nil && d.view[sectorKey{}] == 0 {
			f = &viewedFile{f, name, d.view}
		}
		done(f, size, err)
	})
}

type viewedFile struct {
	disk.File
	name string
	view diskView
}

func (f *viewedFile) note(p []byte, pos int64, isUncached bool, done func(int, error)) func(int, error) {
	return func(n int, err error) {
		key, sum := sectorKey{f.name, pos, int64(len(p)), isUncached}, uint32(0)
		if err == nil {
			sum = checksum(p[:n])
		}
		if _, isKnown := f.view[key]; !isKnown && f.view[sectorKey{}] == 0 {
			f.view[key] = sum
		}
		done(n, err)
	}
}

func (f *viewedFile) ReadAt(p []byte, pos int64, done func(int, error)) {
	f.File.ReadAt(p, pos, f.note(p, pos, false, done))
}

func (f *viewedFile) ReadUncached(p []byte, pos int64, done func(int, error)) {
	uncachedFile{f.File}.ReadAt(p, pos, f.note(p, pos, true, done))
}

type reportSink struct {
	next event.Sink
	to   *[]string
}

func (s reportSink) Emit(e *event.Event) {
	if e.Kind == event.FileCorrupt {
		name, _, _ := strings.Cut(e.Note, ": ")
		*s.to = append(*s.to, name)
	}
	s.next.Emit(e)
}

// runShadow follows the end of the swaps.
func (p *opener) runShadow(next func(error)) {
	s, o := &p.shadow, p.given
	s.views = [2]diskView{{}, {}}
	e := *p.env
	e.Event, e.Disk = reportSink{event.Discard, &s.reports[0]}, viewedDisk{p.log.env.Disk, s.views[0]}
	o.held = nil
	l := newLog(&e, &o)
	l.cleaned = o.CleanedUpTo
	s.reader = &logReader{job: newJob(l, nil, samePositions), o: &o, names: p.names}
	s.reader.read(func(err error) {
		for _, g := range s.reader.all {
			g.close()
		}
		if s.isDone = err == nil; s.isDone {
			s.plan = recovery.Decide(&s.reader.found)
		}
		p.o.Clean = p.o.Clean && !s.reader.found.IgnoresShutdown
		s.restore = p.log.env.Disk
		p.log.env.Disk = viewedDisk{s.restore, s.views[1]}
		next(nil)
	})
}

// noteLoaded follows the opener's last walk.
func (p *opener) noteLoaded(next func(error)) {
	s := &p.shadow
	s.views[1][sectorKey{}], p.log.env.Disk = 1, s.restore
	for _, g := range p.all {
		if f, ok := g.file.(*viewedFile); ok {
			g.file = f.File
		}
	}
	for key, sum := range s.views[0] { // order: whether any differs
		if other, ok := s.views[1][key]; ok && other != sum {
			s.isDone = false
		}
	}
	if !s.isDone {
		next(nil)
		return
	}
	plan, l := &s.plan, p.log
	p.agree("kept segments", len(plan.Kept), len(p.all)-len(p.gone))
	p.agree("end of the batches", int64(plan.BatchesEnd), p.expect)
	p.agree("trust", plan.IsTrusted, p.o.Clean)
	p.agree("sync from", int64(plan.SyncFrom), p.o.RecoveryPoint)
	p.agree("durable", int64(plan.Durable), p.synced)
	p.agree("stale epochs", plan.RewritesEpochs, p.stale)
	p.agree("checkpoint", fmt.Sprint(plan.Checkpoint == nil, plan.Checkpoint), fmt.Sprint(p.stored == nil, p.stored))
	p.agree("cut", plan.Cut != nil && plan.Cut.Run >= 0, p.torn != nil)
	p.agree("copy of the tail", plan.Cut != nil && len(plan.Cut.Aside) > 0, isWorthKeeping(p.tail))
	p.agree("manifest", plan.WithdrawsManifest,
		len(p.gone) > 0 || p.torn != nil && p.torn.isDescribed || p.expect < p.o.LogStartOffset)
	if !plan.BeginsAgain {
		p.agree("epochs", plan.Epochs, l.epochs.entries)
	}
	for i, k := range plan.Kept {
		g := p.all[i]
		p.agree("size", k.Size, g.size)
		if !k.IsWalked {
			continue
		}
		w := s.reader.walks[i]
		var ranges []corruptRange
		for _, c := range k.Corrupt {
			span := w.invalid[c.Run].span
			span.To = int64(c.To)
			ranges = append(ranges, rangeOf(&span))
		}
		p.agree("corrupt ranges", rangesText(ranges), rangesText(g.corrupt))
		made := w.keptPrefix(k.Runs)
		p.agree("index", checksum(made.seg.index.marshal()), checksum(g.index.marshal()))
		if !k.IsSealed {
			p.agree("time index", checksum(made.seg.times.marshal()), checksum(g.times.marshal()))
		}
	}
	next(nil)
}

func rangesText(all []corruptRange) (text string) {
	for _, r := range all {
		text += fmt.Sprint(r.from, r.to, r.pos, r.end, r.neighbours, ";")
	}
	return text
}

// compareShadow follows the opener's last decision.
func (p *opener) compareShadow(next func(error)) {
	s, l := &p.shadow, p.log
	if plan := &s.plan; s.isDone {
		p.agree("end", int64(plan.End.Offset), l.next)
		p.agree("lost bytes", int64(plan.Lost), p.cut)
		p.agree("shortened", plan.IsShortened, p.lacksItsEnd())
		p.agree("topic id", s.reader.log.topicID, l.topicID)
		p.agree("lost manifest", s.reader.log.manifest.isLost, l.manifest.isLost)
		epochs := epochCache{epochsFromPlan(plan.Epochs)}
		epochs.truncateFromStart(l.logStart)
		epochs.truncateFromEnd(l.next)
		p.agree("final epochs", epochs.entries, l.epochs.entries)
		if !plan.BeginsAgain {
			p.agree("reindex", int64(plan.ReindexFrom), p.reindex)
		}
		for _, name := range s.reports[1] {
			isEpochs := strings.HasSuffix(name, epochFile) && (plan.HasLateEpochs || plan.HasWrongEpochs)
			p.agree("report of "+name, isEpochs || slices.Contains(s.reports[0], name), true)
		}
		for _, name := range s.reports[0] {
			p.agree("report of "+name, true, plan.BeginsAgain || slices.Contains(s.reports[1], name))
		}
		if plan.HasLateEpochs || plan.HasWrongEpochs {
			p.agree("report of the epochs", true, slices.Contains(s.reports[1], l.fullPath(l.path(epochFile))))
		}
	}
	next(nil)
}

func (p *opener) agree(what string, planned, done any) {
	invariant.Check(fmt.Sprint(planned) == fmt.Sprint(done),
		"%s (%v): %s: the plan has %v, the opener %v", p.log.dir, p.shadow.plan.Cases, what, planned, done)
}
