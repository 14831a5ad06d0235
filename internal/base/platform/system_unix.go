//go:build unix

package platform

import (
	"os"
	"syscall"
)

// The signals that make lockstepd reload its configuration and log its statistics. SIGHUP, which
// many programs use for a reload, stops lockstepd, as it stops Kafka.
var (
	ReloadSignal os.Signal = syscall.SIGUSR2
	StatsSignal  os.Signal = syscall.SIGUSR1
)

// OpenFileLimit returns how many files the process may have open. The Go runtime has raised the
// limit as far as it may.
func OpenFileLimit() uint64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 1024 // the traditional default
	}
	return uint64(limit.Cur)
}

// Space returns the size of the disk that a directory is on, and the bytes that users other than
// root may still write.
func Space(dir string) (total, usable int64, err error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return -1, -1, err
	}
	return int64(s.Blocks) * int64(s.Bsize), int64(s.Bavail) * int64(s.Bsize), nil
}

// Owner returns the user and the group of a file, given the result of os.Stat.
func Owner(info os.FileInfo) (uid, gid int) {
	s := info.Sys().(*syscall.Stat_t)
	return int(s.Uid), int(s.Gid)
}
