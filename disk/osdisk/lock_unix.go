//go:build unix

package osdisk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// lockDir locks the directory for as long as the file it returns is open, against another lockstepd and against
// Apache Kafka. Both locks are taken: releases of lockstepd that took only flock's may still run.
func lockDir(root string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(root, lockName), os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return nil, fmt.Errorf("osdisk: %w", err)
	}
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if err == nil {
		err = lockRange(f)
	}
	if err == nil {
		return f, nil
	}
	defer unlockDir(f)
	if errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, syscall.EACCES) {
		return nil, fmt.Errorf("osdisk: log directory %s %w%s", root, ErrInUse, namePID(lockHolder(f)))
	}
	return nil, fmt.Errorf("osdisk: locking log directory %s: %w", root, err)
}

func namePID(pid int) string {
	if pid == 0 {
		return ""
	}
	return fmt.Sprintf(" (pid %d)", pid)
}

// unlockDir releases the locks of lockDir and closes the file. Closing alone would leave them to a
// child process that is between its fork and its exec.
func unlockDir(f *os.File) error {
	unlockRange(f)
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // after an error, the last close unlocks
	return f.Close()
}
