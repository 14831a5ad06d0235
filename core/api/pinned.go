package api

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// A response with records refers to them where they are. Until it is sent it therefore pins more
// than the network counts: blocks of the remote cache, the requests in which the records came, and
// its own request. Responses share an allowance for that. Past it, a response is copied off the
// loop and pins nothing, so consumers that hang cannot take the caches from the others.

const (
	// maxPinned is the allowance without a memory budget, in bytes.
	maxPinned = 64 << 20
	// hangsAfter is how long a client may read no response before the log names it.
	hangsAfter = 2 * time.Second
)

// pins is the memory that the unsent responses of all clients pin.
type pins struct {
	bytes     int64
	copies    []*call // in order; the first is being copied. One at a time is outside the budget
	checkedAt scheduler.Instant
}

// connPins is the part of one connection.
type connPins struct {
	bytes int64
	since scheduler.Instant // the last response was sent, or the first began to wait
}

func (s *Server) pinAllowance() int64 {
	if recent := s.Env.Memory.RecentBatches; recent > 0 {
		return recent / 3 // also less than a quarter of the remote cache's blocks
	}
	return int64(s.Env.Buggify.Threshold("api/pinned-bytes", maxPinned))
}

// replyRecords is replyChunks for a response that may have records. release may be nil.
func (k *call) replyRecords(chunks []network.Chunk, release func()) {
	s, c := k.server, k.conn
	if release == nil || c.closed || c.controllerSide || c.class == network.Node {
		k.replyChunks(chunks, release)
		return
	}
	pinned := int64(k.req.Cost + cap(k.head))
	for i := range chunks {
		pinned += int64(chunks[i].Pinned)
	}
	if s.pins.bytes+pinned > s.pinAllowance() {
		k.chunks, k.release = chunks, release
		s.reportHungClient()
		k.queueCopy()
		return
	}
	if c.pins.bytes == 0 {
		c.pins.since = s.Env.Loop.Now()
	}
	k.pinned = pinned
	c.pins.bytes += pinned
	s.pins.bytes += pinned
	k.replyChunks(chunks, release)
}

// unpin takes back what replyRecords counted.
func (k *call) unpin() {
	s, c := k.server, k.conn
	c.pins = connPins{c.pins.bytes - k.pinned, s.Env.Loop.Now()}
	s.pins.bytes -= k.pinned
	k.pinned = 0
	invariant.Check(c.pins.bytes >= 0, "a response was unpinned twice")
}

// queueCopy counts the copy from now on, so that a client cannot order more than its share.
func (k *call) queueCopy() {
	k.holdResponse()
	p := &k.server.pins
	if p.copies = append(p.copies, k); len(p.copies) == 1 {
		k.server.copyNext()
	}
}

func (s *Server) copyNext() {
	k := s.pins.copies[0]
	var copied []network.Chunk
	chunks := k.chunks
	if k.conn.closed {
		chunks = nil
	}
	s.Env.Loop.Offload(func() { copied = copyOf(chunks) }, func() {
		s.pins.copies[0], s.pins.copies = nil, s.pins.copies[1:]
		if len(s.pins.copies) > 0 {
			s.copyNext()
		}
		k.releaseResponse()
		k.replyCopy(copied)
	})
}

// copyOf returns chunks with the same content, whose bytes lie in one new array.
func copyOf(chunks []network.Chunk) []network.Chunk {
	all, copied := make([]byte, 0, bytesInMemory(chunks)), make([]network.Chunk, len(chunks))
	for i, c := range chunks {
		if copied[i].Region = c.Region; c.Region.File == nil {
			all = append(all, c.Bytes...)
			copied[i].Bytes = all[len(all)-len(c.Bytes):]
		}
	}
	return copied
}

func bytesInMemory(chunks []network.Chunk) (n int) {
	for i := range chunks {
		n += len(chunks[i].Bytes)
	}
	return n
}

// replyCopy releases the original, and responds with the copy.
func (k *call) replyCopy(copied []network.Chunk) {
	if k.conn.closed {
		k.disconnect()
		return
	}
	for _, c := range copied {
		if c.Region.File != nil {
			c.Region.File.Retain()
		}
	}
	k.release()
	k.isCopied, k.head, k.sending = true, nil, nil
	k.replyChunks(copied, func() {
		for _, c := range copied {
			if c.Region.File != nil {
				c.Region.File.Close()
			}
		}
	})
}

// reportHungClient names the client that pins most, among the clients that have stopped reading.
func (s *Server) reportHungClient() {
	now := s.Env.Loop.Now()
	if now.Sub(s.pins.checkedAt) < hangsAfter {
		return
	}
	s.pins.checkedAt = now
	var worst *conn
	most := int64(0)
	for _, c := range s.conns {
		if c.pins.bytes > most && now.Sub(c.pins.since) >= hangsAfter {
			worst, most = c, c.pins.bytes
		}
	}
	if worst != nil {
		s.admission.tell("pinned", fmt.Sprintf("the consumer %.249q at %s does not read its "+
			"responses, which keep %d bytes of caches in use; the limit for all consumers is %d, "+
			"so the broker copies further responses", worst.client.principal, worst.net.Remote(),
			most, s.pinAllowance()))
	}
}
