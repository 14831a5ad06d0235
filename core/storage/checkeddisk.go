package storage

import (
	"errors"

	"github.com/lockstep/lockstep/disk"
)

// checkedDisk wraps each error of a disk in a DiskError. Logs and log directories reach their disk
// only through it. It also keeps the journal from replaying into a file that has changed.
type checkedDisk struct {
	disk.Disk
	dir   *LogDir     // nil for a log that no Manager has opened
	spare []*fileCall // at most mostSpareCalls

	relinker *relinker // nil: the disk is not a log's
}

// mostSpareCalls covers a write, an fsync and two reads at a time without an allocation.
const mostSpareCalls = 4

func (d *checkedDisk) wrap(op string, err error) error {
	if err == nil {
		return nil
	}
	return &DiskError{Dir: d.dir, Op: op, Err: err}
}

// Open implements disk.Disk.
func (d *checkedDisk) Open(name string, done func(f disk.File, size int64, err error)) {
	d.Disk.Open(name, func(f disk.File, size int64, err error) {
		if err == nil {
			f = &checkedFile{File: f, disk: d}
		}
		done(f, size, d.wrap("open", err))
	})
}

// Find implements disk.Finder.
func (d *checkedDisk) Find(name string, done func(found bool, err error)) {
	findFile(d.Disk, name, func(found bool, err error) { done(found, d.wrap("find", err)) })
}

// List implements disk.Disk.
func (d *checkedDisk) List(dir string, done func(names []string, err error)) {
	d.Disk.List(dir, func(names []string, err error) { done(names, d.wrap("list", err)) })
}

// Mkdir implements disk.Disk.
func (d *checkedDisk) Mkdir(dir string, done func(error)) {
	d.Disk.Mkdir(dir, d.begin("mkdir", done).onDone)
}

// Remove implements disk.Disk.
func (d *checkedDisk) Remove(name string, done func(error)) {
	d.release(name, done, func() { d.Disk.Remove(name, d.begin("remove", done).onDone) })
}

// Rename implements disk.Disk.
func (d *checkedDisk) Rename(from, to string, done func(error)) {
	d.release(from, done, func() {
		d.release(to, done, func() { d.Disk.Rename(from, to, d.begin("rename", done).onDone) })
	})
}

// SyncDir implements disk.Disk.
func (d *checkedDisk) SyncDir(dir string, done func(error)) {
	d.Disk.SyncDir(dir, d.begin("fsync", done).onDone)
}

// checkedFile is a file of a checkedDisk.
type checkedFile struct {
	disk.File
	disk      *checkedDisk
	journaled *journaledFile // nil: the journal has never had bytes of it
}

// ReadAt implements disk.File.
func (f *checkedFile) ReadAt(p []byte, pos int64, done func(n int, err error)) {
	f.File.ReadAt(p, pos, f.disk.beginRead(done).onRead)
}

// ReadUncached implements disk.UncachedReader. It is ReadAt if the disk does not.
func (f *checkedFile) ReadUncached(p []byte, pos int64, done func(n int, err error)) {
	if u, ok := unwrapped(f).(disk.UncachedReader); ok {
		u.ReadUncached(p, pos, f.disk.beginRead(done).onRead)
		return
	}
	f.ReadAt(p, pos, done)
}

// WriteAt implements disk.File.
func (f *checkedFile) WriteAt(bufs [][]byte, pos int64, done func(error)) {
	f.File.WriteAt(bufs, pos, f.begin("write", done).onDone)
}

// WriteAndSync implements disk.SyncWriter.
func (f *checkedFile) WriteAndSync(bufs [][]byte, pos int64, done func(error)) {
	disk.WriteAndSync(f.File, bufs, pos, f.disk.begin("write", done).onDone)
}

// Sync implements disk.File.
func (f *checkedFile) Sync(done func(error)) { f.File.Sync(f.begin("fsync", done).onDone) }

// Truncate implements disk.File.
func (f *checkedFile) Truncate(size int64, done func(error)) {
	name := f.Name()
	if f.journaled != nil {
		name = f.journaled.name
	}
	f.disk.release(name, done, func() {
		f.File.Truncate(size, f.begin("truncate", done).onDone)
	})
}

// begin begins a call that changes the file.
func (f *checkedFile) begin(op string, done func(error)) *fileCall {
	c := f.disk.begin(op, done)
	c.file = f
	return c
}

// fileCall is a call under way. It is used again, so that produce and fetch allocate no closure.
type fileCall struct {
	disk     *checkedDisk
	file     *checkedFile // that the call changes, or nil
	op       string
	done     func(error)
	readDone func(int, error)

	onDone func(error)      // end, bound once
	onRead func(int, error) // endRead, bound once
}

func (d *checkedDisk) begin(op string, done func(error)) (c *fileCall) {
	if n := len(d.spare); n > 0 {
		c, d.spare = d.spare[n-1], d.spare[:n-1]
	} else {
		c = &fileCall{disk: d}
		c.onDone, c.onRead = c.end, c.endRead
	}
	c.op, c.done = op, done
	return c
}

func (d *checkedDisk) beginRead(done func(int, error)) *fileCall {
	c := d.begin(opRead, nil)
	c.readDone = done
	return c
}

func (c *fileCall) end(err error) {
	done, f, r := c.done, c.file, c.disk.relinker
	if err != nil && r != nil && f != nil && errors.Is(err, disk.ErrUnlinked) && r.onUnlinked(f) {
		err = nil
	}
	done(c.release(err))
}

func (c *fileCall) endRead(n int, err error) {
	done := c.readDone
	done(n, c.release(err))
}

// release frees the call for the next one, and returns its error.
func (c *fileCall) release(err error) error {
	d := c.disk
	if c.done, c.readDone, c.file = nil, nil, nil; len(d.spare) < mostSpareCalls {
		d.spare = append(d.spare, c)
	}
	return d.wrap(c.op, err)
}
