package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// What is worth a warning before it hurts.
const (
	leastFreeShare  = 10      // percent of a log directory's disk
	leastFreeBytes  = 1 << 30 // a segment
	leastFreeInodes = 10_000
	leastClients    = 1000          // connections that the limit of open files leaves room for
	clockSlack      = 2 * time.Hour // by which a file may be newer than now
)

// checkMachine looks at the disks, the clock and the limit of open files, and changes nothing. An error is what a start cannot do without.
func checkMachine(cfg *config.Config, now time.Time) (warnings []string, err error) {
	seen := map[string]bool{} // disks
	for _, dir := range backup.LogDirPaths(cfg) {
		w, wrong := checkDisk(dir, seen)
		warnings = append(warnings, w...)
		err = errors.Join(err, wrong)
	}
	warnings = append(warnings, ownerWarnings(cfg)...)
	warnings = append(warnings, daemon.PlatformWarnings(cfg)...)
	warnings = append(warnings, checkClock(cfg, now)...)
	return append(warnings, checkOpenFiles(platform.OpenFileLimit())...), err
}

// inMemory is a value of diskInfo.unfit.
const inMemory = "an in-memory file system: its records are lost when the machine restarts"

// diskInfo describes the disk that a directory is on.
type diskInfo struct {
	id                 string
	size, free         uint64
	inodes, freeInodes uint64 // zero: the file system has no limit
	unfit              string // why the file system is not fit for records; empty: it is
}

// checkDisk looks at the disk that a log directory is on, or will be. Each disk is looked at once.
func checkDisk(dir string, seen map[string]bool) (warnings []string, err error) {
	if daemon.IsUnfinishedRestore(dir) {
		return nil, fmt.Errorf("log directory %s: %w", dir, daemon.ErrUnfinished)
	}
	if daemon.IsStandby(dir) {
		return nil, fmt.Errorf("log directory %s: %w", dir, daemon.ErrStandby)
	}
	d, err := inspectDisk(existing(dir))
	if err == nil {
		err = checkAccess(dir)
	}
	if err != nil {
		return nil, fmt.Errorf("log directory %s: %w", dir, err)
	}
	if seen[d.id] {
		return nil, nil
	}
	seen[d.id] = true
	free, all := d.free, d.size
	if free < leastFreeBytes || free*100 < all*leastFreeShare {
		warnings = append(warnings, fmt.Sprintf("the disk of %s has %.1f GB free of %.1f GB: "+
			"when it is full, the broker rejects new records", dir, gigabytes(free), gigabytes(all)))
	}
	if d.inodes > 0 && d.freeInodes < leastFreeInodes {
		warnings = append(warnings, fmt.Sprintf("the disk of %s has %d free inodes, and each "+
			"partition needs several", dir, d.freeInodes))
	}
	if d.unfit != "" {
		warnings = append(warnings, fmt.Sprintf("%s is on %s", dir, d.unfit))
	}
	return warnings, nil
}

func gigabytes(n uint64) float64 { return float64(n) / (1 << 30) }

// existing is a directory or, as long as it does not exist, the nearest one above it that does.
func existing(dir string) string {
	dir = daemon.Absolute(dir)
	for {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

// checkClock says so if the system does not keep its clock right, or if logs were written later than it is now.
func checkClock(cfg *config.Config, now time.Time) (warnings []string) {
	if !isClockKept() {
		warnings = append(warnings, "this machine's clock is not synchronized (NTP, chrony): "+
			"retention and record timestamps depend on it")
	}
	for _, dir := range cfg.LogDirs {
		for _, name := range []string{"replication-offset-checkpoint", "recovery-point-offset-checkpoint"} {
			info, err := os.Stat(filepath.Join(dir, name))
			if err == nil && info.ModTime().After(now.Add(clockSlack)) {
				return append(warnings, fmt.Sprintf("the clock is behind: it shows %s, but %s "+
					"was written on %s", stamp(now), filepath.Join(dir, name), stamp(info.ModTime())))
			}
		}
	}
	return warnings
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

// checkOpenFiles says how many clients there is room for, if those are few.
func checkOpenFiles(limit uint64) []string {
	if clients := daemon.MaxConnections(limit); clients < leastClients {
		return []string{fmt.Sprintf("the limit of open files is %d, which allows %d "+
			"connections: raise it with ulimit -n, or LimitNOFILE of systemd", limit, clients)}
	}
	return nil
}
