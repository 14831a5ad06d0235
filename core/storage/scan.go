package storage

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// scanChunk is how much of a segment a scan reads at a time.
const scanChunk = 256 << 10

var errIncomplete = fmt.Errorf("%w: incomplete batch", ErrCorrupt)

// scan reads the batches of a file from pos to end, chunk by chunk. Its caller retains the file.
type scan struct {
	file     disk.File
	pos, end int64
	buffer   *scanBuffer
	largest  int // size of a batch that is still believed; 0: any

	// take looks, off the loop, at the batches that a chunk begins with, and returns their size.
	take    func(chunk []byte) (int, error)
	offload func(work, done func())
	// use follows on the loop, with those batches and take's error. pos is after them by then.
	use    func(batches []byte, err error, next func(error))
	onRead func(error) error // replaces the result of each read; may be nil
	enough func() bool       // ends the scan; may be nil
	done   func(error)
}

// scanBuffer may serve one scan after the other.
type scanBuffer struct {
	bytes []byte
	chunk int // bytes to read at a time; it grows to the largest batch
}

func (s *scan) isOver() bool { return s.pos >= s.end || s.enough != nil && s.enough() }

// read goes on with the next chunk, unless the last one has ended with an error.
func (s *scan) read(err error) {
	if err != nil || s.isOver() {
		s.done(err)
		return
	}
	b := s.buffer
	size := int(min(int64(b.chunk), s.end-s.pos))
	if len(b.bytes) < size {
		b.bytes = make([]byte, size)
	}
	s.file.ReadAt(b.bytes[:size], s.pos, func(n int, err error) {
		if s.onRead != nil {
			err = s.onRead(err)
		}
		if err != nil {
			s.done(err)
			return
		}
		s.offer(b.bytes[:n])
	})
}

func (s *scan) offer(chunk []byte) {
	var used int
	var err error
	s.offload(func() { used, err = s.take(chunk) }, func() {
		s.pos += int64(used)
		s.use(chunk[:used], err, func(err error) {
			if err == nil && used == 0 && !s.isOver() {
				err = s.widen(chunk)
			}
			s.read(err)
		})
	})
}

// widen makes room for a batch that is larger than a chunk, if the file has that many bytes.
func (s *scan) widen(chunk []byte) error {
	h, err := record.ParseHeader(chunk)
	if err != nil || int64(h.Size) > s.end-s.pos || h.Size <= s.buffer.chunk ||
		s.largest > 0 && h.Size > s.largest {
		return fmt.Errorf("%w at byte %d of a segment", errIncomplete, s.pos)
	}
	s.buffer.chunk = h.Size
	return nil
}

func scanBytes(e *env.Env) int64 { return int64(e.Buggify.Threshold("storage/scan-chunk", scanChunk)) }

// tinyChunk returns a few bytes by which to read, if the buggify site fires.
func tinyChunk(e *env.Env) (size int64, fires bool) {
	if x := e.Buggify; x.Fires(buggify.ScanChunk) {
		return int64(x.Pick(buggify.ScanChunk, 200)), true
	}
	return 0, false
}

// batchScan is a scan that visits each batch on the loop. It ends without an error at the first
// bytes that are no whole batch with the right CRC, or where visit says so.
type batchScan struct {
	env      *env.Env
	file     disk.File
	pos, end int64
	chunk    int64 // bytes to read at a time; 0: scanChunk
	largest  int   // see scan

	visit func(b record.Batch, pos int64) bool // b is valid during the call
	done  func(pos int64, err error)           // pos: up to where batches were visited
}

func (b *batchScan) start() {
	chunk := cmp.Or(b.chunk, scanBytes(b.env))
	if tiny, is := tinyChunk(b.env); is {
		chunk = record.HeaderSize + tiny
	}
	s := &scan{
		file: b.file, pos: b.pos, end: b.end, buffer: &scanBuffer{chunk: int(chunk)},
		largest: b.largest, take: validBatches, offload: b.offload, use: b.use, done: b.finish,
	}
	b.file.Retain()
	s.read(nil)
}

// validBatches returns the size of the whole batches that a chunk begins with, and errIncomplete if
// invalid bytes follow them.
func validBatches(chunk []byte) (size int, _ error) {
	for size < len(chunk) {
		b, _, err := record.Parse(chunk[size:])
		if err == record.ErrShort {
			break
		}
		if err != nil || !b.CheckCRC() {
			return size, errIncomplete
		}
		size += len(b)
	}
	return size, nil
}

func (b *batchScan) offload(work, done func()) {
	b.env.Loop.Offload(work, func() {
		if x := b.env.Buggify; x.Fires(buggify.ScanLate) {
			b.env.Loop.AfterFunc(x.Delay(buggify.ScanLate, 20*time.Millisecond), done)
			return
		}
		done()
	})
}

func (b *batchScan) use(batches []byte, err error, next func(error)) {
	for len(batches) > 0 {
		batch, rest, _ := record.Parse(batches)
		if !b.visit(batch, b.pos) {
			b.finish(nil)
			return
		}
		batches, b.pos = rest, b.pos+int64(len(batch))
	}
	next(err)
}

func (b *batchScan) finish(err error) {
	if errors.Is(err, errIncomplete) {
		err = nil
	}
	b.file.Close()
	b.done(b.pos, err)
}
