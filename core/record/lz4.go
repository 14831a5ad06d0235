package record

import (
	"encoding/binary"
	"io"
	"slices"

	"github.com/pierrec/lz4/v4"
)

// A frame of lz4 begins with a magic number, flags, the size of its blocks, perhaps the size of
// its content, and a checksum of all that but the magic number. Each block follows its size, and a
// size of 0 ends the frame.
const (
	lz4Magic          = 0x184d2204
	lz4SkippableMagic = 0x184d2a00 // with any last byte
	lz4OldMagic       = 0x184c2102 // of a frame that has only blocks

	lz4Flags = 4 // the position of these:
	lz4Known = lz4Independent | lz4BlockSums | lz4ContentSize | lz4ContentSum

	lz4Version     = 1 << 6
	lz4Independent = 1 << 5
	lz4BlockSums   = 1 << 4
	lz4ContentSize = 1 << 3
	lz4ContentSum  = 1 << 2

	lz4Stored   = 1 << 31 // in a block's size: it is not compressed
	lz4OldBlock = 8 << 20
	lz4Reach    = 64 << 10 // of a match
	maxLz4Ratio = 255
)

// lz4Frame is the header of a frame.
type lz4Frame struct {
	flags       byte
	isOld       bool
	blockSize   int // the most that a block decompresses to; 0 outside a frame
	contentSize uint64
}

// lz4ChecksumAt returns the position of the checksum of a frame's header.
func lz4ChecksumAt(src []byte) (at int, ok bool) {
	at = lz4Flags + 2
	if len(src) > lz4Flags && src[lz4Flags]&lz4ContentSize != 0 {
		at += 8
	}
	return at, at < len(src)
}

func lz4Checksum(descriptor []byte) byte { return byte(xxHash32(descriptor) >> 8) }

// withLz4Checksum is src with the right checksum in its frame's header: Kafka's clients before
// 0.10 counted the magic number in.
func withLz4Checksum(src []byte) []byte {
	at, ok := lz4ChecksumAt(src)
	if !ok || src[at] == lz4Checksum(src[lz4Flags:at]) {
		return src
	}
	src = slices.Clone(src)
	src[at] = lz4Checksum(src[lz4Flags:at])
	return src
}

// cutLz4Header cuts the header of a frame off src, or all of a skippable frame.
func cutLz4Header(src []byte) (f lz4Frame, rest []byte, ok bool) {
	magic, rest, _ := cutUint32(src)
	if magic == lz4OldMagic {
		return lz4Frame{flags: lz4Independent, isOld: true, blockSize: lz4OldBlock}, rest, true
	}
	if magic&^0xff == lz4SkippableMagic {
		size, rest, ok := cutUint32(rest)
		if !ok || uint64(size) > uint64(len(rest)) {
			return f, nil, false
		}
		return f, rest[size:], true
	}
	at, ok := lz4ChecksumAt(src)
	if magic != lz4Magic || !ok || src[at] != lz4Checksum(src[lz4Flags:at]) {
		return f, nil, false
	}
	f.flags = src[lz4Flags]
	sizeCode := src[lz4Flags+1]
	if f.flags&^lz4Known != lz4Version || sizeCode&^0x30 != 0x40 {
		return f, nil, false
	}
	f.blockSize = 1 << (8 + 2*(sizeCode>>4))
	if f.flags&lz4ContentSize != 0 {
		f.contentSize = binary.LittleEndian.Uint64(src[lz4Flags+2:])
	}
	return f, src[at+1:], true
}

func cutUint32(p []byte) (v uint32, rest []byte, ok bool) {
	if len(p) < 4 {
		return 0, nil, false
	}
	return binary.LittleEndian.Uint32(p), p[4:], true
}

// lz4Decoder reads frames. The library's reader takes twice the block size that a frame names,
// which is 8 MiB for the smallest batch of a Go client.
type lz4Decoder struct {
	history
	rest  []byte // after this block
	frame lz4Frame
	size  uint64 // of the frame's content so far
	sum   xxHash
}

func (d *lz4Decoder) reset(src []byte) {
	d.history.reset()
	d.rest, d.frame = src, lz4Frame{}
}

func (d *lz4Decoder) next() (piece []byte, err error) {
	switch {
	case d.inBlock():
		if piece, err = d.expand(cutLz4Sequence); err != nil || d.produced > d.frame.blockSize {
			return nil, errCodec
		}
	case d.frame.blockSize == 0:
		return nil, d.beginFrame()
	default:
		piece, err = d.nextBlock()
	}
	if d.size += uint64(len(piece)); d.frame.flags&lz4ContentSum != 0 {
		d.sum.write(piece)
	}
	return piece, err
}

func (d *lz4Decoder) beginFrame() error {
	if len(d.rest) == 0 {
		return io.EOF
	}
	var ok bool
	if d.frame, d.rest, ok = cutLz4Header(d.rest); !ok {
		return errCodec
	}
	d.history.reset()
	d.size, d.sum = 0, newXXHash()
	return nil
}

func (d *lz4Decoder) endFrame() error {
	f := d.frame
	if f.flags&lz4ContentSum != 0 && !d.cutChecksum(d.sum.sum()) {
		return errCodec
	}
	if f.flags&lz4ContentSize != 0 && f.contentSize != d.size {
		return errCodec
	}
	d.frame = lz4Frame{}
	return nil
}

func (d *lz4Decoder) cutChecksum(want uint32) bool {
	got, rest, ok := cutUint32(d.rest)
	d.rest = rest
	return ok && got == want
}

// nextBlock decompresses a block if it fits, and else begins it.
func (d *lz4Decoder) nextBlock() ([]byte, error) {
	word, rest, ok := cutUint32(d.rest)
	if d.frame.isOld && (len(d.rest) == 0 || word == lz4OldMagic) {
		return nil, d.endFrame()
	}
	size := int(word &^ lz4Stored)
	if !ok || size > len(rest) || size > d.frame.blockSize && !d.frame.isOld {
		return nil, errCodec
	}
	block := rest[:size]
	if d.rest = rest[size:]; word == 0 {
		return nil, d.endFrame()
	}
	if d.frame.flags&lz4BlockSums != 0 && !d.cutChecksum(xxHash32(block)) {
		return nil, errCodec
	}
	if d.slide(lz4Reach); d.frame.flags&lz4Independent != 0 {
		d.end = 0
	}
	if word&lz4Stored != 0 {
		d.beginBlock(nil)
		d.current.literal = block
		return nil, nil
	}
	if d.inPieces {
		d.beginBlock(block)
		return nil, nil
	}
	room := d.buf[d.end:min(len(d.buf), d.end+d.frame.blockSize)]
	n, err := lz4.UncompressBlockWithDict(block, slices.Clip(room), d.buf[:d.end])
	if err != nil { // too large, or corrupt: expand will tell
		d.beginBlock(block)
		return nil, nil
	}
	d.end += n
	return room[:n], nil
}

// cutLz4Sequence cuts a sequence off a block. The last one has only its literal, whatever
// its token says of a match.
func cutLz4Sequence(p []byte) (s sequence, rest []byte, err error) {
	const leastMatch = 4
	token := p[0]
	n, p, ok := cutLz4Length(p[1:], token>>4)
	if !ok || n > len(p) {
		return s, nil, errCodec
	}
	if s.literal, p = p[:n], p[n:]; len(p) == 0 {
		return s, nil, nil
	}
	if len(p) < 2 {
		return s, nil, errCodec
	}
	s.offset = int(binary.LittleEndian.Uint16(p))
	if n, p, ok = cutLz4Length(p[2:], token&15); !ok {
		return s, nil, errCodec
	}
	s.length = n + leastMatch
	return s, p, nil
}

// cutLz4Length completes a length that begins with four bits of a token.
func cutLz4Length(p []byte, first byte) (n int, rest []byte, ok bool) {
	n = int(first)
	for hasMore := first == 15; hasMore; p = p[1:] {
		if len(p) == 0 || n > lz4OldBlock {
			return 0, nil, false
		}
		n, hasMore = n+int(p[0]), p[0] == 255
	}
	return n, p, true
}
