package main

import (
	"encoding/binary"
	"hash/crc32"
	"log"
	"net"
	"os"
	"slices"
	"sync"
)

// The ceiling knows just enough of the load's frames to do a broker's work on the bytes. No broker
// can do less: a batch is copied once on its way in, and not at all on its way out.
const (
	ceilingFetchBytes = 1 << 20
	ceilingReadBytes  = 1 << 20 // of requests at a time
	batchBodyFrom     = 21      // what a batch's CRC covers starts here
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

type ceiling struct {
	mu   sync.Mutex
	file *os.File
	end  int64
}

// serveCeiling answers produce and fetch frames of the load on a free port, which it prints.
func serveCeiling(dir string) {
	file, err := os.CreateTemp(dir, "ceiling-*.log")
	if err != nil {
		log.Fatal(err)
	}
	os.Remove(file.Name()) // so it ends with the process
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	os.Stdout.WriteString(listener.Addr().String() + "\n")
	c := &ceiling{file: file}
	accept(listener, func(conn net.Conn) { c.serve(conn.(*net.TCPConn)) })
}

// serve takes all requests that have arrived at once. Their batches share one write to the file,
// and their responses one write to the socket.
func (c *ceiling) serve(conn *net.TCPConn) {
	buffer, held := make([]byte, ceilingReadBytes), 0
	var batches [][]byte
	var responses []byte
	var body [32]byte // as long as that of a broker's response to Produce
	for {
		n, err := conn.Read(buffer[held:])
		if err != nil {
			return
		}
		frame, rest := cutFrame(buffer[:held+n])
		for ; frame != nil && err == nil; frame, rest = cutFrame(rest) {
			if binary.BigEndian.Uint16(frame) != 0 {
				err = c.fetch(conn, frame)
				continue
			}
			batch := batchOf(frame)
			checkCRC(batch)
			batches = append(batches, batch)
			responses = append(responseHead(responses, frame, int64(4+len(body))), body[:]...)
		}
		if len(batches) > 0 {
			c.append(batches)
			_, err = conn.Write(responses)
		}
		if err != nil {
			return
		}
		batches, responses, held = batches[:0], responses[:0], copy(buffer, rest)
	}
}

// cutFrame returns the first frame without its size, or nil if that frame is not complete.
func cutFrame(p []byte) (frame, rest []byte) {
	if len(p) < 4 || len(p)-4 < int(binary.BigEndian.Uint32(p)) {
		return nil, p
	}
	end := 4 + binary.BigEndian.Uint32(p)
	return p[4:end], p[end:]
}

// responseHead appends the size of a response, and the correlation id of its request.
func responseHead(to, request []byte, size int64) []byte {
	return append(binary.BigEndian.AppendUint32(to, uint32(size)), request[4:8]...)
}

func (c *ceiling) append(batches [][]byte) {
	const mostBuffers = 1024 // IOV_MAX
	c.mu.Lock()
	defer c.mu.Unlock()
	for some := range slices.Chunk(batches, mostBuffers) {
		n, err := writeVector(c.file, some, c.end)
		must("ceiling: writing", err)
		c.end += int64(n)
	}
}

// fetch responds with the bytes that a request asks for. The load gives the ceiling positions for
// offsets.
func (c *ceiling) fetch(conn *net.TCPConn, request []byte) error {
	pos := int64(binary.BigEndian.Uint64(request[fetchOffsetAt:]))
	const toMaxBytes = 8 + 4 + 8 // the offset, the last fetched epoch and the log start offset
	size := int64(binary.BigEndian.Uint32(request[fetchOffsetAt+toMaxBytes:]))
	return sendFile(conn, responseHead(nil, request, 4+size), c.file, pos, int(size))
}
