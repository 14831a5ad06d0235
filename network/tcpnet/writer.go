package tcpnet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
)

const (
	// scratchSize is the buffer in which small chunks and small regions are gathered.
	scratchSize = 64 << 10
	// smallScratch replaces it while the memory budget has no room for large buffers.
	smallScratch = 8 << 10
	// maxCopied is up to which size a chunk is copied into it: an iovec costs as much.
	maxCopied = 2 << 10
	// maxWrite bounds one write, and so what WriteTimeout means.
	maxWrite = 1 << 20
	// minSendfile is the smallest region that is sent by sendfile. A smaller one is read into
	// scratch, and shares one write with its neighbours.
	minSendfile = 32 << 10
)

// handle is what a file must offer for its regions to be sent: a descriptor of its own,
type handle interface{ Handle() *os.File }

// lent or one that it shares with others, who get it back after each system call.
type lent interface {
	Borrow() (*os.File, error)
	Return()
}

// withHandle calls use with the region's file of the operating system.
func withHandle(r disk.Region, use func(f *os.File) error) error {
	switch file := r.File.(type) {
	case lent:
		f, err := file.Borrow()
		if err != nil {
			return err
		}
		defer file.Return()
		return use(f)
	case handle:
		return use(file.Handle())
	}
	return fmt.Errorf("%w: %s", errNoHandle, r.File.Name())
}

var errNoHandle = errors.New("network: region of a file without a handle")

// write is the writer's goroutine.
func (c *conn) write() {
	defer c.leave()
	w := frameWriter{sock: c.sock, sealed: c.sealed, pool: c.net.pool, patience: patience{conn: c}}
	w.forBatch.conn, w.forRegion.conn = c, c
	defer w.patience.end()
	for wrote := false; ; {
		b := c.waitForWork(wrote)
		if b == nil {
			return
		}
		c.socket.isWriting.Store(true)
		err := w.writeBatch(b)
		c.socket.isWriting.Store(false)
		if err != nil {
			c.end(connError(err))
			err = c.whyEnded()
		}
		c.complete(b, err)
		if err != nil {
			return
		}
		wrote = true
	}
}

// waitForWork returns what the loop has queued, all of it; nil if the connection ended.
// wrote says that the writer has just finished a batch.
func (c *conn) waitForWork(wrote bool) *batch {
	c.mu.Lock()
	defer c.mu.Unlock()
	if wrote {
		c.writing = false
	}
	for (c.out == nil && c.unfinished == nil || c.writing) && !c.ended {
		c.work.Wait()
	}
	if c.ended {
		return nil
	}
	if b := c.unfinished; b != nil {
		c.unfinished, c.writing = nil, true
		return b
	}
	return c.takeOut()
}

// takeOut takes what is queued, to write it; the reader may have waited for that. Holds mu.
func (c *conn) takeOut() *batch {
	b := c.out
	if c.isUnread() {
		c.room.Signal()
	}
	c.out, c.writing = nil, true
	return b
}

func (c *conn) whyEnded() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.endErr
}

// frameWriter turns a batch into as few system calls as it can: small chunks gather in scratch,
// large ones are referred to, and all go out in one vectored write.
type frameWriter struct {
	sock   *net.TCPConn
	sealed *sealed // nil: the connection is not encrypted
	raw    syscall.RawConn
	pool   *framePool
	patience

	needsCork, isCorked bool // from a batch's first sendfile to its end

	forBatch, forRegion buffers

	lent    *network.Frame // the memory of scratch, while a batch is written
	scratch []byte
	cut     int // scratch before it is in iov
	iov     [][]byte
	pending int // bytes in iov and scratch
	left    net.Buffers
}

func (w *frameWriter) writeBatch(b *batch) error {
	w.batch = b
	size, count := scratchSize, 1
	if w.sealed != nil {
		count = 2
	}
	if !w.forBatch.take(count * size) {
		size = smallScratch
	}
	defer w.forBatch.release()
	w.lent = w.pool.get(size)
	w.scratch = w.lent.Bytes[:0]
	if w.sealed != nil {
		memory := w.pool.get(size)
		w.sealed.lend(memory.Bytes)
		defer w.pool.put(memory)
		defer w.sealed.takeBack()
	}
	err := w.contents(b)
	if err == nil {
		err = w.flush()
	}
	w.setCork(false)
	w.pool.put(w.lent)
	w.lent, w.scratch, w.batch = nil, nil, nil
	return err
}

func (w *frameWriter) contents(b *batch) error {
	if err := w.copy(b.rest); err != nil {
		return err
	}
	chunks := b.chunks
	for i := range b.frames {
		f := &b.frames[i]
		if i >= b.begun {
			if err := w.frame(f.size, chunks[:f.chunks]); err != nil {
				return err
			}
		}
		chunks = chunks[f.chunks:]
	}
	return nil
}

func (w *frameWriter) frame(size int, chunks []network.Chunk) error {
	if err := w.reserve(4); err != nil {
		return err
	}
	w.scratch = binary.BigEndian.AppendUint32(w.scratch, uint32(size))
	w.pending += 4
	for i := range chunks {
		if err := w.chunk(&chunks[i]); err != nil {
			return err
		}
	}
	return nil
}

func (w *frameWriter) chunk(c *network.Chunk) error {
	switch {
	case c.Region.File != nil:
		return w.region(c.Region)
	case len(c.Bytes) <= maxCopied:
		return w.copy(c.Bytes)
	default:
		return w.refer(c.Bytes)
	}
}

// reserve makes room for n bytes in scratch.
func (w *frameWriter) reserve(n int) error {
	if cap(w.scratch)-len(w.scratch) < n {
		return w.flush()
	}
	return nil
}

func (w *frameWriter) copy(p []byte) error {
	if err := w.reserve(len(p)); err != nil {
		return err
	}
	w.scratch = append(w.scratch, p...)
	w.pending += len(p)
	return nil
}

// refer queues p itself, in pieces of maxWrite.
func (w *frameWriter) refer(p []byte) error {
	w.cutOff()
	for len(p) > 0 {
		n := min(len(p), max(maxWrite-w.pending, 0))
		if n > 0 {
			w.iov = append(w.iov, p[:n])
			w.pending += n
			p = p[n:]
		}
		if w.pending >= maxWrite {
			if err := w.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// cutOff moves what scratch has gathered to iov, so that something else may follow it.
func (w *frameWriter) cutOff() {
	if w.cut < len(w.scratch) {
		w.iov = append(w.iov, w.scratch[w.cut:])
		w.cut = len(w.scratch)
	}
}

// flush writes all that is pending.
func (w *frameWriter) flush() error {
	w.cutOff()
	if w.sealed != nil {
		return w.reset(w.writeSealed())
	}
	if len(w.iov) == 0 {
		return nil
	}
	return w.reset(w.writeOut())
}

// reset makes room for more after a flush, whose error it passes on.
func (w *frameWriter) reset(err error) error {
	clear(w.iov)
	w.iov, w.scratch, w.cut, w.pending = w.iov[:0], w.scratch[:0], 0, 0
	return err
}

// writeOut writes iov.
func (w *frameWriter) writeOut() error {
	w.begin()
	if len(w.iov) == 1 {
		_, err := w.writeAll(w.iov[0])
		return err
	}
	w.left = w.iov
	for {
		n, err := w.left.WriteTo(w.sock) // takes from left what it has written
		if err == nil || !w.goesOn(n > 0, err) {
			return err
		}
	}
}

// writeAll writes p, and answers how much of it was written.
func (w *frameWriter) writeAll(p []byte) (written int, err error) {
	for {
		n, err := w.sock.Write(p[written:])
		if written += n; err == nil || !w.goesOn(n > 0, err) {
			return written, err
		}
	}
}

// writeSealed encrypts iov and writes it, and first what an earlier write has left.
func (w *frameWriter) writeSealed() error {
	maxSeal := len(w.lent.Bytes) / 4 * 3 // with what TLS adds, they fit into as much as scratch has
	room := maxSeal
	for _, p := range w.iov {
		for len(p) > 0 {
			n := min(len(p), room)
			if err := w.sealed.seal(p[:n]); err != nil {
				return err
			}
			p = p[n:]
			if room -= n; room == 0 {
				if err := w.writeTaken(); err != nil {
					return err
				}
				room = maxSeal
			}
		}
	}
	return w.writeTaken()
}

func (w *frameWriter) writeTaken() error {
	out := w.sealed.take()
	if len(out) == 0 {
		w.sealed.putBack(out, 0)
		return nil
	}
	w.begin()
	n, err := w.writeAll(out)
	w.sealed.putBack(out, n)
	return err
}

func (w *frameWriter) region(r disk.Region) error {
	err := w.regionOf(r)
	if errors.Is(err, io.EOF) {
		// Not connError's business: our file is short, not the peer's stream.
		return fmt.Errorf("network: %s ends within the region of %d bytes at %d", r.File.Name(), r.Len, r.Pos)
	}
	return err
}

func (w *frameWriter) regionOf(r disk.Region) error {
	switch {
	case r.Len < minSendfile:
		return w.gather(r, 0)
	case w.sealed != nil:
		return w.copyRegion(r, 0)
	}
	return w.sendfile(r)
}

// copyRegion sends a large region without its first done bytes, through memory.
func (w *frameWriter) copyRegion(r disk.Region, done int) error {
	defer w.forRegion.release()
	if w.forRegion.take(capacityFor(min(r.Len, maxWrite))) {
		return w.readAndWrite(r, done)
	}
	return w.gather(r, done)
}

// gather reads a region without its first done bytes into scratch, in pieces if it is larger.
func (w *frameWriter) gather(r disk.Region, done int) error {
	for done < r.Len {
		n := min(r.Len-done, cap(w.scratch))
		if err := w.reserve(n); err != nil {
			return err
		}
		at := len(w.scratch)
		w.scratch = w.scratch[:at+n]
		w.pending += n
		if err := readFull(r, w.scratch[at:], done); err != nil {
			return err
		}
		done += n
	}
	return nil
}

// readAndWrite sends a large region through a pooled buffer, without its first done bytes.
func (w *frameWriter) readAndWrite(r disk.Region, done int) error {
	buf := w.pool.get(min(r.Len, maxWrite))
	defer w.pool.put(buf)
	for done < r.Len {
		p := buf.Bytes[:min(r.Len-done, len(buf.Bytes))]
		if err := readFull(r, p, done); err != nil {
			return err
		}
		done += len(p)
		if err := w.refer(p); err != nil {
			return err
		}
		if err := w.flush(); err != nil { // before p is overwritten
			return err
		}
	}
	return nil
}

// readFull fills p with the region's bytes from at on; io.EOF if the file ends before.
func readFull(r disk.Region, p []byte, at int) error {
	return withHandle(r, func(f *os.File) error {
		n, err := f.ReadAt(p, r.Pos+int64(at))
		switch {
		case n == len(p):
			return nil
		case errors.Is(err, io.EOF):
			return err
		}
		return &network.RegionError{Region: r, Err: err}
	})
}
