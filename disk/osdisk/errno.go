package osdisk

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// meaning is a row of the table of errnos.
type meaning struct {
	// kind is the seam's error. If it is nil, the caller gets an error that it cannot handle, and
	// the log directory goes offline. So it does for an errno that the table lacks.
	kind   error
	errnos []syscall.Errno
}

// mapError adds to an error of the operating system the seam's error that it means, if any.
func mapError(err error) error {
	if err == nil {
		return nil
	}
	if kind := kindOf(err); kind != nil {
		return fmt.Errorf("%w: %w", kind, err)
	}
	return err
}

func kindOf(err error) error {
	errno, _ := errors.AsType[syscall.Errno](err)
	for _, m := range meanings {
		if slices.Contains(m.errnos, errno) {
			return m.kind
		}
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return disk.ErrNotExist
	case platform.IsDiskFull(err):
		return disk.ErrNoSpace
	}
	return nil
}

// isShortage reports whether the process, or the whole system, has too many files open.
func isShortage(err error) bool { return err != nil && kindOf(err) == disk.ErrTooManyFiles }
