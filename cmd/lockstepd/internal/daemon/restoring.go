package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/standby"
)

// RefuseUnfinished says why a node does not start with a part of a backup, or with a standby.
func RefuseUnfinished(cfg *config.Config) error {
	for _, dir := range backup.LogDirPaths(cfg) {
		if IsUnfinishedRestore(dir) {
			return fmt.Errorf("log directory %s: %w", dir, ErrUnfinished)
		}
		if IsStandby(dir) {
			return fmt.Errorf("log directory %s: %w", dir, ErrStandby)
		}
	}
	return nil
}

// IsUnfinishedRestore reports whether a restore into a log directory was not finished.
func IsUnfinishedRestore(logDir string) bool {
	_, err := os.Lstat(filepath.Join(logDir, backup.RestoringFile))
	return err == nil
}

var ErrUnfinished = errors.New("lockstepd restore has not finished there: run it again, or " +
	"empty the directory")

// IsStandby reports whether a log directory has a standby that is not promoted.
func IsStandby(logDir string) bool {
	_, err := os.Lstat(filepath.Join(logDir, standby.MarkerFile))
	return err == nil
}

// ErrStandby is why no node runs in such a directory.
var ErrStandby = errors.New("it has a standby: run lockstepd standby follow to keep it current, " +
	"or lockstepd standby promote before you start the node")
