package tcpnet

import (
	"encoding/binary"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/lockstep/lockstep/network"
)

// An idle connection holds smallBuffer. One that fills it with a single read gets bigBuffer until a
// read leaves it half empty. A frame's own memory starts with firstAlloc, once smallBuffer of it
// has arrived, and grows fourfold whenever it is full: it follows the bytes that came, never the
// size announced. See also firstSize.
const (
	smallBuffer = 4 << 10
	bigBuffer   = 64 << 10
	firstAlloc  = 64 << 10
	growth      = 4
	lastStep    = 4 << 20
)

// maxLone is the largest request for which a switch of goroutines is worth saving.
const maxLone = 16 << 10

// read is the reader's goroutine.
func (c *conn) read() {
	defer c.leave()
	if c.sealed != nil && !c.dialed {
		c.sealed.input.memory.conn = c
		defer c.sealed.input.memory.release()
		if err := c.shakeHands(); err != nil {
			c.put(nil, false, err)
			return
		}
	}
	r := newFrameReader(c.input(), c.net.pool, &c.proto)
	defer r.shrink()
	var batch []received
	r.buffers.conn = c
	r.memory = &reservation{conn: c, deliver: func() {
		if len(batch) > 0 && c.queue(batch, nil) {
			c.net.loop.Post(c.deliverFn)
		}
		clear(batch)
		batch = batch[:0]
	}}
	for {
		f, err := r.next()
		if err == nil {
			var msg any
			if msg, err = decode(c.proto.Load(), r.memory, f.Bytes); err == nil {
				r.memory.handOver(f)
				batch = append(batch, received{msg, f})
			} else {
				c.net.pool.put(f)
			}
		}
		if err != nil {
			r.memory.cancel()
		}
		if err == nil && len(batch) < maxFramesAhead && r.ready() {
			continue
		}
		lone := err == nil && len(batch) == 1 && len(f.Bytes) <= maxLone && r.isEmpty()
		if !c.put(batch, lone, err) {
			return
		}
		clear(batch)
		batch = batch[:0]
	}
}

// decode runs the decoder; a panic of it on hostile bytes costs the connection, not the broker.
func decode(proto *network.Protocol, memory *reservation, b []byte) (msg any, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("network: decoder panicked: %v", p)
		}
	}()
	if err := memory.reserveDecoded(proto, b); err != nil {
		return nil, err
	}
	return proto.Decode(b)
}

// frameReader cuts a byte stream into frames.
type frameReader struct {
	sock  io.Reader
	pool  *framePool
	proto *atomic.Pointer[network.Protocol]
	small []byte
	big   *network.Frame // nil unless buf is its
	buf   []byte         // buf[from:to] is read and not consumed
	from  int
	to    int
	full  bool // the last read left no room: there is more

	largest int // size of the largest frame that has arrived whole

	memory  *reservation // nil: frames are not counted
	buffers buffers      // counts big
}

func newFrameReader(sock io.Reader, pool *framePool, proto *atomic.Pointer[network.Protocol]) *frameReader {
	r := &frameReader{sock: sock, pool: pool, proto: proto, small: make([]byte, smallBuffer)}
	r.buf = r.small
	return r
}

// next returns the next whole frame.
func (r *frameReader) next() (*network.Frame, error) {
	if err := r.want(4); err != nil {
		return nil, err
	}
	prefix := [4]byte(r.buf[r.from:])
	size := int64(int32(binary.BigEndian.Uint32(prefix[:])))
	if most := r.proto.Load().MaxFrame; size < 0 || size > int64(most) {
		return nil, &network.FrameSizeError{Size: size, Max: most, Prefix: prefix}
	}
	r.from += 4
	return r.body(int(size))
}

// ready reports whether a whole frame, or a bad size, is already in the buffer.
func (r *frameReader) ready() bool {
	n := r.to - r.from
	return n >= 4 && int64(n-4) >= int64(int32(binary.BigEndian.Uint32(r.buf[r.from:])))
}

// isEmpty reports whether all that was read is consumed.
func (r *frameReader) isEmpty() bool { return r.from == r.to }

// want reads until n bytes, at most smallBuffer, are in the buffer.
func (r *frameReader) want(n int) error {
	for r.to-r.from < n {
		r.makeRoom()
		m, err := r.sock.Read(r.buf[r.to:])
		if err != nil {
			return connError(err)
		}
		r.full = m == len(r.buf)-r.to
		r.to += m
	}
	return nil
}

// makeRoom chooses the buffer and moves what is unread to its start.
func (r *frameReader) makeRoom() {
	old := r.buf[r.from:r.to]
	switch {
	case r.full && r.big == nil && r.buffers.take(bigBuffer):
		r.big = r.pool.get(bigBuffer)
		r.buf = r.big.Bytes
	case !r.full && len(old) == 0:
		r.shrink()
	}
	r.from, r.to = 0, copy(r.buf, old)
}

// shrink gives the big buffer back.
func (r *frameReader) shrink() {
	if r.big != nil {
		r.pool.put(r.big)
		r.big, r.buf = nil, r.small
		r.buffers.release()
	}
}

func (r *frameReader) body(size int) (*network.Frame, error) {
	if err := r.want(min(size, smallBuffer)); err != nil {
		return nil, err
	}
	if err := r.memory.reserveFrame(size, r.buf[r.from:min(r.to, r.from+size)]); err != nil {
		return nil, err
	}
	f := r.pool.get(r.firstSize(size))
	n := copy(f.Bytes, r.buf[r.from:r.to])
	r.from += n
	if n < size {
		r.memory.awaitRest(size)
	}
	for n < size {
		if n == len(f.Bytes) {
			f = r.pool.grow(f, nextSize(n, size))
		}
		m, err := r.sock.Read(f.Bytes[n:])
		if err != nil {
			r.pool.put(f)
			return nil, connError(err)
		}
		n += m
		r.memory.arrived(m, n == size)
	}
	r.largest = max(r.largest, size)
	return f, nil
}

// firstSize is the memory that a frame of size bytes starts with. The largest earlier frame counts
// as bytes that have arrived, so a stream of large frames is read in place, without copies.
func (r *frameReader) firstSize(size int) int {
	earned := max(firstAlloc, growth*min(r.largest, lastStep))
	if size <= earned {
		return size
	}
	return min(earned, lastStep) // the budget does not count this first copy
}

// nextSize is the memory for a frame of size bytes, of which n have arrived and fill what it has.
// From lastStep on it is the whole: the copies would take more memory than the budget counts.
func nextSize(n, size int) int {
	if n >= lastStep {
		return size
	}
	return min(size, growth*n)
}
