package osdisk

import (
	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/disk"
)

// meanings decides each errno that the man pages list for the calls of this package, and each that
// the block layer or a file system passes on. Only a read through the page cache turns the latter
// into EIO: a direct read and an fsync return them as they are.
var meanings = []meaning{
	{disk.ErrNotExist, []unix.Errno{unix.ENOENT}},
	{disk.ErrNoSpace, []unix.Errno{unix.ENOSPC, unix.EDQUOT}},
	{disk.ErrTooManyFiles, []unix.Errno{unix.EMFILE, unix.ENFILE}},

	// Some bytes are lost: a medium error, a failed integrity check of the device, a wrong checksum
	// or structure in the file system, or a page in faulty memory.
	{disk.ErrIO, []unix.Errno{
		unix.EIO, unix.ENODATA, unix.EILSEQ, unix.EBADMSG, unix.EUCLEAN, unix.EHWPOISON,
	}},
	// The device did not carry out a request. A disk may time out on one bad sector, so only a read
	// of other bytes shows whether it has failed as a whole.
	{disk.ErrIO, []unix.Errno{
		unix.ETIMEDOUT, unix.ETIME, unix.ENOLINK, unix.EREMOTEIO, unix.EBADE, unix.EREMCHG,
		unix.ENODEV, unix.ENXIO, unix.ENOMEDIUM,
	}},

	// The file system was remounted after an error, or its server is lost.
	{nil, []unix.Errno{
		unix.EROFS, unix.ESTALE, unix.ESHUTDOWN, unix.ENOTCONN, unix.ECONNABORTED,
	}},
	// A permission, a limit or another program is in the way. ENOMEM is not retried: a write or an
	// fsync may have had a part of its effect.
	{nil, []unix.Errno{
		unix.EACCES, unix.EPERM, unix.ENOKEY, unix.EBUSY, unix.ETXTBSY, unix.ENOLCK, unix.EFBIG,
		unix.EMLINK, unix.EOVERFLOW, unix.ENAMETOOLONG, unix.ENOMEM,
	}},
	// The directory has other contents than the broker put there. mkdir expects EEXIST, and remove
	// expects EISDIR.
	{nil, []unix.Errno{
		unix.EEXIST, unix.EISDIR, unix.ENOTDIR, unix.ENOTEMPTY, unix.ELOOP, unix.EXDEV,
		unix.ESPIPE, unix.EPIPE, unix.EDESTADDRREQ,
	}},
	// The call is wrong or unsupported. Only O_DIRECT, RWF_NOWAIT and the range lock have a
	// substitute; an fsync has none.
	{nil, []unix.Errno{unix.EINVAL, unix.EOPNOTSUPP, unix.ENOSYS, unix.EBADF, unix.EFAULT}},
	// Each call but close is repeated after EINTR, and a worker repeats a read with RWF_NOWAIT.
	{nil, []unix.Errno{unix.EINTR, unix.EAGAIN}},
}
