package osdisk

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// lockDir locks the directory for as long as the file it returns is open. Java's FileLock uses
// LockFileEx too, so the lock also excludes Apache Kafka.
func lockDir(root string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(root, lockName), os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return nil, fmt.Errorf("osdisk: %w", err)
	}
	const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	err = windows.LockFileEx(
		windows.Handle(f.Fd()), flags, 0, math.MaxUint32, math.MaxInt32, new(windows.Overlapped))
	if err == nil {
		return f, nil
	}
	f.Close()
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return nil, fmt.Errorf("osdisk: log directory %s %w", root, ErrInUse)
	}
	return nil, fmt.Errorf("osdisk: locking log directory %s: %w", root, err)
}

// unlockDir releases the lock of lockDir. No child process inherits the file.
func unlockDir(f *os.File) error { return f.Close() }
