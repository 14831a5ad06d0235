package storage

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/disk"
)

// maxSmallFile bounds what ReadFile takes into memory: an index of Kafka's default size fits well.
const maxSmallFile = 256 << 20

// fileWriter is WriteFileAtomic or rewriteFile.
type fileWriter func(d disk.Disk, name string, data []byte, done func(error))

// WriteFileAtomic replaces a file's content such that after any crash it is the old or the new:
// a temporary file is written and synced, renamed, and the directory synced. One at a time per name.
func WriteFileAtomic(d disk.Disk, name string, data []byte, done func(error)) {
	steps(done,
		func(next func(error)) { replaceFile(d, name, data, next) },
		func(next func(error)) { d.SyncDir(path.Dir(name), next) })
}

// replaceFile is WriteFileAtomic for a caller that syncs the directory itself.
func replaceFile(d disk.Disk, name string, data []byte, done func(error)) {
	tmp := name + ".tmp"
	rewriteFile(d, tmp, data, func(err error) {
		if err != nil {
			done(err)
			return
		}
		d.Rename(tmp, name, done)
	})
}

// rewriteFile gives a file the content data, synced. After a crash in its midst the content is anything.
func rewriteFile(d disk.Disk, name string, data []byte, done func(error)) {
	d.Open(name, func(f disk.File, size int64, err error) {
		if err != nil {
			done(err)
			return
		}
		end := func(err error) { f.Close(); done(err) }
		write := func(err error) {
			if err != nil {
				end(err)
				return
			}
			f.WriteAt([][]byte{data}, 0, func(err error) {
				if err != nil {
					end(err)
					return
				}
				f.Sync(end)
			})
		}
		if size <= int64(len(data)) {
			write(nil)
			return
		}
		f.Truncate(0, write)
	})
}

// ReadFile reads a small file whole; disk.ErrNotExist if there is none.
func ReadFile(d disk.Disk, name string, done func([]byte, error)) {
	findFile(d, name, func(found bool, err error) {
		if err == nil && !found {
			err = fmt.Errorf("%w: %s", disk.ErrNotExist, name)
		}
		if err != nil {
			done(nil, err)
			return
		}
		readExisting(d, name, done)
	})
}

// findFile reports whether there is a file of that name: by the list of its directory, if the disk knows no better.
func findFile(d disk.Disk, name string, done func(found bool, err error)) {
	if f, ok := d.(disk.Finder); ok {
		f.Find(name, done)
		return
	}
	d.List(path.Dir(name), func(names []string, err error) {
		_, found := slices.BinarySearch(names, path.Base(name))
		if errors.Is(err, disk.ErrNotExist) {
			err = nil
		}
		done(found, err)
	})
}

// readExisting is ReadFile for a file that is there; a missing one is created, empty.
func readExisting(d disk.Disk, name string, done func([]byte, error)) {
	d.Open(name, func(f disk.File, size int64, err error) {
		if err == nil && size > maxSmallFile {
			f.Close()
			err = fmt.Errorf("%w: %s has %d bytes", ErrCorrupt, name, size)
		}
		if err != nil {
			done(nil, err)
			return
		}
		b := make([]byte, size)
		f.ReadAt(b, 0, func(n int, err error) {
			f.Close()
			done(b[:n], err)
		})
	})
}

// removeFile removes a file if it is there.
func removeFile(d disk.Disk, name string, done func(error)) {
	d.Remove(name, func(err error) {
		if errors.Is(err, disk.ErrNotExist) {
			err = nil
		}
		done(err)
	})
}

// renameFile renames a file if it is there.
func renameFile(d disk.Disk, from, to string, done func(error)) {
	d.Rename(from, to, func(err error) {
		if errors.Is(err, disk.ErrNotExist) {
			err = nil
		}
		done(err)
	})
}

func sequence(n int, step func(i int, next func(error)), done func(error)) {
	async.Sequence(n, step, done)
}

func steps(done func(error), all ...func(next func(error))) { async.Steps(done, all...) }
