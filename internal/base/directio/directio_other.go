//go:build !linux

package directio

import (
	"errors"
	"os"
)

// Flag is the flag of open that bypasses the page cache; 0 on systems that have none.
const Flag = 0

// Reopen is unsupported.
func Reopen(*os.File) (*os.File, error) { return nil, errors.ErrUnsupported }

// Evict does nothing.
func Evict(*os.File, int64, int64) {}

func readOnce(f *os.File, p []byte, pos int64) (int, error) { return f.ReadAt(p, pos) }
