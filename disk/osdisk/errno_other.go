//go:build !linux

package osdisk

import (
	"syscall"

	"github.com/lockstep/lockstep/disk"
)

// meanings has the errnos that all systems share. kindOf knows a missing file and a full disk.
var meanings = []meaning{
	{disk.ErrIO, []syscall.Errno{
		syscall.EIO, syscall.EBADMSG, syscall.EILSEQ, syscall.ENXIO, syscall.ETIMEDOUT,
	}},
	{disk.ErrTooManyFiles, []syscall.Errno{syscall.EMFILE, syscall.ENFILE}},
}
