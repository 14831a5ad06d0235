// Package dirstore is the object store in a directory, which brokers may share over NFS.
//
// An object is the file whose path is its key. A Put writes a temporary file in the root, syncs it
// and renames it. The store has its own goroutines, so a file system that hangs blocks neither the
// loop nor the workers of the log directories.
package dirstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/internal/blocking"
	"github.com/lockstep/lockstep/scheduler"
)

// These bound the threads that a hung file system can hold.
const (
	maxWriters = 10
	maxReaders = 16
)

// MaxDescriptors is how many descriptors a Store has open at most. A call needs the root, up to
// two directories on its way, and one file; a Put also needs the segment.
const MaxDescriptors = 5*maxWriters + 4*maxReaders + 4

// Options say where the objects are.
type Options struct {
	Root   string // the directory that keys are relative to
	Create bool   // Open creates Root if it is missing; no later call does
}

// Store implements disk.Store. The file of a Put's Region must be of disk/osdisk.
type Store struct {
	*blocking.Store
	sweeping context.CancelFunc
}

// Open returns the store in a directory. It waits for the file system only with Create. While the
// directory is missing, all calls fail with disk.ErrStoreRejected.
func Open(poster scheduler.Poster, o Options) (*Store, error) {
	if o.Root == "" {
		return nil, fmt.Errorf("the path of the directory is empty: %w", disk.ErrStoreRejected)
	}
	path, err := filepath.Abs(o.Root)
	if err == nil && o.Create {
		err = createRoot(path)
	}
	if err != nil {
		return nil, fmt.Errorf("directory %s: %v: %w", o.Root, err, disk.ErrStoreRejected)
	}
	ctx, cancel := context.WithCancel(context.Background())
	dir := &directory{path: path}
	go func() {
		dir.sweepUntil(ctx) // the first sweep pins the directory
		dir.unpin()
	}()
	limits := blocking.Options{Name: "directory " + path, Writers: maxWriters, Readers: maxReaders}
	return &Store{Store: blocking.New(poster, dir, limits), sweeping: cancel}, nil
}

// Close cancels all calls. It does not wait for the file system.
func (s *Store) Close() {
	s.Store.Close()
	s.sweeping()
}

// classify adds the error of package disk that fits an error of the file system.
func classify(err error) error {
	switch {
	case err == nil, errors.Is(err, disk.ErrStoreRejected), errors.Is(err, disk.ErrNotExist):
		return err
	case errors.Is(err, os.ErrPermission), errors.Is(err, syscall.EROFS),
		errors.Is(err, syscall.ENAMETOOLONG), errors.Is(err, syscall.EXDEV):
		return fmt.Errorf("%v: %w", err, disk.ErrStoreRejected)
	}
	return fmt.Errorf("%v: %w", err, disk.ErrStoreUnavailable)
}

// isMissing reports whether a path, or a directory on the way to it, does not exist.
func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}
