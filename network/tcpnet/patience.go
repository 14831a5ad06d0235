package tcpnet

import (
	"errors"
	"os"
	"time"
)

// maxStuck is how many bytes of answers, of all connections together, may wait for peers that take nothing.
const maxStuck = 64 << 20

// patience is how a writer waits for a peer that reads nothing. As in Kafka it waits for as long as an idle connection may
// live. All such peers together hold a bounded memory: one whose answers do not fit into it any more is given up.
type patience struct {
	conn    *conn
	batch   *batch    // being written
	since   time.Time // the peer has taken nothing since; zero: it takes what it gets
	counted int64     // of Net.stuck
}

// begin is for when a write begins, or goes on after the peer took something.
func (p *patience) begin() {
	now := time.Now()
	w := &p.conn.net.watchdog
	p.conn.readDue.Store(int64(now.Sub(w.began) + w.net.opts.StallTimeout))
	p.conn.sock.SetWriteDeadline(now.Add(p.conn.net.opts.WriteTimeout))
	if p.counted != 0 {
		p.conn.net.stuck.Add(-p.counted)
	}
	p.since, p.counted = time.Time{}, 0
}

// goesOn reports whether a write that ended with err is to be tried again with what is left.
func (p *patience) goesOn(took bool, err error) bool {
	if !errors.Is(err, os.ErrDeadlineExceeded) || p.conn.dialed {
		return false
	}
	if took {
		p.begin()
		return true
	}
	now, o := time.Now(), &p.conn.net.opts
	if p.since.IsZero() {
		p.since = now.Add(-o.WriteTimeout)
	}
	more := p.conn.unsent(p.batch) - p.counted
	p.counted += more
	if stuck := p.conn.net.stuck.Add(more); more > 0 && stuck > o.MaxStuck || now.Sub(p.since) >= o.IdleTimeout {
		return false
	}
	p.conn.sock.SetWriteDeadline(now.Add(o.WriteTimeout))
	return true
}

// end takes back what was counted.
func (p *patience) end() {
	p.conn.net.stuck.Add(-p.counted)
	p.counted = 0
}

// unsent is the memory of what is being written and of what waits behind it.
func (c *conn) unsent(b *batch) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	held := b.memory
	if c.out != nil {
		held += c.out.memory
	}
	return int64(held)
}
