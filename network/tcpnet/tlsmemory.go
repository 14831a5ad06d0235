package tcpnet

import (
	"errors"
	"fmt"
)

// The budget has a fixed amount for each connection with TLS. This file bounds what a peer can make
// TLS hold beyond that.

const (
	// freeInput is how much TLS may read without yielding a byte: the largest record, or a usual
	// handshake. More is a long handshake message, such as a chain of many certificates.
	freeInput = 18 << 10
	// inputCopies is how often TLS may keep such bytes: in a buffer that doubles, and parsed.
	inputCopies = 4
	// maxUnsentRecords is far more than one write of the connection makes. TLS adds a record for
	// each key update of the peer, and only the next response sends those.
	maxUnsentRecords = 256
)

var errKeyUpdates = errors.New("network: the peer requests too many TLS key updates")

// tlsInput counts what TLS reads from the socket. It is the reader's own.
type tlsInput struct {
	pending int // bytes since TLS last yielded any
	covered int // the largest excess over freeInput that memory was taken for
	memory  buffers
}

// Read is for TLS. A long message takes from the share of buffers until the connection ends.
func (s *sealed) Read(p []byte) (int, error) {
	in := &s.input
	if excess := in.pending - freeInput; excess > in.covered {
		if !in.memory.take(inputCopies * (excess - in.covered)) {
			return 0, closing(in.memory.conn.net.opts.Budget.Buffers,
				fmt.Sprintf("rejected a TLS handshake of more than %d bytes", in.pending))
		}
		in.covered = excess
	}
	n, err := s.TCPConn.Read(p)
	in.pending += n
	return n, err
}

// plaintext is the reader of what TLS has decrypted.
type plaintext struct{ *sealed }

func (t plaintext) Read(p []byte) (int, error) {
	t.input.pending = 0
	return t.tls.Read(p)
}
