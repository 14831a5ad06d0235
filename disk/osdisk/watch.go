package osdisk

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/disk"
)

// watchEvery is how often a file that is written to, and the log directory, are looked up by their names. What an
// operator or a cleaner of temporary files removed still takes writes, which nothing could ever read again.
const watchEvery = time.Second

// ErrGone is wrapped by the error of every call on a log directory, or on a file of it, that was removed, replaced or
// unmounted while in use.
var ErrGone = errors.New("was removed, replaced or unmounted while in use")

// watch is what is known of a log directory's place.
type watch struct {
	checked atomic.Int64 // when, as a file's
	gone    atomic.Pointer[error]
}

func (w *watch) failure() error {
	if err := w.gone.Load(); err != nil {
		return *err
	}
	return nil
}

var began = time.Now()

// isDue reports whether the last check was long ago, and notes one for now.
func isDue(checked *atomic.Int64) bool {
	now := int64(time.Since(began)) + int64(watchEvery) // never 0, which is a file's first time
	last := checked.Load()
	return now-last >= int64(watchEvery) && checked.CompareAndSwap(last, now)
}

// checkPlace fails if the file is not where it should be any more. It runs after a change that went well. In a job of
// RunIO, which may not wait for a renaming, patient is false: then the next change has it checked.
func (f *File) checkPlace(patient bool) error {
	d := f.disk
	if err := d.watch.failure(); err != nil {
		return err
	}
	if !isDue(&f.checked) {
		return nil
	}
	if isDue(&d.watch.checked) {
		if err := d.checkRoot(); err != nil {
			return err
		}
	}
	if patient {
		d.names.mu.RLock()
	} else if !d.names.mu.TryRLock() {
		f.checked.Store(0)
		return nil
	}
	defer d.names.mu.RUnlock()
	name := f.path()
	if name == "" || d.root.holds(name, f.id) {
		return nil
	}
	return d.vanished(name, disk.ErrUnlinked)
}

// checkRoot fails, from then on for every call, if the log directory is not where it was.
func (d *Disk) checkRoot() error {
	if !d.root.isInPlace() {
		err := fmt.Errorf("osdisk: log directory %s %w", d.root.path, ErrGone)
		d.watch.gone.CompareAndSwap(nil, &err)
	}
	return d.watch.failure()
}

// vanished is the error of a file that is not where it should be: its own, or that of the whole log directory.
func (d *Disk) vanished(name string, also ...error) error {
	if err := d.checkRoot(); err != nil {
		return err
	}
	err := fmt.Errorf("osdisk: %s %w", filepath.Join(d.root.path, name), ErrGone)
	return removedError{err, append(also, err, disk.ErrRemoved)}
}

// removedError has the text of one error, and wraps several.
type removedError struct {
	error
	causes []error
}

func (e removedError) Unwrap() []error { return e.causes }
