package storage

import (
	"errors"

	"github.com/lockstep/lockstep/disk"
)

// The page cache can hide the state of the device in both directions. It keeps valid bytes that the
// device has lost or never got. And one bad sector makes it fail for all of a folio around it.

// uncachedFile is a file whose reads bypass the page cache, if its disk can do that.
type uncachedFile struct{ disk.File }

func (f uncachedFile) ReadAt(p []byte, pos int64, done func(n int, err error)) {
	if u, ok := f.File.(disk.UncachedReader); ok {
		u.ReadUncached(p, pos, done)
		return
	}
	f.File.ReadAt(p, pos, done)
}

// reader is the segment's file for reads into memory. It is not for a disk.Region.
func (s *segment) reader() disk.File {
	if s.bypassesCache {
		return uncachedFile{s.file}
	}
	return s.file
}

// probeFile reads the first sector of a file from the device. A missing file is no error.
func probeFile(d disk.Disk, name string, done func(error)) {
	findFile(d, name, func(found bool, err error) {
		if !found {
			done(err)
			return
		}
		d.Open(name, func(f disk.File, _ int64, err error) {
			if err != nil {
				done(err)
				return
			}
			uncachedFile{f}.ReadAt(make([]byte, sectorSize), 0, func(_ int, err error) {
				f.Close()
				done(err)
			})
		})
	})
}

// readAround fills p from a file, and leaves zeros where sectors are unreadable.
func readAround(f disk.File, p []byte, pos int64, done func(error)) {
	f.ReadAt(p, pos, func(_ int, err error) {
		if !errors.Is(err, disk.ErrIO) {
			done(err)
			return
		}
		clear(p)
		first, last := pos/sectorSize, (pos+int64(len(p))-1)/sectorSize
		if first == last {
			done(nil)
			return
		}
		half := (first+last+1)/2*sectorSize - pos
		steps(done,
			func(next func(error)) { readAround(f, p[:half], pos, next) },
			func(next func(error)) { readAround(f, p[half:], pos+half, next) })
	})
}
