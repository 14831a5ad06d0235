package osdisk

import (
	"os"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/directio"
)

var _ disk.UncachedReader = (*File)(nil)

// ReadUncached implements disk.UncachedReader.
func (f *File) ReadUncached(p []byte, pos int64, done func(n int, err error)) {
	o := f.begin(opRead)
	o.p, o.pos, o.readDone, o.uncached = p, pos, done, directio.Flag != 0
	o.submit()
}

// readDirect does a read through a descriptor of its own, which counts against Descriptors while
// it is open. The file's usual descriptor keeps its place in the order of use. readDirect reports
// false if the file has no name any more, or cannot be read in this way. It runs on a worker.
func (o *op) readDirect() bool {
	c := o.file.disk.descriptors
	c.reserve()
	defer c.unreserve()
	h := o.file.openDirect()
	if h == nil {
		return false
	}
	defer h.Close()
	n, err := directio.ReadAt(h, o.p, o.pos)
	if directio.IsUnsupported(err) {
		return false
	}
	o.n, o.err = n, err
	return true
}

// openDirect opens the file by its present name; nil if that fails.
func (f *File) openDirect() *os.File {
	d := f.disk
	d.names.mu.RLock()
	defer d.names.mu.RUnlock()
	name := f.path()
	if name == "" {
		return nil
	}
	h, err := d.root.open(name, os.O_RDONLY|directio.Flag)
	if err != nil {
		return nil
	}
	if !f.isSame(h) {
		h.Close()
		return nil
	}
	return h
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
