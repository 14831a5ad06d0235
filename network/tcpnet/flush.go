package tcpnet

import "sync"

// shortBuffers hold the bytes of a short batch while flush writes them.
var shortBuffers = sync.Pool{New: func() any { return new([maxDirect]byte) }}

// flush writes a short batch without a switch to the writer's goroutine, which would take longer
// than the write. It never blocks: the writer gets the bytes that the socket does not accept, long
// batches, and frames that are sent meanwhile. It is a job of the loop's RunIO, so the responses of
// one batch of turns leave together. It returns the turn that calls the senders back, or nil.
func (c *conn) flush() (done func()) {
	b := c.takeShort()
	if b == nil {
		return nil
	}
	all := c.writeShort(b)
	c.mu.Lock()
	c.writing = false
	if !all {
		c.unfinished = b
	}
	if !all || c.out != nil || c.ended {
		c.work.Signal()
	}
	c.mu.Unlock()
	if all && (b.tell || b.regs) {
		return func() {
			b.finish(nil)
			c.recycle(b)
			c.leave()
		}
	}
	if all {
		c.recycle(b)
	}
	c.leave()
	return nil
}

// writeShort reports whether the socket accepted all of b. Otherwise b notes what remains.
func (c *conn) writeShort(b *batch) (all bool) {
	buffer := shortBuffers.Get().(*[maxDirect]byte)
	defer shortBuffers.Put(buffer)
	p, ok := b.appendTo(buffer[:0])
	if !ok {
		return false
	}
	b.begun = len(b.frames)
	if c.sealed != nil {
		return c.sealed.seal(p) != nil || c.writeSome() // the writer finds the rest beneath TLS
	}
	n := c.direct.write(p)
	b.rest = append([]byte(nil), p[n:]...)
	return n == len(p)
}

// writeSome writes what TLS has encrypted, as far as the socket takes it without waiting; false if something is left.
func (c *conn) writeSome() (all bool) {
	out := c.sealed.take()
	n := c.direct.write(out)
	c.sealed.putBack(out, n)
	return n == len(out)
}

// takeShort takes the queued batch if it still fits, or wakes the writer for it. The connection
// does not finish before the caller has called leave.
func (c *conn) takeShort() *batch {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.out == nil || c.ended || c.writing || c.unfinished != nil: // the writer will find it
		return nil
	case !c.out.isShort():
		c.work.Signal()
		return nil
	}
	c.running++
	return c.takeOut()
}
