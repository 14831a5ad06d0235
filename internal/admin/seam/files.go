package seam

import (
	"errors"
	"io/fs"
	"path"
	"slices"
)

// ReadFile returns the content of a file.
func ReadFile(dir Dir, name string) (content []byte, err error) {
	for size := 16 << 10; ; size *= 2 {
		at := len(content)
		content = slices.Grow(content, size)
		n, err := dir.ReadAt(name, content[at:at+size], int64(at))
		if content = content[:at+n]; err != nil || n < size {
			return content, err
		}
	}
}

// WriteDurably writes a whole file or none.
func WriteDurably(dir Dir, name string, content []byte) error {
	err := dir.Append(name+".tmp", nil)
	if err == nil {
		err = dir.Truncate(name+".tmp", 0) // a crash may have left a part
	}
	if err == nil {
		err = dir.Append(name+".tmp", content)
	}
	if err == nil {
		err = dir.Sync(name + ".tmp")
	}
	if err == nil {
		err = dir.Rename(name+".tmp", name)
	}
	if err != nil {
		return err
	}
	return dir.SyncDir(path.Dir(name))
}

// OwnNames lists a directory without foreign files. A directory that does not exist is empty.
func OwnNames(dir Dir) ([]string, error) {
	names, err := dir.List(".")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(names, IsForeign), err
}
