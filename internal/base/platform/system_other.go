//go:build !windows

package platform

import (
	"os"
	"syscall"
)

var (
	refused  = []syscall.Errno{syscall.ECONNREFUSED}
	reset    = []syscall.Errno{syscall.ECONNRESET, syscall.EPIPE}
	diskFull = []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT}
)

// SyncDir makes the entries of an open directory durable.
func SyncDir(dir *os.File) error { return dir.Sync() }
