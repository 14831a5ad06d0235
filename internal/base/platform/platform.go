// Package platform has the system calls and error codes that differ between Unix and Windows,
// and lists the guarantees that lockstepd does not give on each operating system.
package platform

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
)

// IsRefused reports whether a dial failed because no process listens on the port.
func IsRefused(err error) bool { return isAny(err, refused) }

// IsReset reports whether a read or a write failed because the peer closed the connection.
func IsReset(err error) bool { return isAny(err, reset) }

// IsDiskFull reports whether a write failed because the disk or the user's quota is full.
func IsDiskFull(err error) bool { return isAny(err, diskFull) }

func isAny(err error, codes []syscall.Errno) bool {
	return slices.ContainsFunc(codes, func(c syscall.Errno) bool { return errors.Is(err, c) })
}

// Warnings returns one line for each guarantee that lockstepd does not give on this system with
// these log directories. It returns none on Linux.
func Warnings(logDirs []string) []string {
	return warnings(runtime.GOOS, logDirs, flushesDriveCache)
}

func warnings(goos string, logDirs []string, flushes func(dir string) bool) []string {
	switch goos {
	case "linux":
		return nil
	case "windows":
		return []string{
			"lockstepd is not tested on Windows: use it for development only",
			"on Windows directories are not fsynced: a power loss may lose a new or renamed " +
				"file, with acknowledged records, even with log.flush.interval.messages=1",
			"Windows cannot rename a directory with open files, so the broker moves them one " +
				"by one: a crash while a replica is deleted or moved may leave it incomplete",
			"Windows has no SIGTERM or SIGUSR2: only Ctrl+C starts a controlled shutdown, " +
				"and lockstepd reload does not work",
		}
	case "darwin":
		lines := []string{"lockstepd is not tested on macOS: use it for development only"}
		for _, dir := range logDirs {
			if !flushes(dir) {
				lines = append(lines, "the file system of "+dir+" does not support "+
					"F_FULLFSYNC: a power loss may lose records that were fsynced")
			}
		}
		return lines
	}
	return []string{"lockstepd is not tested on " + goos + ": use it for development only"}
}
