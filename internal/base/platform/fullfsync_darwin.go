package platform

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// flushesDriveCache reports whether the file system of a directory, or of its nearest existing
// parent, supports F_FULLFSYNC. Without it os.File.Sync silently uses fsync, which on macOS
// leaves the data in the drive's cache.
func flushesDriveCache(dir string) bool {
	f, err := os.Open(dir)
	if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		return flushesDriveCache(filepath.Dir(dir))
	}
	if err != nil {
		return true // the node reports this error when it opens the directory
	}
	defer f.Close()
	_, err = unix.FcntlInt(f.Fd(), unix.F_FULLFSYNC, 0)
	return !errors.Is(err, unix.ENOTSUP)
}
