package record

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"slices"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/s2"
)

// xerialMagic starts the framing that Java's snappy streams put around their blocks: this, a
// version and a compatible version of four bytes each, then blocks, each after its size in four.
var xerialMagic = []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0}

const xerialHeader = 16

// maxSnappyRatio bounds what a block may claim to hold: a copy of two bytes yields at most 64.
const maxSnappyRatio = 32

// appendSnappy appends src as one block. s2's encoder writes other bytes on amd64 than on other
// machines, so a simulation that used it would not replay everywhere.
func appendSnappy(dst, src []byte) []byte {
	return append(dst, snappy.Encode(nil, src)...)
}

// snappyWriter writes a few records as one block, and more as Java's snappy streams do.
type snappyWriter struct {
	to       io.Writer
	buf, out []byte
	isFramed bool
}

const (
	snappyBlock    = 64 << 10
	xerialVersions = "\x00\x00\x00\x01\x00\x00\x00\x01" // its own, and the least that can read it
)

func (w *snappyWriter) Reset(to io.Writer) { w.to, w.buf, w.isFramed = to, w.buf[:0], false }

func (w *snappyWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if len(w.buf) == snappyBlock {
			if !w.isFramed {
				w.to.Write(append(slices.Clip(xerialMagic), xerialVersions...))
			}
			w.isFramed = true
			w.flush()
		}
		n := min(len(rest), snappyBlock-len(w.buf))
		w.buf, rest = append(w.buf, rest[:n]...), rest[n:]
	}
	return len(p), nil
}

func (w *snappyWriter) flush() {
	w.out, w.buf = snappy.Encode(w.out[:cap(w.out)], w.buf), w.buf[:0]
	if w.isFramed {
		w.to.Write(binary.BigEndian.AppendUint32(nil, uint32(len(w.out))))
	}
	w.to.Write(w.out)
}

func (w *snappyWriter) Close() error {
	w.flush()
	return nil
}

// snappyDecoder reads the blocks of Java's snappy streams. A payload without that framing is one
// block.
type snappyDecoder struct {
	history
	rest     []byte // the blocks after this one
	isFramed bool
	size     int // that this block claims
}

func (d *snappyDecoder) reset(src []byte) {
	d.history.reset()
	d.rest, d.isFramed = unframeSnappy(src)
}

// unframeSnappy removes the header of Java's streams, if src has one.
func unframeSnappy(src []byte) (blocks []byte, isFramed bool) {
	if len(src) < xerialHeader || !bytes.HasPrefix(src, xerialMagic) {
		return src, false
	}
	return src[xerialHeader:], true
}

// cutSnappyBlock cuts the first block off blocks, and returns the size that it decompresses to.
func cutSnappyBlock(blocks []byte, isFramed bool) (block, rest []byte, size int, ok bool) {
	if block, ok = blocks, true; isFramed {
		block, rest, ok = cutXerial(blocks)
	}
	size, err := s2.DecodedLen(block)
	return block, rest, size, ok && err == nil && size <= maxSnappyRatio*len(block)
}

func (d *snappyDecoder) next() ([]byte, error) {
	if d.inBlock() {
		piece, err := d.expand(cutSnappyTag)
		if err == nil && (d.produced > d.size || d.produced < d.size && !d.inBlock()) {
			return nil, errCodec
		}
		return piece, err
	}
	if len(d.rest) == 0 {
		return nil, io.EOF
	}
	block, rest, size, ok := cutSnappyBlock(d.rest, d.isFramed)
	if !ok {
		return nil, errCodec
	}
	d.rest, d.size = rest, size
	if size > len(d.buf) || d.inPieces && size > 0 {
		_, n := binary.Uvarint(block)
		d.history.reset()
		if d.beginBlock(block[n:]); !d.inBlock() {
			return nil, errCodec
		}
		return nil, nil
	}
	piece, err := s2.Decode(d.buf[:size:size], block)
	if err != nil {
		return nil, errCodec
	}
	return piece, nil
}

// cutSnappyTag cuts a literal or a copy off a block.
func cutSnappyTag(p []byte) (s sequence, rest []byte, err error) {
	const literal, nearCopy, longLiteral = 0, 1, 60
	kind, upper := p[0]&3, int(p[0]>>2)
	size := [...]int{max(upper-longLiteral+1, 0), 1, 2, 4}[kind] // of the number after the tag
	if p = p[1:]; size > len(p) {
		return s, nil, errCodec
	}
	var number [4]byte
	p = p[copy(number[:size], p):]
	n := int(min(binary.LittleEndian.Uint32(number[:]), math.MaxInt32))
	switch kind {
	case literal:
		if size == 0 {
			n = upper
		}
		if n >= len(p) {
			return s, nil, errCodec
		}
		return sequence{literal: p[:n+1]}, p[n+1:], nil
	case nearCopy:
		if s = (sequence{offset: upper>>3<<8 | n, length: upper&7 + 4}); s.offset == 0 {
			return s, nil, errWindow // an extension of s2, which reads only whole blocks
		}
		return s, p, nil
	}
	return sequence{offset: n, length: upper + 1}, p, nil
}

func cutXerial(p []byte) (block, rest []byte, ok bool) {
	if len(p) < 4 {
		return nil, nil, false
	}
	n := binary.BigEndian.Uint32(p)
	if uint64(n) > uint64(len(p)-4) {
		return nil, nil, false
	}
	return p[4 : 4+n], p[4+n:], true
}
