package journal

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/scheduler"
)

const (
	readBytes = 1 << 20
	pageBytes = 4 << 10
)

var (
	errCorrupt  = errors.New("it has a corrupt frame, so a power loss may have taken records")
	errOutdated = errors.New("it is outdated, as in a copy over an older copy, and is ignored")
)

// Replay writes the entries of a disk's journal to the files that lack them, makes those durable,
// and removes the journal. It may be repeated after a crash.
type Replay struct {
	Loop scheduler.Loop
	Disk disk.Disk
	// LeastSerial is that of Options. A file with a lower serial is outdated. Run raises it.
	LeastSerial int64
	// OnCorrupt gets each file of the journal that is outdated or may lack entries. The others are
	// replayed.
	OnCorrupt func(name string, why error)
	// Vet gets a file before the replay changes it, and says why it must not, or nil.
	Vet func(t *Target, done func(objection, err error))
	// OnMissing gets the last bytes that the journal has of a missing file.
	OnMissing func(t *Target, last []byte, done func(error))
	// OnSkipped gets each file that lacks entries, and is left as it is.
	OnSkipped func(t *Target, why error)

	Files, Entries int // the result

	files   []loaded
	hasGaps bool // a frame is corrupt
	targets []*Target
}

// loaded is a file of the journal.
type loaded struct {
	name   string
	serial int64 // 0 if it has no label
	writes []write
}

// Run does the replay.
func (r *Replay) Run(done func(error)) {
	r.Disk.List(Dir, func(names []string, err error) {
		async.Steps(done,
			func(next func(error)) { next(err) },
			func(next func(error)) { // the names have equal lengths, so the older one comes first
				load := func(i int, next func(error)) { r.load(names[i], names, next) }
				async.Sequence(len(names), load, next)
			},
			func(next func(error)) {
				r.findTargets()
				apply := func(i int, next func(error)) { r.apply(r.targets[i], next) }
				async.Several(len(r.targets), syncsAtOnce, apply, next)
			},
			func(next func(error)) { remove(r.Disk, next) })
	})
}

// isRenamed reports whether a checkpoint has emptied a generation: the journal has a later one than
// the next. The random generations of another journal are far away.
func isRenamed(generation uint64, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		other, err := strconv.ParseUint(name, 10, 64)
		return err == nil && other > generation+1 && other-generation < 1<<32
	})
}

// findTargets sorts the entries of the newest journal by their files.
func (r *Replay) findTargets() {
	least, byName := r.LeastSerial, map[string]*Target{}
	for _, f := range r.files {
		least = max(least, f.serial)
	}
	for _, f := range r.files {
		if f.serial != 0 && f.serial < least {
			r.OnCorrupt(f.name, errOutdated)
			continue
		}
		if f.serial != 0 {
			r.LeastSerial = f.serial + 1
		}
		for _, w := range f.writes {
			name, isLabel := w.labelled()
			t := byName[name]
			if t == nil {
				t = &Target{Name: name, Differs: -1}
				byName[name] = t
			}
			if isLabel {
				t.Owner = Owner(w.bytes)
			} else if t.writes = append(t.writes, w); len(t.writes) == 1 {
				r.targets = append(r.targets, t)
			}
		}
	}
}

func (r *Replay) load(name string, names []string, done func(error)) {
	generation, err := strconv.ParseUint(name, 10, 64)
	if err != nil {
		done(nil)
		return
	}
	if isRenamed(generation, names) {
		r.OnCorrupt(nameOf(generation), errOutdated)
		done(nil)
		return
	}
	r.Disk.Open(nameOf(generation), func(f disk.File, size int64, err error) {
		if err != nil {
			done(err)
			return
		}
		content := make([]byte, size)
		read(f, content, 0, readBytes, func(err error) {
			if f.Close(); errors.Is(err, disk.ErrIO) {
				r.hasGaps = true
				r.OnCorrupt(f.Name(), fmt.Errorf("%w; a power loss may have taken records", err))
			} else if err != nil {
				done(err)
				return
			}
			r.take(content, generation, done)
		})
	})
}

// read fills b in pieces. If a piece fails, read tries each of its pages, and skips bad pages.
func read(f disk.File, b []byte, pos int64, piece int, done func(error)) {
	var first error
	async.Sequence((len(b)+piece-1)/piece, func(i int, next func(error)) {
		part, at := b[i*piece:min((i+1)*piece, len(b))], pos+int64(i*piece)
		note := func(err error) {
			if first == nil || !errors.Is(err, disk.ErrIO) && err != nil {
				first = err
			}
			next(nil)
		}
		readAt := f.ReadAt
		if u, ok := f.(disk.UncachedReader); ok && piece == pageBytes {
			readAt = u.ReadUncached
		}
		readAt(part, at, func(_ int, err error) {
			if errors.Is(err, disk.ErrIO) && piece > pageBytes {
				read(f, part, at, pageBytes, note)
				return
			}
			note(err)
		})
	}, func(error) { done(first) })
}

func (r *Replay) take(content []byte, generation uint64, done func(error)) {
	var all []write
	var isCorrupt bool
	r.Loop.Offload(func() { all, isCorrupt = parse(content, generation) }, func() {
		if isCorrupt {
			r.hasGaps = true
			r.OnCorrupt(nameOf(generation), errCorrupt)
		}
		f := loaded{name: nameOf(generation), writes: all}
		for _, w := range all {
			if _, isLabel := w.labelled(); isLabel {
				f.serial = w.pos
			}
		}
		r.files = append(r.files, f)
		done(nil)
	})
}

// firstRun returns the first entries that follow each other in their file, and their bytes.
func firstRun(all []write) (run []write, bufs [][]byte) {
	for i, w := range all {
		if i > 0 && w.pos != all[i-1].end() {
			break
		}
		bufs = append(bufs, w.bytes)
	}
	return all[:len(bufs)], bufs
}

// writeAll makes one call for a run of entries.
func writeAll(f disk.File, all []write, done func(error)) {
	if len(all) == 0 {
		done(nil)
		return
	}
	run, bufs := firstRun(all)
	rest := all[len(run):]
	f.WriteAt(bufs, run[0].pos, func(err error) {
		async.Steps(done, func(next func(error)) {
			if !errors.Is(err, disk.ErrIO) {
				next(err)
				return
			}
			async.Sequence(len(run), func(i int, next func(error)) { run[i].again(f, next) }, next)
		}, func(next func(error)) { writeAll(f, rest, next) })
	})
}

// again repeats a write that has failed with others. A write to a part of a bad sector fails each
// time. Recovery then finds that range corrupt.
func (w *write) again(f disk.File, done func(error)) {
	f.WriteAt([][]byte{w.bytes}, w.pos, func(err error) {
		if !errors.Is(err, disk.ErrIO) {
			done(err)
			return
		}
		read(f, make([]byte, len(w.bytes)), w.pos, pageBytes, func(unread error) {
			if errors.Is(unread, disk.ErrIO) {
				err = nil
			}
			done(err)
		})
	})
}

// remove deletes the journal durably.
func remove(d disk.Disk, done func(error)) {
	removal := func(name string) func(func(error)) {
		return func(next func(error)) {
			d.Remove(name, func(err error) {
				if errors.Is(err, disk.ErrNotExist) {
					err = nil
				}
				next(err)
			})
		}
	}
	async.Steps(done, removal(Guard), removal(Dir), func(next func(error)) { d.SyncDir(".", next) })
}
