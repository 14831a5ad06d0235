//go:build !linux

package directio

import "os"

// Flag is the flag of open that bypasses the page cache; 0 on systems that have none.
const Flag = 0

func readOnce(f *os.File, p []byte, pos int64) (int, error) { return f.ReadAt(p, pos) }
