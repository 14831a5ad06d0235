package storage

import (
	"strings"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/disk"
)

// PatientDisk is a disk that waits for space: what finds none is tried again until there is some, and until then looks slow to
// whoever asked for it. That is sound because a write that failed for lack of space can be repeated: same bytes, same place. (A sync that
// failed cannot, for whatever reason: it is final.) What was asked for keeps its order with what waits for it, so nothing that depends on
// it happens before; above all nothing is acknowledged.
//
// While it is full, logs take no new batches from clients and leaders, so that what waits in memory is bounded. A reserve is there for
// what the broker has to write all the same: see KeepReserve.
type PatientDisk struct {
	disk.Disk
	*room
	recordsUse  use         // what segments written here are for
	isUnwanted  func() bool // nil, or whether the records being written are not wanted any more
	abandoned   bool        // what is asked for here does not wait
	retriesOnce bool        // an operation that finds no space in the reserve either fails
}

// NewPatientDisk wraps the disk of e. onFull, if not nil, is called whenever it gets full.
func NewPatientDisk(e *env.Env, onFull func()) *PatientDisk {
	d := newFrugalDisk(e)
	r := &room{loop: e.Loop, events: e.Event, onFull: onFull, reserve: reserve{disk: d, rand: e.Rand}}
	r.reserve.inodes, _ = e.Disk.(inodeCounter)
	return &PatientDisk{Disk: d, room: r}
}

// view is the same disk for one log, which may abandon what it waits for. isUnwanted is asked of its records that wait.
func (p *PatientDisk) view(recordsUse use, isUnwanted func() bool) *PatientDisk {
	return &PatientDisk{Disk: p.Disk, room: p.room, recordsUse: recordsUse, isUnwanted: isUnwanted}
}

// abandon ends the waiting of all that was asked for through a view, with an error: it is to be deleted. What is asked for from here on does not
// wait either, until resume.
func (p *PatientDisk) abandon() {
	p.abandoned = true
	p.loop.Defer(p.retry)
}

// resume takes abandon back.
func (p *PatientDisk) resume() { p.abandoned = false }

func (p *PatientDisk) attempt(try func(done func(error)), done func(error)) {
	a := &attempt{disk: p, try: try, done: done}
	try(a.onDone)
}

// useOf tells records from the rest.
func (p *PatientDisk) useOf(name string) use {
	switch {
	case strings.HasSuffix(name, cleanedSuffix):
		return forCleaning
	case strings.HasSuffix(name, logSuffix):
		return p.recordsUse
	}
	return forBroker
}

// Open implements disk.Disk.
func (p *PatientDisk) Open(name string, done func(f disk.File, size int64, err error)) {
	p.open(name, func(f disk.File, size int64, err error) {
		switch {
		case p.mustWait(err, forBroker):
			p.openLater(name, err, done)
		case err != nil:
			done(nil, 0, err)
		default:
			done(p.wrap(f), size, nil)
		}
	})
}

// Find implements disk.Finder.
func (p *PatientDisk) Find(name string, done func(found bool, err error)) {
	findFile(p.Disk, name, done)
}

// openLater is Open for a file that found no space at first.
func (p *PatientDisk) openLater(name string, why error, done func(f disk.File, size int64, err error)) {
	var file disk.File
	var end int64
	try := func(done func(error)) {
		p.open(name, func(f disk.File, size int64, err error) {
			file, end = f, size
			done(err)
		})
	}
	p.wait(&attempt{disk: p, try: try, err: why, done: func(err error) {
		if err != nil {
			done(nil, 0, err)
			return
		}
		done(p.wrap(file), end, nil)
	}})
}

func (p *PatientDisk) wrap(file disk.File) *patientFile {
	f := &patientFile{File: file, disk: p, use: p.useOf(file.Name())}
	f.onWritten = f.written
	return f
}

// Mkdir implements disk.Disk.
func (p *PatientDisk) Mkdir(dir string, done func(error)) {
	p.attempt(func(done func(error)) { p.Disk.Mkdir(dir, done) }, done)
}

// Rename implements disk.Disk. The inode of a replaced file goes back to the reserve.
func (p *PatientDisk) Rename(from, to string, done func(error)) {
	p.attempt(func(done func(error)) { p.Disk.Rename(from, to, done) },
		func(err error) { p.reserve.keepSpares(func(error) { done(err) }) })
}

// patientFile is a file of a PatientDisk.
type patientFile struct {
	disk.File
	disk *PatientDisk
	use  use // of what is written to it

	// The write under way: one at a time is made without a closure, as a log's are.
	writing   bool
	bufs      [][]byte
	pos       int64
	done      func(error)
	onWritten func(error) // written, bound once
}

// WriteAt implements disk.File.
func (f *patientFile) WriteAt(bufs [][]byte, pos int64, done func(error)) {
	if !f.use.mayTakeReserve() && f.disk.holdsRecords() {
		f.hold(bufs, pos, done)
		return
	}
	if f.writing {
		f.writeAgain(bufs, pos, done)
		return
	}
	f.writing, f.bufs, f.pos, f.done = true, bufs, pos, done
	f.File.WriteAt(bufs, pos, f.onWritten)
}

func (f *patientFile) writeAgain(bufs [][]byte, pos int64, done func(error)) {
	a := f.attempt(bufs, pos, done)
	a.try(a.onDone)
}

func (f *patientFile) attempt(bufs [][]byte, pos int64, done func(error)) *attempt {
	return &attempt{disk: f.disk, use: f.use, try: func(done func(error)) { f.File.WriteAt(bufs, pos, done) }, done: done}
}

// hold has records wait that a full disk does not take, or end.
func (f *patientFile) hold(bufs [][]byte, pos int64, done func(error)) {
	a := f.attempt(bufs, pos, done)
	f.disk.loop.Defer(func() { a.onDone(errHeld) })
}

func (f *patientFile) written(err error) {
	bufs, pos, done := f.bufs, f.pos, f.done
	f.writing, f.bufs, f.done = false, nil, nil
	if err == nil {
		done(nil)
		return
	}
	f.attempt(bufs, pos, done).onDone(err)
}

// Truncate implements disk.File.
func (f *patientFile) Truncate(size int64, done func(error)) {
	f.disk.attempt(func(done func(error)) { f.File.Truncate(size, done) }, done)
}

// unwrapped is the file as its disk knows it: what is sent from it goes to the network, which may know that disk.
func unwrapped(f disk.File) disk.File {
	if c, ok := f.(*checkedFile); ok {
		f = c.File
	}
	if p, ok := f.(*patientFile); ok {
		return p.File
	}
	return f
}
