//go:build !linux

package osdisk

import "os"

// readCached does the read at once: most likely it is cached.
func (o *op) readCached() bool {
	return o.workNow()
}

func writeAll(f *os.File, bufs [][]byte, pos int64) error {
	for _, b := range bufs {
		n, err := f.WriteAt(b, pos)
		if err != nil {
			return err
		}
		pos += int64(n)
	}
	return nil
}

// syncData makes the file durable; on macOS also through the device's cache.
func syncData(f *os.File) error { return f.Sync() }

// startWriting leaves the work to syncData.
func startWriting(*os.File) {}

// hasLooseIDs reports whether a file may get another inode number while it is not open. Nothing is known of any.
func (r *directory) hasLooseIDs() bool { return false }
