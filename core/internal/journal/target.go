package journal

import (
	"bytes"
	"errors"
	"iter"
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/disk"
)

var errShort = errors.New("it ends before the first of them")

// Target is a file with entries in a journal that is replayed.
type Target struct {
	Name  string
	Owner Owner
	File  disk.File
	Size  int64
	// Differs is the first position at which the file has neither an entry's byte nor a zero, or
	// -1. A power loss leaves no such byte. LastDiffers is the last such position.
	Differs, LastDiffers int64

	writes  []write
	lacking []write // the writes that the device does not have
}

// InMemory returns the Target of a file's content. Its File can only be read.
func InMemory(content []byte, entries iter.Seq2[int64, []byte]) *Target {
	t := &Target{File: memoryFile{content: content}, Size: int64(len(content)), Differs: -1}
	for pos, b := range entries {
		w := write{pos: pos, bytes: b}
		t.writes = append(t.writes, w)
		t.compareEntry(w, content[min(pos, t.Size):min(w.end(), t.Size)])
	}
	return t
}

// memoryFile completes a read before ReadAt returns.
type memoryFile struct {
	disk.File
	content []byte
}

func (f memoryFile) ReadAt(b []byte, pos int64, done func(int, error)) {
	done(copy(b, f.content[pos:]), nil)
}

// End is the position after the last entry.
func (t *Target) End() int64 { return t.writes[len(t.writes)-1].end() }

// At returns the rest of the entry that has a position, or nil.
func (t *Target) At(pos int64) []byte {
	for _, w := range t.writes {
		if w.pos <= pos && pos < w.end() {
			return w.bytes[pos-w.pos:]
		}
	}
	return nil
}

func (r *Replay) apply(t *Target, done func(error)) {
	r.Disk.List(path.Dir(t.Name), func(names []string, err error) {
		if err != nil && !errors.Is(err, disk.ErrNotExist) {
			done(err)
			return
		}
		if !slices.Contains(names, path.Base(t.Name)) {
			r.OnMissing(t, t.lastRun(), done)
			return
		}
		r.Disk.Open(t.Name, func(f disk.File, size int64, err error) {
			if err != nil {
				done(err)
				return
			}
			t.File, t.Size = f, size
			async.Steps(func(err error) { f.Close(); done(err) },
				func(next func(error)) { t.compare(t.writes, next) },
				func(next func(error)) { r.complete(t, next) })
		})
	})
}

func (t *Target) lastRun() []byte {
	for rest := t.writes; ; {
		run, bufs := firstRun(rest)
		if rest = rest[len(run):]; len(rest) == 0 {
			return slices.Concat(bufs...)
		}
	}
}

// compare finds the entries that the file lacks. Writing the others too would need space on a
// copy-on-write file system. It reads the device: after a failed fsync only the page cache may have
// the bytes.
func (t *Target) compare(all []write, done func(error)) {
	for len(all) > 0 && all[0].pos >= t.Size {
		t.lacking, all = append(t.lacking, all[0]), all[1:]
	}
	if len(all) == 0 {
		done(nil)
		return
	}
	run, _ := firstRun(all)
	readAt, from := t.File.ReadAt, run[0].pos
	if u, ok := t.File.(disk.UncachedReader); ok {
		readAt = u.ReadUncached
	}
	b := make([]byte, min(run[len(run)-1].end(), t.Size)-from)
	readAt(b, from, func(n int, err error) {
		if errors.Is(err, disk.ErrIO) {
			n = 0 // a write may mend the sector
		} else if err != nil {
			done(err)
			return
		}
		for _, w := range run {
			t.compareEntry(w, b[min(w.pos-from, int64(n)):min(w.end()-from, int64(n))])
		}
		t.compare(all[len(run):], done)
	})
}

func (t *Target) compareEntry(w write, found []byte) {
	if bytes.Equal(found, w.bytes) {
		return
	}
	t.lacking = append(t.lacking, w)
	for i, b := range found {
		if b == w.bytes[i] || b == 0 {
			continue
		}
		if t.LastDiffers = w.pos + int64(i); t.Differs < 0 {
			t.Differs = t.LastDiffers
		}
	}
}

// complete makes a file durable with all its entries, unless it is newer than those.
// All before its first entry was durable, so a power loss cannot have left it shorter.
func (r *Replay) complete(t *Target, done func(error)) {
	proceed := func(objection, err error) {
		switch {
		case err != nil:
			done(err)
		case objection != nil:
			r.OnSkipped(t, objection)
			done(nil)
		default:
			r.Files, r.Entries = r.Files+1, r.Entries+len(t.writes)
			async.Steps(done,
				func(next func(error)) { writeAll(t.File, t.lacking, next) }, t.File.Sync)
		}
	}
	switch {
	case len(t.lacking) == 0:
		proceed(nil, nil)
	case t.Size < t.writes[0].pos && !r.hasGaps:
		proceed(errShort, nil)
	default:
		r.Vet(t, proceed)
	}
}
