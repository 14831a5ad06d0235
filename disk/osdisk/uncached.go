package osdisk

import (
	"errors"
	"io/fs"
	"os"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/directio"
)

var _ disk.UncachedReader = (*File)(nil)

// ReadUncached implements disk.UncachedReader. It copies nothing if p and pos are multiples of
// 4 KiB, as the start of a large allocation is.
func (f *File) ReadUncached(p []byte, pos int64, done func(n int, err error)) {
	o := f.begin(opRead)
	o.p, o.pos, o.readDone, o.uncached = p, pos, done, directio.Flag != 0
	o.submit()
}

// readDirect does a read through a descriptor of its own, which counts against Descriptors while
// it is open. The file's usual descriptor keeps its place in the order of use. readDirect reports
// false if the system cannot read the file in this way. It runs on a worker.
func (o *op) readDirect() bool {
	c := o.file.disk.descriptors
	c.reserve()
	defer c.unreserve()
	var h *os.File
	err := c.waitOut(func() (err error) {
		h, err = o.file.openDirect()
		return err
	})
	if err == nil {
		o.n, err = directio.ReadAt(h, o.p, o.pos)
		_ = h.Close() // it was only read
	}
	o.err = err
	return !directio.IsUnsupported(err)
}

// openDirect opens the file by its present name, or else through its descriptor.
func (f *File) openDirect() (*os.File, error) {
	if h, err := f.openDirectByName(); !errors.Is(err, fs.ErrNotExist) {
		return h, err
	}
	usual := f.tryTake()
	if usual == nil {
		return nil, errors.ErrUnsupported // the usual read finds out why
	}
	defer f.drop(false)
	return directio.Reopen(usual)
}

// openDirectByName returns fs.ErrNotExist if no name leads to the file.
func (f *File) openDirectByName() (*os.File, error) {
	d := f.disk
	d.names.mu.RLock()
	defer d.names.mu.RUnlock()
	name := f.path()
	if name == "" {
		return nil, fs.ErrNotExist
	}
	h, err := d.root.open(name, os.O_RDONLY|directio.Flag)
	if err == nil && !f.isSame(h) {
		h.Close()
		return nil, fs.ErrNotExist
	}
	return h, err
}

// reserve waits for room for one descriptor that belongs to no File, until unreserve.
func (c *Descriptors) reserve() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.makeRoom()
	c.open++
}

func (c *Descriptors) unreserve() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open--
	c.change.Broadcast()
}
