package dirstore

import (
	"context"
	"io"
	"os"
	"sync"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/internal/blocking"
	"github.com/lockstep/lockstep/internal/base/directio"
)

const bufferSize = 256 << 10

// probeSize is the size up to which an object is read from the device. Brokers and `lockstepd
// check` read such an object to learn whether the store works.
const probeSize = 512

// buffers are for system calls that may hang. Such a call cannot be interrupted, so it must not
// use the memory of a caller that may cancel.
var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// Get implements blocking.Backend.
func (d *directory) Get(_ context.Context, key string, pos int64, p *blocking.Sink) (int64, error) {
	if err := checkKey(key); err != nil {
		return 0, err
	}
	var size int64
	err := d.within(func(root *os.Root) error {
		f, err := root.Open(key)
		if isMissing(err) {
			return disk.ErrNotExist
		}
		if err != nil {
			return err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return err
		}
		if !info.Mode().IsRegular() {
			return disk.ErrNotExist
		}
		if size = info.Size(); size <= probeSize {
			directio.Evict(f, 0, size)
		}
		return read(f, pos, int(min(int64(p.Room()), max(size-pos, 0))), p)
	})
	return size, err
}

// read copies size bytes at pos: straight into p as far as the page cache has them, and the rest
// through a buffer.
func read(f *os.File, pos int64, size int, p *blocking.Sink) error {
	if size == 0 {
		return nil
	}
	err := p.Fill(func(rest []byte) (int, error) { return readCached(f, rest[:size], pos), nil })
	if err != nil || p.Filled() == size {
		return err
	}
	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)
	for p.Filled() < size {
		part := buffer[:min(bufferSize, size-p.Filled())]
		if _, err := f.ReadAt(part, pos+int64(p.Filled())); err == io.EOF {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
		err := p.Fill(func(rest []byte) (int, error) { return copy(rest, part), nil })
		if err != nil {
			return err
		}
	}
	return nil
}
