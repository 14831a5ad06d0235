//go:build unix

package osdisk

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// directory is the log directory as it was opened: names are looked up in it, wherever it lies by now, so that nothing
// is ever written into a directory that took its place.
type directory struct {
	path string // as configured, for messages
	file *os.File
	id   fileID
}

func idOf(s *unix.Stat_t) fileID { return fileID{uint64(s.Dev), uint64(s.Ino)} }

// identify returns the id and the size of an open file.
func identify(f *os.File) (fileID, int64, error) {
	var s unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &s); err != nil {
		return fileID{}, 0, &os.PathError{Op: "stat", Path: f.Name(), Err: err}
	}
	return idOf(&s), s.Size, nil
}

func openDirectory(path string) (*directory, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	var s unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &s); err != nil {
		f.Close()
		return nil, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return &directory{path: path, file: f, id: idOf(&s)}, nil
}

// isInPlace reports whether the configured path still leads to the directory: it may have been removed, replaced or
// unmounted. When that cannot be told, it is.
func (r *directory) isInPlace() bool {
	var s unix.Stat_t
	err := unix.Stat(r.path, &s)
	if err == nil {
		return idOf(&s) == r.id
	}
	return !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ENOTDIR)
}

// holds reports whether a name leads to a file, as isInPlace does.
func (r *directory) holds(name string, id fileID) bool {
	var s unix.Stat_t
	err := unix.Fstatat(r.fd(), name, &s, 0)
	if err == nil {
		return idOf(&s) == id
	}
	return !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ENOTDIR)
}

func (r *directory) fd() int { return int(r.file.Fd()) }

// do runs a system call on a name until no signal interrupts it.
func (r *directory) do(op, name string, call func() error) error {
	for {
		err := call()
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return &os.PathError{Op: op, Path: filepath.Join(r.path, name), Err: err}
		}
		return nil
	}
}

func (r *directory) open(name string, flags int) (*os.File, error) {
	fd := -1
	err := r.do("open", name, func() (err error) {
		fd, err = unix.Openat(r.fd(), name, flags|unix.O_CLOEXEC, fileMode)
		return err
	})
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), filepath.Join(r.path, name)), nil
}

// mkdir makes a directory and those above it, but never the log directory itself.
func (r *directory) mkdir(name string) error {
	if name == "." {
		return nil
	}
	err := r.do("mkdir", name, func() error { return unix.Mkdirat(r.fd(), name, dirMode) })
	switch {
	case errors.Is(err, unix.ENOENT) && path.Dir(name) != ".":
		if err := r.mkdir(path.Dir(name)); err != nil {
			return err
		}
		return r.mkdir(name)
	case errors.Is(err, unix.EEXIST) && r.isDir(name):
		return nil
	}
	return err
}

func (r *directory) isDir(name string) bool {
	var s unix.Stat_t
	return unix.Fstatat(r.fd(), name, &s, 0) == nil && s.Mode&unix.S_IFMT == unix.S_IFDIR
}

// has reports whether there is a file of that name; a directory is none.
func (r *directory) has(name string) (bool, error) {
	var s unix.Stat_t
	err := r.do("stat", name, func() error { return unix.Fstatat(r.fd(), name, &s, 0) })
	return err == nil && s.Mode&unix.S_IFMT != unix.S_IFDIR, err
}

func (r *directory) rename(from, to string) error {
	return r.do("rename", from, func() error { return unix.Renameat(r.fd(), from, r.fd(), to) })
}

// remove deletes a file, or a directory with everything in it.
func (r *directory) remove(name string) error {
	err := r.do("remove", name, func() error { return unix.Unlinkat(r.fd(), name, 0) })
	if !errors.Is(err, unix.EISDIR) && !errors.Is(err, unix.EPERM) { // Linux says the one, POSIX the other
		return err
	}
	entries, listErr := r.read(name)
	if errors.Is(listErr, unix.ENOTDIR) {
		return err
	}
	if listErr != nil {
		return listErr
	}
	for _, e := range entries {
		if err := r.remove(name + "/" + e.Name()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return r.do("remove", name, func() error { return unix.Unlinkat(r.fd(), name, unix.AT_REMOVEDIR) })
}

func (r *directory) read(name string) ([]os.DirEntry, error) {
	f, err := r.open(name, unix.O_RDONLY|unix.O_DIRECTORY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.ReadDir(-1)
}

func (r *directory) sync(name string) error {
	f, err := r.open(name, unix.O_RDONLY|unix.O_DIRECTORY)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
