package osdisk

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// lockRange takes the lock that Apache Kafka takes: Java's FileChannel.tryLock is fcntl's lock on the whole file, which
// does not meet flock's. Ours belongs to the open file, so that it conflicts with another Disk of this process too.
// A file system or kernel without such locks is left with flock alone.
func lockRange(f *os.File) error {
	err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, wholeFile())
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.ENOTSUP) {
		return nil
	}
	return err
}

// lockHolder is the process that has the lock which lockRange could not take; 0 if the kernel does not tell.
func lockHolder(f *os.File) int {
	held := wholeFile()
	if err := unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, held); err != nil || held.Type == unix.F_UNLCK {
		return 0
	}
	return max(0, int(held.Pid)) // -1: the lock belongs to an open file, not to a process
}

func wholeFile() *unix.Flock_t {
	return &unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart}
}

// unlockRange releases the lock of lockRange. After an error, the file's last close releases it.
func unlockRange(f *os.File) {
	whole := wholeFile()
	whole.Type = unix.F_UNLCK
	_ = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, whole)
}
