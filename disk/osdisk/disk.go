// Package osdisk is the disk seam on the operating system's files.
//
// All calls and callbacks happen on one loop. What may block runs on worker goroutines: a bounded
// number of them, an unbounded queue, so that no call ever blocks the loop. Small reads and writes
// that the page cache can take at once are done by the caller, and completed in the next turn.
package osdisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"sync"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/platform"
	"github.com/lockstep/lockstep/scheduler"
)

// lockName is the file, as Kafka's, whose lock keeps two daemons off one log directory.
const lockName = ".lock"

// Disk is a directory of real files.
type Disk struct {
	root        *directory
	poster      scheduler.Poster
	workers     *workers
	lock        *os.File
	descriptors *Descriptors
	names       *names
	watch       watch
	broken      error // why there is no directory
	unused      *op   // records to reuse
	calls       calls

	mu       sync.Mutex
	poisoned []fileID // files of which a sync failed, whoever opens them next
	files    int      // open, and the Disk itself: the directory stays open for them
}

var (
	_ disk.Disk    = (*Disk)(nil)
	_ disk.Watched = (*Disk)(nil)
)

// ErrInUse is wrapped by New's error if another process, or another Disk, uses the directory.
var ErrInUse = errors.New("is in use by another process")

// New is NewShared with room for descriptors of its own.
func New(root string, p scheduler.Poster) (*Disk, error) {
	return NewShared(root, p, NewDescriptors(defaultDescriptors, nil))
}

// NewShared opens the directory, made if absent, as a disk whose callbacks go through p and whose files take their
// descriptors from c. It fails when another process, or another Disk, uses the directory.
func NewShared(root string, p scheduler.Poster, c *Descriptors) (*Disk, error) {
	root = filepath.Clean(root)
	if err := makeRoot(root); err != nil {
		return nil, fmt.Errorf("osdisk: %w", err)
	}
	lock, err := lockDir(root)
	if err != nil {
		return nil, err
	}
	dir, err := openDirectory(root)
	if err != nil {
		unlockDir(lock)
		return nil, fmt.Errorf("osdisk: %w", err)
	}
	return &Disk{root: dir, poster: p, workers: newWorkers(), lock: lock, descriptors: c, names: newNames(), files: 1}, nil
}

// These modes keep other users from the records and credentials, which ACLs protect on the network.
const (
	dirMode  = 0o750
	fileMode = 0o640
)

// makeRoot makes a directory and those above it, each durable in the one above: what is synced in a directory
// that is not would be lost with it. Kafka's LogManager flushes the parent of a directory it makes, too.
func makeRoot(root string) error {
	missing := missingAt(root)
	// The parents hold no records. If root formats for another user, that user must pass them.
	if err := os.MkdirAll(filepath.Dir(filepath.Clean(root)), 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(root, dirMode); err != nil {
		return err
	}
	for _, dir := range missing {
		if err := platform.SyncDirAt(filepath.Dir(dir)); err != nil {
			return err
		}
	}
	return nil
}

// missingAt is which of a directory and those above it do not exist, the lowest first.
func missingAt(dir string) (missing []string) {
	for {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			return missing
		}
		missing = append(missing, dir)
		dir = filepath.Dir(dir)
	}
}

// Broken is a disk that New could not open because of err: every call on it answers that.
func Broken(err error, p scheduler.Poster) *Disk {
	return &Disk{poster: p, workers: newWorkers(), descriptors: NewDescriptors(1, nil), broken: err}
}

// Close waits for what is under way and gives the directory free. Calls of the Disk after it answer
// disk.ErrClosed. Files still retained stay readable through Borrow until their last Close. It
// blocks: it is for after the loop's end, or for another goroutine.
func (d *Disk) Close() error {
	d.workers.close()
	if d.broken != nil {
		return nil
	}
	d.count(-1)
	return unlockDir(d.lock)
}

// count counts the files that are open. The last one closes the directory.
func (d *Disk) count(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.files += n; d.files == 0 {
		d.root.file.Close()
	}
}

// Open implements disk.Disk.
func (d *Disk) Open(name string, done func(f disk.File, size int64, err error)) {
	var f *File
	var size int64
	d.onName(name, func(name string) (err error) {
		f, size, err = d.open(name)
		return err
	}, func(err error) {
		if err != nil {
			done(nil, 0, err)
			return
		}
		done(f, size, nil)
	})
}

// Mkdir implements disk.Disk.
func (d *Disk) Mkdir(dir string, done func(err error)) {
	d.onName(dir, func(name string) error { return d.root.mkdir(name) }, done)
}

// Remove implements disk.Disk.
func (d *Disk) Remove(name string, done func(err error)) {
	d.onName(name, func(name string) error {
		if name == "." {
			return errors.New("osdisk: the root cannot be removed")
		}
		d.forget(name)
		return d.root.remove(name)
	}, done)
}

// Rename implements disk.Disk.
func (d *Disk) Rename(from, to string, done func(err error)) {
	d.onName(from, func(from string) error {
		to, err := d.clean(to)
		if err != nil {
			return err
		}
		if from != to {
			d.forget(to)
		}
		d.names.mu.Lock()
		defer d.names.mu.Unlock()
		if err := d.root.rename(from, to); err != nil {
			return err
		}
		if from != to {
			d.names.move(from, to)
		}
		return nil
	}, done)
}

// forget keeps the descriptors of the files in use whose name is about to go: they stay readable until they are closed.
func (d *Disk) forget(name string) {
	d.names.mu.RLock()
	files := d.names.at(name)
	d.names.mu.RUnlock()
	if len(files) == 0 {
		return
	}
	for _, f := range files {
		f.pin()
	}
	d.names.mu.Lock()
	defer d.names.mu.Unlock()
	for _, f := range files {
		d.names.remove(f)
	}
}

// List implements disk.Disk.
func (d *Disk) List(dir string, done func(names []string, err error)) {
	var names []string
	d.onName(dir, func(name string) (err error) {
		names, err = d.root.list(name)
		return err
	}, func(err error) { done(names, err) })
}

// Find implements disk.Finder.
func (d *Disk) Find(name string, done func(found bool, err error)) {
	var found bool
	d.onName(name, func(name string) (err error) {
		found, err = d.root.has(name)
		return err
	}, func(err error) {
		if errors.Is(err, disk.ErrNotExist) {
			err = nil
		}
		done(found, err)
	})
}

// SyncDir implements disk.Disk.
func (d *Disk) SyncDir(dir string, done func(err error)) {
	d.onNameBy(d.workers.submitSlow, "fsync", dir, func(name string) error { return d.root.sync(name) }, done)
}

// Space implements disk.Disk.
func (d *Disk) Space(done func(total, usable int64, err error)) {
	total, usable := int64(-1), int64(-1)
	d.onName(".", func(string) (err error) {
		total, usable, err = d.root.space()
		return err
	}, func(err error) { done(total, usable, err) })
}

// onName runs work on a worker with a cleaned name. What finds no such file because the whole log directory is gone has
// another error: the directory has failed.
func (d *Disk) onName(name string, work func(name string) error, done func(err error)) {
	d.onNameBy(d.workers.submit, "directory operation", name, work, done)
}

func (d *Disk) onNameBy(submit func(job func()) bool, verb, name string, work func(name string) error, done func(err error)) {
	c := new(call)
	d.calls.add(c, verb, name)
	d.offload(submit, func() error {
		clean, err := d.clean(name)
		if err != nil {
			return err
		}
		err = d.descriptors.waitBriefly(func() error { return work(clean) })
		if errors.Is(err, fs.ErrNotExist) {
			if gone := d.checkRoot(); gone != nil {
				return gone
			}
		}
		return err
	}, func(err error) {
		d.calls.remove(c)
		done(mapError(err))
	})
}

// offload runs work on a worker and then done, with work's error, on the loop.
func (d *Disk) offload(submit func(job func()) bool, work func() error, done func(err error)) {
	queued := submit(func() {
		err := work()
		d.poster.Post(func() { done(err) })
	})
	if !queued {
		d.poster.Post(func() { done(disk.ErrClosed) })
	}
}

// clean is a name as the system gets it, relative to the root. One that leads out of the root, or to the lock, is
// refused, and all are once the root is gone.
func (d *Disk) clean(name string) (string, error) {
	if d.broken != nil {
		return "", d.broken
	}
	if err := d.watch.failure(); err != nil {
		return "", err
	}
	clean := path.Clean(name)
	if path.IsAbs(clean) || !filepath.IsLocal(filepath.FromSlash(clean)) {
		return "", fmt.Errorf("osdisk: name %q is outside the log directory", name)
	}
	if clean == lockName {
		return "", fmt.Errorf("osdisk: name %q is reserved", name)
	}
	return clean, nil
}
