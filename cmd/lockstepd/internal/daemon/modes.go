package daemon

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"

	"github.com/lockstep/lockstep/core/config"
)

// logName matches the directory of a log, also of the journal and of a stray or deleted one.
var logName = regexp.MustCompile(`-\d+(\.[\w-]*-(stray|future|delete))?$`)

// closeToOthers takes the permissions of other users from the subdirectories with records, which
// Apache Kafka and earlier releases leave open. The log directory itself keeps its mode, because it
// may be the root of a volume that has other files, or that any user must be able to write.
func closeToOthers(logDir string) (err error) {
	if runtime.GOOS == "windows" {
		return nil // it has no such modes
	}
	const others fs.FileMode = 0o007
	entries, _ := os.ReadDir(logDir) // the start reports a directory that cannot be read
	for _, e := range entries {
		if !e.IsDir() || !logName.MatchString(e.Name()) && e.Name() != config.DefaultStoreDir {
			continue
		}
		if info, failed := e.Info(); failed == nil && info.Mode()&others != 0 {
			err = cmp.Or(err, os.Chmod(filepath.Join(logDir, e.Name()), info.Mode()&^others))
		}
	}
	return err
}
