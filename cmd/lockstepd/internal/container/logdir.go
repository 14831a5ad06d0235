package container

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/storage"
)

const (
	// dataVolume is the volume that the image declares for records.
	dataVolume = "/var/lib/kafka/data"
	// volumeLogDir is also the chart's. The volume's root is open to all users, and this is not.
	volumeLogDir = dataVolume + "/logs"
	mountTable   = "/proc/self/mountinfo"
)

// defaultLogDir returns the log directory of a node that names none. That is the image's volume,
// unless the container keeps its records where apache/kafka or bitnami/kafka would. A directory
// with a node's data comes first, so that no change of the mounts begins a new cluster.
func (l *loader) defaultLogDir() string {
	inherited := l.inheritedLogDir()
	for _, dir := range []string{inherited, dataVolume, volumeLogDir} {
		if l.hasData(dir) {
			return l.path(dir)
		}
	}
	if !exists(l.path(dataVolume)) || l.isProvided(inherited) {
		return l.path(inherited)
	}
	return l.path(volumeLogDir)
}

// inheritedLogDir is the default of the image whose variables the container has.
func (l *loader) inheritedLogDir() string {
	switch {
	case l.isBitnami && exists(l.path(bitnamiVolume)):
		return bitnamiData
	case config.HasSettings(l.props): // any setting replaces the default file of apache/kafka
		return "/tmp/kafka-logs"
	}
	return "/tmp/kraft-combined-logs"
}

// hasData is also true after the loss of meta.properties alone, which a start repairs.
func (l *loader) hasData(dir string) bool {
	_, noIdentity := os.Stat(l.path(dir, storage.MetaPropertiesFile))
	logs, _ := filepath.Glob(l.path(dir, "*-0")) // the pattern is valid
	return noIdentity == nil || len(logs) > 0
}

// isProvided reports whether the user has mounted an inherited log directory, which the image
// lacks, or a directory above it.
func (l *loader) isProvided(dir string) bool {
	switch {
	case exists(l.path(dir)):
		return true
	case dir == bitnamiData:
		return l.isMounted(bitnamiVolume) || l.isMounted(filepath.Dir(bitnamiData))
	}
	// A container with a read-only root has scratch space there, so the volume is the better place.
	return l.isMounted("/tmp") && !l.isMounted(dataVolume)
}

// isMounted takes any existing directory for a mount point if there is no table of mounts.
func (l *loader) isMounted(dir string) bool {
	table, err := os.ReadFile(l.path(mountTable))
	if err != nil {
		return exists(l.path(dir))
	}
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 4 && fields[4] == dir {
			return true
		}
	}
	return false
}
