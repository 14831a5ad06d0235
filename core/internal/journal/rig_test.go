package journal

import (
	"bytes"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// fataler is what tests and rapid checks have in common.
type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

// rig owns three files and their journal, as a broker owns segments.
type rig struct {
	fataler
	*Journal
	world *virtual.World
	loop  *virtual.Node
	disk  *simdisk.Disk
	files []*ownedFile

	begun, ended int // appends to the journal
	failures     []error
	corrupt      []string // what replays have reported
}

// ownedFile is a file and its model.
type ownedFile struct {
	disk.File
	name    string
	content []byte
	durable int // the bytes that were acknowledged
}

func newRig(t fataler, seed uint64, maxBytes int64) *rig {
	w := virtual.New(seed)
	r := &rig{fataler: t, world: w, loop: w.Node(1)}
	r.disk = simdisk.New(r.loop, seed, simdisk.Options{})
	r.disk.TakeDir("a-0")
	r.disk.TakeDir("b-0")
	for _, name := range []string{"a-0/1.log", "a-0/2.log", "b-0/1.log"} {
		r.disk.Take(name, nil)
		r.files = append(r.files, &ownedFile{name: name})
	}
	r.start(maxBytes)
	return r
}

func (r *rig) start(maxBytes int64) {
	r.Journal = New(Options{
		Loop: r.loop, Disk: r.disk, Rand: virtual.Rand(r.world.Seq(), "journal"), MaxBytes: maxBytes,
		OnFailure: func(err error) { r.failures = append(r.failures, err) },
	})
	r.begun, r.ended, r.failures = 0, 0, nil
	for _, f := range r.files {
		r.must(func(done func(error)) {
			r.disk.Open(f.name, func(file disk.File, _ int64, err error) { f.File = file; done(err) })
		})
	}
}

func (r *rig) await(begin func(done func(error))) (err error) {
	r.Helper()
	ended := false
	begin(func(e error) { err, ended = e, true })
	for !ended {
		if !r.world.Step() {
			r.Fatalf("an operation never ends")
		}
	}
	return err
}

func (r *rig) must(begin func(done func(error))) {
	r.Helper()
	if err := r.await(begin); err != nil {
		r.Fatalf("%v", err)
	}
}

// settle runs until the journal is idle. No append may be left then.
func (r *rig) settle() {
	r.Helper()
	if r.world.RunUntil(r.world.Now().Add(time.Second)); r.ended != r.begun {
		r.Fatalf("%d of %d appends have ended", r.ended, r.begun)
	}
}

func (r *rig) opened() *rig {
	r.Helper()
	r.Takes(1)
	if r.settle(); !r.Takes(1) {
		r.Fatalf("the journal does not open")
	}
	return r
}

// write extends a file, and returns the call that makes the bytes durable.
func (r *rig) write(f *ownedFile, size int) (commit func()) {
	pos, b := len(f.content), bytes.Repeat([]byte{byte(1 + r.world.Seq()%255)}, size)
	f.content = append(f.content, b...)
	r.must(func(done func(error)) { f.WriteAt([][]byte{b}, int64(pos), done) })
	return func() {
		if !r.Takes(int64(size)) {
			r.must(f.Sync)
			f.durable = pos + size
			return
		}
		place := r.begun
		r.begun++
		r.Append(f.name, Owner{1}, f.File, int64(pos), b, func(err error) {
			if place != r.ended || (err != nil) != (len(r.failures) > 0) {
				r.Fatalf("append %d ends as number %d with %v, after %v", place, r.ended, err, r.failures)
			}
			if r.ended++; err == nil {
				f.durable = max(f.durable, pos+size)
			}
		})
	}
}

func (r *rig) append(f *ownedFile, size int) { r.write(f, size)() }

func (r *rig) release(name string) error {
	return r.await(func(done func(error)) { r.Release(name, done) })
}

func (r *rig) losePower() {
	r.loop.Kill()
	r.disk.WorstPowerLoss()
}

func (r *rig) hasDir() bool {
	_, ok := r.disk.Dir(Dir)
	return ok
}

func (r *rig) newReplay() *Replay {
	report := func(name string, _ error) { r.corrupt = append(r.corrupt, name) }
	return &Replay{
		Loop: r.loop, Disk: r.disk, LeastSerial: r.LeastSerial, OnCorrupt: report,
		Vet:       func(_ *Target, done func(_, _ error)) { done(nil, nil) },
		OnMissing: func(t *Target, _ []byte, done func(error)) { report(t.Name, nil); done(nil) },
		OnSkipped: func(t *Target, why error) { report(t.Name, why) },
	}
}

// recover replays the journal of a dead process, and expects all that was acknowledged to survive
// another power loss. Any other byte is the model's or a hole, and never that of an older record.
func (r *rig) recover() {
	r.Helper()
	if r.hasDir() {
		r.must(r.newReplay().Run)
	}
	if open := r.disk.OpenFiles(); open > 0 || len(r.corrupt) > 0 {
		r.Fatalf("the replay leaves %d files open, and finds %v corrupt", open, r.corrupt)
	}
	if r.losePower(); r.hasDir() {
		r.Fatalf("the journal outlasts its replay")
	}
	for _, f := range r.files {
		got := r.disk.Peek(f.name)
		if !bytes.HasPrefix(got, f.content[:f.durable]) || len(got) > len(f.content) {
			r.Fatalf("%s has %d bytes, or others than the %d that were acknowledged of %d", f.name,
				len(got), f.durable, len(f.content))
		}
		for i, b := range got {
			if b != 0 && b != f.content[i] {
				r.Fatalf("%s has an old byte at %d", f.name, i)
			}
		}
		f.content, f.durable = slices.Clone(got), len(got)
	}
}

func isOfJournal(name string) bool { return strings.HasPrefix(name, Dir) }
func isOfMember(name string) bool  { return !isOfJournal(name) }

// journalFiles returns the older file first.
func (r *rig) journalFiles() []string {
	return slices.DeleteFunc(r.disk.Names(), func(name string) bool { return path.Dir(name) != Dir })
}
