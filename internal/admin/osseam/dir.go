package osseam

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// The modes of everything within a Dir: backups hold records and credentials.
const (
	fileMode = 0o600
	dirMode  = 0o700
)

// Dir implements seam.Dir with os.Root, which rejects names and symbolic links that lead out of
// the directory.
type Dir struct {
	path  string
	owner *owner // gets the files in Protect; nil: this process keeps them

	mode, parentMode fs.FileMode // of the directory and those above it, if Mkdir creates them

	mu   sync.Mutex
	root *os.Root // nil until the first use
}

// BackupDir returns the directory of a backup. It need not exist yet.
func BackupDir(path string) *Dir { return &Dir{path: path, mode: dirMode, parentMode: dirMode} }

// LogDir returns a log directory to restore into. It need not exist yet. Files that root writes
// there will belong to the directory's owner, because the node runs as that user.
func LogDir(path string) (*Dir, error) {
	o, err := ownerOf(path)
	d := &Dir{path: path, mode: 0o750, parentMode: 0o755} // the owner must pass what root creates
	if os.Getuid() == 0 && o.uid != 0 {
		d.owner = &o
	}
	return d, err
}

// Close releases the directory.
func (d *Dir) Close() {
	if d.root != nil {
		_ = d.root.Close() // nothing is written through this descriptor
	}
}

// in runs an operation within the directory, and adds the directory to its error.
func (d *Dir) in(op func(*os.Root) error) (err error) {
	d.mu.Lock()
	if d.root == nil {
		d.root, err = os.OpenRoot(d.path)
	}
	root := d.root
	d.mu.Unlock()
	if err != nil {
		return err
	}
	if err := op(root); err != nil {
		return fmt.Errorf("%s: %w", d.path, err)
	}
	return nil
}

// with runs an operation on an open file. O_NONBLOCK keeps a named pipe from blocking the open.
func (d *Dir) with(name string, flags int, op func(*os.File) error) error {
	return d.in(func(root *os.Root) error {
		f, err := root.OpenFile(name, flags|syscall.O_NONBLOCK, fileMode)
		if err != nil {
			return err
		}
		return errors.Join(op(f), f.Close())
	})
}

// Path implements seam.Dir.
func (d *Dir) Path() string { return d.path }

// List implements seam.Dir.
func (d *Dir) List(name string) (names []string, err error) {
	err = d.with(name, os.O_RDONLY, func(f *os.File) (err error) {
		names, err = f.Readdirnames(-1)
		return err
	})
	slices.Sort(names)
	return names, err
}

// Mkdir implements seam.Dir.
func (d *Dir) Mkdir(name string) error {
	if name == "." {
		return mkdirDurably(filepath.Clean(d.path), d.mode, d.parentMode)
	}
	return d.in(func(root *os.Root) error { return root.MkdirAll(name, dirMode) })
}

// mkdirDurably creates a directory and its parents, and syncs each in its parent.
func mkdirDurably(path string, mode, parentMode fs.FileMode) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := mkdirDurably(filepath.Dir(path), parentMode, parentMode); err != nil {
		return err
	}
	if err := os.MkdirAll(path, mode); err != nil {
		return err
	}
	return platform.SyncDirAt(filepath.Dir(path))
}

// Remove implements seam.Dir.
func (d *Dir) Remove(name string) error {
	return d.in(func(root *os.Root) error { return root.RemoveAll(name) })
}

// Rename implements seam.Dir.
func (d *Dir) Rename(from, to string) error {
	return d.in(func(root *os.Root) error { return root.Rename(from, to) })
}

// ReadAt implements seam.Dir.
func (d *Dir) ReadAt(name string, p []byte, position int64) (n int, err error) {
	err = d.with(name, os.O_RDONLY, func(f *os.File) error {
		info, err := f.Stat()
		if err != nil {
			return err
		}
		if !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file", name)
		}
		if n, err = f.ReadAt(p, position); err == io.EOF {
			return nil
		}
		return err
	})
	return n, err
}

// Append implements seam.Dir.
func (d *Dir) Append(name string, p []byte) error {
	return d.with(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, func(f *os.File) error {
		_, err := f.Write(p)
		return err
	})
}

// Truncate implements seam.Dir.
func (d *Dir) Truncate(name string, size int64) error {
	return d.with(name, os.O_WRONLY, func(f *os.File) error { return f.Truncate(size) })
}

// Sync implements seam.Dir.
func (d *Dir) Sync(name string) error { return d.with(name, os.O_WRONLY, (*os.File).Sync) }

// SyncDir implements seam.Dir.
func (d *Dir) SyncDir(name string) error { return d.with(name, os.O_RDONLY, platform.SyncDir) }

// Free implements seam.Dir.
func (d *Dir) Free() (int64, error) {
	_, usable, err := platform.Space(d.path)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", d.path, err)
	}
	return usable, nil
}

// Protect implements seam.Dir. It skips what neither backup nor restore writes.
func (d *Dir) Protect() error {
	return d.in(func(root *os.Root) error {
		return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case !seam.IsForeign(name):
				return d.protect(root, name, e)
			case e.IsDir():
				return fs.SkipDir
			}
			return nil
		})
	})
}

func (d *Dir) protect(root *os.Root, name string, e fs.DirEntry) (err error) {
	switch {
	case name == ".": // the operator chose its mode
	case e.IsDir():
		err = root.Chmod(name, dirMode)
	case e.Type().IsRegular():
		err = root.Chmod(name, fileMode)
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) {
		err = nil // the mount sets the modes, as on FAT or SMB
	}
	if err != nil || d.owner == nil {
		return err
	}
	return root.Lchown(name, d.owner.uid, d.owner.gid)
}

// Contains reports whether another directory, which must exist, is this one or lies within it.
func (d *Dir) Contains(other *Dir) bool {
	own, err := os.Stat(d.path)
	if err != nil {
		return false
	}
	at, err := filepath.Abs(other.path)
	if err == nil {
		at, err = filepath.EvalSymlinks(at)
	}
	for last := ""; err == nil && at != last; last, at = at, filepath.Dir(at) {
		if info, err := os.Stat(at); err == nil && os.SameFile(own, info) {
			return true
		}
	}
	return false
}
