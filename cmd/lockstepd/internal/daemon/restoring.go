package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/backup"
)

// RefuseUnfinished says why a node does not start with a part of a backup.
func RefuseUnfinished(cfg *config.Config) error {
	for _, dir := range backup.LogDirPaths(cfg) {
		if IsUnfinishedRestore(dir) {
			return fmt.Errorf("log directory %s: %w", dir, ErrUnfinished)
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
