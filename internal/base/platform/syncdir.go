package platform

import (
	"errors"
	"os"
)

// SyncDirAt is SyncDir for the directory at a path.
func SyncDirAt(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(SyncDir(dir), dir.Close())
}
