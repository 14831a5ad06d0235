package main

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/disk"
)

// readOnlyDisk is the part of a disk that raft.Inspect uses. It takes no lock and creates nothing,
// so it works on a running node's directory and on a read-only mount. Callbacks run at once.
type readOnlyDisk struct {
	disk.Disk // nil: a write is a bug
	root      string
}

func (d readOnlyDisk) List(dir string, done func([]string, error)) {
	entries, err := os.ReadDir(filepath.Join(d.root, dir))
	var names []string
	for _, e := range entries {
		if !e.IsDir() { // Inspect looks for files only
			names = append(names, e.Name())
		}
	}
	done(names, asDiskError(err))
}

func (d readOnlyDisk) Open(name string, done func(disk.File, int64, error)) {
	f, err := os.Open(filepath.Join(d.root, name))
	if err != nil {
		done(nil, 0, asDiskError(err))
		return
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		done(nil, 0, err)
		return
	}
	done(readOnlyFile{file: f}, info.Size(), nil)
}

func asDiskError(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return disk.ErrNotExist
	}
	return err
}

type readOnlyFile struct {
	disk.File // nil: a write is a bug
	file      *os.File
}

func (f readOnlyFile) ReadAt(p []byte, pos int64, done func(int, error)) {
	n, err := f.file.ReadAt(p, pos)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	done(n, err)
}

func (f readOnlyFile) Close() { f.file.Close() }
