package main

import (
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// linkWindow is the most bytes that a connection has in flight: the largest send buffer that
	// Linux gives a socket by default.
	linkWindow = 4 << 20
	linkPiece  = 128 << 10
)

// links are proxies that add a round trip to the connections between nodes. The kernel's netem would
// need privileges.
type links struct {
	roundTrip atomic.Int64 // a time.Duration
	listeners []net.Listener
}

// to returns the address of a new proxy for addr.
func (l *links) to(addr string) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	l.listeners = append(l.listeners, listener)
	go accept(listener, func(near net.Conn) {
		far, err := net.Dial("tcp", addr)
		if err != nil {
			return // the node is down, which the closed connection shows
		}
		defer far.Close()
		go l.carry(near, far)
		l.carry(far, near)
	})
	return listener.Addr().String(), nil
}

// accept serves each connection in a goroutine until the listener is closed.
func accept(listener net.Listener, serve func(net.Conn)) {
	for {
		c, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer c.Close()
			serve(c)
		}()
	}
}

// close ends the proxies. Their connections end with the nodes.
func (l *links) close() {
	for _, listener := range l.listeners {
		listener.Close()
	}
}

// piece is bytes on their way.
type piece struct {
	buffer *[linkPiece]byte
	size   int
	due    time.Time
}

var pieceBuffers = sync.Pool{New: func() any { return new([linkPiece]byte) }}

// carry delivers bytes after half a round trip. They count in the window for a whole one.
func (l *links) carry(from, to net.Conn) {
	pieces := make(chan piece, 4096)
	go func() {
		defer to.Close()
		for p := range pieces {
			time.Sleep(time.Until(p.due))
			_, _ = to.Write(p.buffer[:p.size]) // the reader of that connection gets the error too
			pieceBuffers.Put(p.buffer)
		}
	}()
	defer close(pieces)
	var unacknowledged []piece
	for bytes := 0; ; {
		for bytes >= linkWindow || len(unacknowledged) > 0 && time.Until(unacknowledged[0].due) < 0 {
			time.Sleep(time.Until(unacknowledged[0].due))
			bytes, unacknowledged = bytes-unacknowledged[0].size, unacknowledged[1:]
		}
		buffer := pieceBuffers.Get().(*[linkPiece]byte)
		n, err := from.Read(buffer[:])
		if err != nil {
			return
		}
		now, roundTrip := time.Now(), time.Duration(l.roundTrip.Load())
		pieces <- piece{buffer, n, now.Add(roundTrip / 2)}
		bytes += n
		unacknowledged = append(unacknowledged, piece{size: n, due: now.Add(roundTrip)})
	}
}

// measurePlain returns the median round trip of one byte, and the rate of a download in MB/s.
func (l *links) measurePlain(length time.Duration) (roundTrip time.Duration, rate float64, err error) {
	const echoes = 5
	source, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, 0, err
	}
	defer source.Close()
	go accept(source, func(c net.Conn) {
		_, err := io.CopyN(c, c, echoes)
		for zeros := make([]byte, linkPiece); err == nil; {
			_, err = c.Write(zeros)
		}
	})
	own := &links{}
	own.roundTrip.Store(l.roundTrip.Load())
	defer own.close()
	addr, err := own.to(source.Addr().String())
	if err != nil {
		return 0, 0, err
	}
	c, err := net.Dial("tcp", addr)
	if err != nil {
		return 0, 0, err
	}
	defer c.Close()
	return timePlain(c, echoes, length)
}

func timePlain(c net.Conn, echoes int, length time.Duration) (time.Duration, float64, error) {
	var took []time.Duration
	buffer := make([]byte, linkPiece)
	for range echoes {
		began := time.Now()
		if _, err := c.Write(buffer[:1]); err != nil {
			return 0, 0, err
		}
		if _, err := c.Read(buffer[:1]); err != nil {
			return 0, 0, err
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	bytes, began := 0, time.Now()
	for bytes < 2*linkWindow || time.Since(began) < length {
		n, err := c.Read(buffer)
		if err != nil {
			return 0, 0, err
		}
		bytes += n
	}
	return took[echoes/2], float64(bytes) / 1e6 / time.Since(began).Seconds(), nil
}
