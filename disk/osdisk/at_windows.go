package osdisk

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// directory is the log directory as it was opened. Files that os.Root opens can be renamed and
// removed while they are open, unlike those of os.OpenFile.
type directory struct {
	path string // as configured, for messages
	file *os.Root
}

func openDirectory(path string) (*directory, error) {
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	return &directory{path: path, file: root}, nil
}

// identify returns the id and the size of an open file.
func identify(f *os.File) (fileID, int64, error) {
	var info syscall.ByHandleFileInformation
	if err := syscall.GetFileInformationByHandle(syscall.Handle(f.Fd()), &info); err != nil {
		return fileID{}, 0, &os.PathError{Op: "stat", Path: f.Name(), Err: err}
	}
	index := uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow)
	size := int64(info.FileSizeHigh)<<32 | int64(info.FileSizeLow)
	return fileID{uint64(info.VolumeSerialNumber), index}, size, nil
}

// isInPlace reports whether the configured path still exists. Windows does not let another
// process replace a directory in which the lock file is open.
func (r *directory) isInPlace() bool {
	_, err := os.Stat(r.path)
	return !errors.Is(err, fs.ErrNotExist)
}

// holds reports whether a name leads to a file. When that cannot be determined, it does.
func (r *directory) holds(name string, id fileID) bool {
	f, err := r.file.Open(name)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	found, _, err := identify(f)
	return err != nil || found == id
}

func (r *directory) open(name string, flags int) (*os.File, error) {
	return r.file.OpenFile(name, flags, fileMode)
}

func (r *directory) mkdir(name string) error { return r.file.MkdirAll(name, dirMode) }

// has reports whether there is a file of that name; a directory is none.
func (r *directory) has(name string) (bool, error) {
	info, err := r.file.Stat(name)
	return err == nil && !info.IsDir(), err
}

// rename renames a file or a directory. Windows denies the rename of a directory in which a file
// is open, so rename then moves the entries one by one, which is not atomic.
func (r *directory) rename(from, to string) error {
	err := r.file.Rename(from, to)
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	entries, readErr := r.read(from)
	if readErr != nil || r.file.Mkdir(to, dirMode) != nil {
		return err
	}
	for _, e := range entries {
		if err := r.rename(from+"/"+e.Name(), to+"/"+e.Name()); err != nil {
			return err
		}
	}
	return r.file.Remove(from)
}

// remove deletes a file, or a directory with everything in it.
func (r *directory) remove(name string) error {
	if _, err := r.file.Lstat(name); err != nil {
		return err
	}
	return r.file.RemoveAll(name)
}

func (r *directory) read(name string) ([]os.DirEntry, error) {
	f, err := r.file.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.ReadDir(-1)
}

// sync only checks that the directory exists: see platform.SyncDir.
func (r *directory) sync(name string) error {
	_, err := r.file.Stat(name)
	return err
}
