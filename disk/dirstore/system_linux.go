package dirstore

import (
	"io"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/disk/internal/blocking"
)

// isSameDirectory ignores the device number, which changes when NFS is mounted again.
func isSameDirectory(a, b fs.FileInfo) bool {
	return a.Sys().(*syscall.Stat_t).Ino == b.Sys().(*syscall.Stat_t).Ino
}

// readCached reads the bytes at pos as far as the page cache has them. It never waits for I/O.
func readCached(f *os.File, p []byte, pos int64) int {
	n, err := unix.Preadv2(int(f.Fd()), [][]byte{p}, pos, unix.RWF_NOWAIT)
	if err != nil {
		return 0
	}
	return n
}

// writeBack starts to write a step to the device. It then waits for the step before, and drops
// that from the page cache, which the logs' tails need more.
func writeBack(f *os.File, pos, size int64) error {
	const wait = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE |
		unix.SYNC_FILE_RANGE_WAIT_AFTER
	err := unix.SyncFileRange(int(f.Fd()), pos, size, unix.SYNC_FILE_RANGE_WRITE)
	if err == nil && pos >= writeStep {
		err = unix.SyncFileRange(int(f.Fd()), pos-writeStep, writeStep, wait)
		dropFromCache(f, pos-writeStep, writeStep)
	}
	switch err {
	case unix.ENOSYS, unix.EINVAL, unix.EOPNOTSUPP, unix.EPERM, unix.EINTR:
		return nil // the final fsync does the work
	}
	// The kernel reports a lost page only once, so the final fsync would succeed.
	return os.NewSyscallError("sync_file_range", err)
}

func dropFromCache(f *os.File, pos, size int64) {
	_ = unix.Fadvise(int(f.Fd()), pos, size, unix.FADV_DONTNEED) // only advice
}

// kernelCopy copies a region without passing it through user memory. It has its own descriptor of
// the segment, so a copy that hangs holds neither the caller nor a descriptor of the logs.
type kernelCopy struct {
	fd      int   // -1 if the body has no file, or after a failure
	start   int64 // of the region
	splices bool  // copy_file_range has failed, as it does between file systems
}

func newKernelCopy(body *blocking.Source) *kernelCopy {
	k := &kernelCopy{fd: -1}
	if body.IsFile() {
		_ = body.WithFile(func(f *os.File, pos int64) error { // the buffered copy reports errors
			if fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0); err == nil {
				k.fd, k.start = fd, pos
			}
			return nil
		})
	}
	return k
}

// copy copies size bytes at pos of the body to the same position of f. It returns how many it has
// copied; after a failure it copies no more.
func (k *kernelCopy) copy(f *os.File, pos, size int64) (copied int64) {
	for k.fd >= 0 && copied < size {
		n, err := k.copySome(f, pos+copied, int(size-copied))
		switch {
		case err == nil && n > 0:
			copied += int64(n)
		case err == unix.EINTR:
		case !k.splices:
			k.splices = true
		default:
			k.close()
		}
	}
	return copied
}

func (k *kernelCopy) copySome(f *os.File, pos int64, size int) (int, error) {
	from := k.start + pos
	if !k.splices {
		return unix.CopyFileRange(k.fd, &from, int(f.Fd()), &pos, size, 0)
	}
	if _, err := f.Seek(pos, io.SeekStart); err != nil {
		return 0, err
	}
	return unix.Sendfile(int(f.Fd()), k.fd, &from, size)
}

func (k *kernelCopy) close() {
	if k.fd >= 0 {
		_ = unix.Close(k.fd) // it was only read
		k.fd = -1
	}
}
