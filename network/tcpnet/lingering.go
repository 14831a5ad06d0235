package tcpnet

import (
	"sync"
	"time"
)

const (
	// maxLingering is how many bytes any closed socket may keep for its peer.
	maxLingering = 16 << 10
	// lingerTime is about how long the kernel keeps them for a peer that reads nothing.
	lingerTime = 2 * time.Minute
)

// lingering estimates the larger backlogs of closed sockets, which the node cannot measure.
type lingering struct {
	mu    sync.Mutex
	bytes int64
	until time.Time // all of them are gone by then
}

// admit counts a backlog, unless the sum would exceed the limit.
func (l *lingering) admit(bytes, limit int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Now().After(l.until) {
		l.bytes = 0
	}
	if l.bytes+bytes > limit {
		return false
	}
	l.bytes += bytes
	l.until = time.Now().Add(lingerTime)
	return true
}

// closeSocket lets the peer read the responses that were sent. It resets the connection instead if
// the node has no room for them.
func (c *conn) closeSocket() {
	if c.isSocketCounted() && !c.mayLinger() {
		c.sock.SetLinger(0)
	}
	if c.writing {
		go c.sock.Close() // it waits for a sendfile, which may be reading a disk that hangs
		return
	}
	c.sock.Close()
}

func (c *conn) mayLinger() bool {
	_, sent := socketMemory(c.sock)
	if sent <= maxLingering {
		return true
	}
	share := c.net.opts.Budget.Sockets
	return !share.IsFull() && c.net.lingering.admit(sent, share.Limit()/4)
}
