package simseam

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// Dir implements seam.Dir on a simulated disk, which loses what was not synced with its power.
type Dir struct {
	host *Host
	path string
	disk *simdisk.Disk
}

// Dir returns a disk of the host's node as a directory.
func (h *Host) Dir(path string, d *simdisk.Disk) *Dir { return &Dir{h, path, d} }

func (d *Dir) do(start func(done func(error))) error {
	err := d.host.await(start)
	if errors.Is(err, disk.ErrNotExist) {
		return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	}
	return err
}

// with runs an operation on an open file, which it creates if necessary.
func (d *Dir) with(name string, op func(f disk.File, size int64, done func(error))) error {
	return d.do(func(done func(error)) {
		d.disk.Open(name, func(f disk.File, size int64, err error) {
			if err != nil {
				done(err)
				return
			}
			op(f, size, func(err error) {
				f.Close()
				done(err)
			})
		})
	})
}

// Path implements seam.Dir.
func (d *Dir) Path() string { return d.path }

// List implements seam.Dir.
func (d *Dir) List(name string) (names []string, err error) {
	err = d.do(func(done func(error)) {
		d.disk.List(name, func(found []string, err error) {
			for _, name := range found {
				names = append(names, strings.TrimSuffix(name, "/"))
			}
			done(err)
		})
	})
	slices.Sort(names)
	return names, err
}

// Mkdir implements seam.Dir.
func (d *Dir) Mkdir(name string) error {
	return d.do(func(done func(error)) { d.disk.Mkdir(name, done) })
}

// Remove implements seam.Dir.
func (d *Dir) Remove(name string) error {
	return d.do(func(done func(error)) { d.disk.Remove(name, done) })
}

// Rename implements seam.Dir.
func (d *Dir) Rename(from, to string) error {
	return d.do(func(done func(error)) { d.disk.Rename(from, to, done) })
}

// ReadAt implements seam.Dir.
func (d *Dir) ReadAt(name string, p []byte, position int64) (int, error) {
	content := d.disk.Peek(name)
	if content == nil {
		return 0, fmt.Errorf("%s: %w", name, fs.ErrNotExist)
	}
	return copy(p, content[min(position, int64(len(content))):]), nil
}

// Append implements seam.Dir.
func (d *Dir) Append(name string, p []byte) error {
	return d.with(name, func(f disk.File, size int64, done func(error)) {
		f.WriteAt([][]byte{p}, size, done)
	})
}

// Truncate implements seam.Dir.
func (d *Dir) Truncate(name string, size int64) error {
	return d.with(name, func(f disk.File, _ int64, done func(error)) { f.Truncate(size, done) })
}

// Sync implements seam.Dir.
func (d *Dir) Sync(name string) error {
	return d.with(name, func(f disk.File, _ int64, done func(error)) { f.Sync(done) })
}

// SyncDir implements seam.Dir.
func (d *Dir) SyncDir(name string) error {
	return d.do(func(done func(error)) { d.disk.SyncDir(name, done) })
}

// Free implements seam.Dir: simulated backups always fit.
func (*Dir) Free() (int64, error) { return 1 << 40, nil }

// Protect implements seam.Dir: simulated disks have no users.
func (*Dir) Protect() error { return nil }
