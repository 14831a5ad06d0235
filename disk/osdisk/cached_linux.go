package osdisk

import "golang.org/x/sys/unix"

// ReadCached fills p from the page cache. It returns false instead of waiting for the device or for
// a descriptor, and after any error. Any goroutine that holds a reference may call it.
func (f *File) ReadCached(p []byte, pos int64) bool {
	h := f.tryTake()
	if h == nil {
		return false
	}
	defer f.drop(false)
	n, err := unix.Preadv2(int(h.Fd()), [][]byte{p}, pos, unix.RWF_NOWAIT)
	return err == nil && n == len(p)
}
