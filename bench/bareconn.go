package main

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"sync"
)

const bareBuffer = 32 * kib

// bareConn is a connection of a bare broker. One goroutine reads it, and any may write.
type bareConn struct {
	conn net.Conn
	in   *bufio.Reader
	mu   sync.Mutex
	out  *bufio.Writer
}

func newBareConn(conn net.Conn) *bareConn {
	return &bareConn{
		conn: conn, in: bufio.NewReaderSize(conn, bareBuffer), out: bufio.NewWriterSize(conn, bareBuffer),
	}
}

// read calls handle for each frame until the connection ends. A frame includes its size, and is
// valid during the call.
func (l *bareConn) read(handle func(from *bareConn, frame []byte, out *outbox)) {
	defer l.conn.Close()
	var frame []byte
	var out outbox
	for {
		head, err := l.in.Peek(4)
		if err != nil {
			return
		}
		size := 4 + int(binary.BigEndian.Uint32(head))
		frame = slices.Grow(frame[:0], size)[:size]
		if _, err := io.ReadFull(l.in, frame); err != nil {
			return
		}
		if handle(l, frame, &out); l.in.Buffered() == 0 || size > bareBuffer {
			out.flush()
		}
	}
}

// outbox is the links to which a goroutine has written. It flushes them before it waits, so the
// frames that are ready together share a system call.
type outbox []*bareConn

// send ignores errors: the link's reader sees them too.
func (o *outbox) send(l *bareConn, parts ...[]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range parts {
		l.out.Write(p)
	}
	if !slices.Contains(*o, l) {
		*o = append(*o, l)
	}
}

func (o *outbox) flush() {
	for _, l := range *o {
		l.mu.Lock()
		l.out.Flush()
		l.mu.Unlock()
	}
	*o = (*o)[:0]
}
