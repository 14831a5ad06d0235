package record

import (
	"encoding/binary"
	"fmt"
	"io"
)

const (
	// quickBytes is how much a job may decompress in the quick lane.
	quickBytes = 2 << 20
	// maxDecompressed bounds a producer's batch. More would take no memory, but time.
	maxDecompressed = 2 << 30
)

// need is what it takes to decompress a payload. It is known after a first pass.
type need struct {
	window int
	isSlow bool
}

// unpacker reads a payload in pieces, with a decoder from the workspace. After an error it yields
// only zeros.
//
// It begins in the quick lane with a small window. If that is not enough, it returns its decoder,
// waits for a better one, and decompresses again up to where it was.
type unpacker struct {
	// The fields that a caller sets before open:
	who      caller
	need     need
	encoder  toolKind // to lease too. Then need is final, because an encoder cannot begin again
	inPieces bool     // treats every block and record as one that exceeds the buffers

	codec Codec
	src   []byte
	lease lease
	piece []byte // not read yet
	end   int64  // the position after piece
	known int64  // the bytes that this decoder has produced
	isEOF bool
	err   error
}

// open begins to read src. The caller must close u.
func (u *unpacker) open(c Codec, src []byte) {
	if c < None || c > Zstd {
		u.err = errCodec
		return
	}
	u.codec, u.src = c, src
	if u.need.window == 0 {
		u.need.window = decoderOf(c, src).window
	}
	u.acquire()
	u.rewind()
}

func (u *unpacker) acquire() {
	if u.codec != None || u.encoder.codec != None {
		decoder := toolKind{codec: u.codec, window: u.need.window}
		u.lease = shared.acquire(u.who, u.need.isSlow, decoder, u.encoder)
	}
	if d, hasBlocks := u.lease.decoder.decoder.(interface{ setInPieces(bool) }); hasBlocks {
		d.setInPieces(u.inPieces)
	}
}

// rewind goes back to the first byte.
func (u *unpacker) rewind() {
	if u.codec == None {
		u.piece, u.end, u.isEOF = u.src, int64(len(u.src)), true
		return
	}
	u.piece, u.end, u.known, u.isEOF = nil, 0, 0, false
	u.lease.decoder.decoder.reset(u.src)
}

func (u *unpacker) close() {
	if d := u.lease.decoder.decoder; d != nil {
		d.reset(nil) // an idle decoder must not keep the batch alive
	}
	shared.release(&u.lease)
}

// pos is the number of bytes read.
func (u *unpacker) pos() int64 { return u.end - int64(len(u.piece)) }

func (u *unpacker) fail(err error) {
	if u.piece = nil; u.err == nil {
		u.err = err
	}
}

// fill reports whether there is another byte, which is in piece then.
func (u *unpacker) fill() bool {
	for len(u.piece) == 0 && !u.isEOF && u.err == nil {
		u.decode()
	}
	return len(u.piece) > 0
}

func (u *unpacker) decode() {
	if u.known > quickBytes && !u.need.isSlow && u.mayMove() {
		if u.need.isSlow = true; !shared.trySlow(&u.lease) {
			u.restart()
		}
	}
	piece, err := u.lease.decoder.decoder.next()
	switch {
	case err == io.EOF:
		u.isEOF = true
	case err == errWindow && u.inPieces: // a block of s2 must go to its library
		u.inPieces = false
		u.restart()
	case err == errWindow:
		u.widen()
	case err != nil:
		u.fail(err)
	case u.who == producer && u.known > maxDecompressed:
		u.fail(fmt.Errorf("the batch decompresses to more than the limit of %d bytes%w",
			int64(maxDecompressed), silent{ErrTooLarge}))
	default:
		if u.known += int64(len(piece)); u.known > u.end {
			u.piece, u.end = piece[int64(len(piece))-(u.known-u.end):], u.known
		}
	}
}

func (u *unpacker) mayMove() bool { return u.who != trusted && u.encoder.codec == None }

// widen continues with a larger window, if the caller may have one.
func (u *unpacker) widen() {
	l := shared.currentLimits()
	most := [...]int{producer: l.window, worker: l.storedWindow, trusted: maxWindow}[u.who]
	claimed := u.claimedWindow()
	if u.need.window >= min(most, claimed) || u.encoder.codec != None {
		u.fail(fmt.Errorf("%w: its %v window has up to %d bytes, and the limit is %d",
			ErrMemory, u.codec, claimed, most))
		return
	}
	if u.need.window < l.window {
		most = l.window // a batch that a leader accepts never exceeds that
	}
	window := min(4*u.need.window, powerOfTwo(claimed), most)
	u.need = need{window: window, isSlow: u.who != trusted}
	u.restart()
}

// claimedWindow is the farthest that a match can reach in the present frame or block.
func (u *unpacker) claimedWindow() int {
	if d, isZstd := u.lease.decoder.decoder.(*zstdDecoder); isZstd {
		return int(d.frame.window())
	}
	return u.lease.decoder.decoder.(*snappyDecoder).size // no other fails with errWindow
}

// restart gets a decoder for the present need. decode skips what it produces a second time.
func (u *unpacker) restart() {
	u.close()
	u.acquire()
	u.known = 0
	u.lease.decoder.decoder.reset(u.src)
}

// checkEnd returns the first error. Unread bytes are one.
func (u *unpacker) checkEnd() error {
	if u.fill() {
		u.fail(errRecord)
	}
	return u.err
}

// next returns between 1 and n of the next bytes, valid until the next read; nil after an error.
func (u *unpacker) next(n int) []byte {
	if len(u.piece) == 0 && !u.fill() {
		u.fail(errRecord)
		return nil
	}
	n = min(n, len(u.piece))
	p := u.piece[:n:n]
	u.piece = u.piece[n:]
	return p
}

// feed calls f with the next n bytes, in pieces, until it reports false.
func (u *unpacker) feed(n int, f func([]byte) bool) {
	for n > 0 {
		p := u.next(n)
		if n -= len(p); p == nil || !f(p) {
			return
		}
	}
}

func (u *unpacker) skip(n int) { u.feed(n, func([]byte) bool { return true }) }

// appendTo appends the next n bytes. Memory grows with what comes, not with n.
func (u *unpacker) appendTo(dst []byte, n int) []byte {
	u.feed(n, func(p []byte) bool { dst = append(dst, p...); return true })
	return dst
}

// gatherVarint copies the bytes of a varint, which may lie in two pieces.
func (u *unpacker) gatherVarint(dst []byte) []byte {
	for len(dst) < binary.MaxVarintLen64 {
		p := u.next(1)
		if dst = append(dst, p...); p == nil || p[0] < 0x80 {
			break
		}
	}
	return dst
}

func (u *unpacker) varint() int32 {
	v, n := readVarint(u.piece)
	if u.piece = u.piece[n:]; n == 0 {
		var buf [binary.MaxVarintLen64]byte
		if v, n = readVarint(u.gatherVarint(buf[:0])); n == 0 {
			u.fail(errRecord)
		}
	}
	return v
}

func (u *unpacker) varlong() int64 {
	v, n := readVarlong(u.piece)
	if u.piece = u.piece[n:]; n == 0 {
		var buf [binary.MaxVarintLen64]byte
		if v, n = readVarlong(u.gatherVarint(buf[:0])); n == 0 {
			u.fail(errRecord)
		}
	}
	return v
}

// fieldSize reads the size of a key or a value; -1 for null.
func (u *unpacker) fieldSize() int { return u.checkSize(u.varint()) }

// legacyFieldSize is fieldSize in a message of version 0 or 1.
func (u *unpacker) legacyFieldSize() int {
	var buf [4]byte
	u.appendTo(buf[:0], len(buf))
	return u.checkSize(int32(binary.BigEndian.Uint32(buf[:])))
}

func (u *unpacker) checkSize(n int32) int {
	if n < -1 {
		u.fail(errRecord)
	}
	return int(max(n, -1))
}

// skipField passes a size and that many bytes. It reports whether the field is null.
func (u *unpacker) skipField() (isNull bool) {
	n := u.fieldSize()
	u.skip(n)
	return n < 0
}
