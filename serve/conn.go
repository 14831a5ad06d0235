package serve

import (
	"encoding/binary"
	"io"
	"net"
	"sync"

	"github.com/lockstep/lockstep/sim/schedule"
)

// conn is a client's connection, which the simulation has a connection for.
type conn struct {
	server *Server
	broker int
	socket net.Conn
	taken  chan struct{} // the loop has what was read last; has room for one

	// The loop's.
	id        int    // 0 until the loop has seen the connection
	client    string // the client id of its first request
	hasClient bool
	heldBy    *clientFault
	rewrites  []rewrite // in the order of their requests

	mu      sync.Mutex
	out     []byte // answers that are still to be written, with their sizes
	closing bool   // nothing comes after out
	wake    chan struct{}
}

// The sizes of frames that are read. A broker refuses many of them, but it has to see them.
const (
	leastFrame = 8
	mostFrame  = 100 << 20 // socket.request.max.bytes
)

// mostWaiting is how many bytes of answers wait for a client that does not read them.
const mostWaiting = 256 << 20

func (s *Server) accept(l net.Listener, broker int) {
	for {
		socket, err := l.Accept()
		if err != nil {
			return
		}
		c := &conn{
			server: s, socket: socket, broker: broker,
			taken: make(chan struct{}, 1), wake: make(chan struct{}, 1),
		}
		if !s.register(c) {
			socket.Close()
			return
		}
		s.all.Go(c.write)
		s.all.Go(func() { c.read(broker) })
	}
}

// register adds a connection; false if the server takes none any more.
func (s *Server) register(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sockets[c] = struct{}{}
	return !s.stopping
}

func (c *conn) forget() {
	c.socket.Close()
	c.server.mu.Lock()
	delete(c.server.sockets, c)
	c.server.mu.Unlock()
}

// read hands the loop one thing after the other, so that a client which sends more than a broker
// takes has to wait.
func (c *conn) read(broker int) {
	// Do not wait for the loop: the first request is to tell new connections of one instant apart.
	connect := schedule.Input{Kind: schedule.Connect, Broker: broker}
	if !c.server.put(arrival{conn: c, input: connect}) {
		c.hangUp()
		return
	}
	for {
		frame, err := readFrame(c.socket)
		if err != nil || !c.put(schedule.Input{Kind: schedule.Request, Frame: frame}) {
			break
		}
	}
	c.put(schedule.Input{Kind: schedule.HangUp})
	c.hangUp()
}

// put hands an input to the loop and waits until it has taken effect.
func (c *conn) put(in schedule.Input) bool {
	if !c.server.put(arrival{conn: c, input: in}) {
		return false
	}
	select {
	case <-c.taken:
		return true
	case <-c.server.done:
		return false
	}
}

// readFrame reads a frame. Memory grows with what comes, not with the size that is announced.
func readFrame(r io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err
	}
	n := int64(int32(binary.BigEndian.Uint32(size[:])))
	if n < leastFrame || n > mostFrame {
		return nil, io.ErrUnexpectedEOF
	}
	const most = 1 << 20
	frame := make([]byte, min(n, most))
	for read := int64(0); ; {
		got, err := io.ReadFull(r, frame[read:])
		if read += int64(got); err != nil || read == n {
			return frame, err
		}
		frame = append(frame, make([]byte, min(n-read, read))...)
	}
}

// answer has a frame written.
func (c *conn) answer(frame []byte) {
	c.mu.Lock()
	if len(c.out) < mostWaiting {
		c.out = binary.BigEndian.AppendUint32(c.out, uint32(len(frame)))
		c.out = append(c.out, frame...)
	} else {
		c.out, c.closing = nil, true
	}
	c.mu.Unlock()
	c.nudge()
}

// finish closes the connection when all answers are written.
func (c *conn) finish() {
	c.mu.Lock()
	c.closing = true
	c.mu.Unlock()
	c.nudge()
}

// hangUp closes the connection without them.
func (c *conn) hangUp() {
	c.socket.Close()
	c.finish()
}

func (c *conn) nudge() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// write writes answers until the connection ends.
func (c *conn) write() {
	defer c.forget()
	var spare []byte
	for {
		c.mu.Lock()
		out, closing := c.out, c.closing
		c.out = spare[:0]
		c.mu.Unlock()
		if len(out) > 0 {
			if _, err := c.socket.Write(out); err != nil {
				return
			}
		} else if closing {
			return
		} else {
			<-c.wake
		}
		if spare = out; cap(spare) > 1<<20 {
			spare = nil // a large answer is rare
		}
	}
}
