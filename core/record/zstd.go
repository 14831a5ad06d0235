package record

import (
	"io"
	"math/bits"

	"github.com/klauspost/compress/zstd"
)

// Zstd's frames (RFC 8878): after a frame's header come blocks, each after three bytes that hold
// whether it is the last, its kind and its size; a checksum may end the frame.
const (
	blockHeader = 3
	blockRLE    = 1         // one byte, to be repeated size times
	blockCoded  = 2         // size bytes, compressed
	maxBlock    = 128 << 10 // what a block may hold
)

// zstdDecoder reads frames with at most its own window, whatever they ask for. Producers ask for
// the window of their level, up to 128 MiB, also if no match reaches that far.
type zstdDecoder struct {
	z      *zstd.Decoder
	window int
	buf    []byte
	rest   []byte // the frames after this one

	frame    zstdFrame
	inFrame  bool
	produced uint64 // by this frame
}

func newZstdDecoder(window int) *zstdDecoder {
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(uint64(window)))
	if err != nil {
		panic(err) // the options are wrong
	}
	return &zstdDecoder{z: z, window: window, buf: make([]byte, pieceSize)}
}

func (d *zstdDecoder) reset(src []byte) { d.rest, d.frame, d.inFrame = src, zstdFrame{}, false }

func (d *zstdDecoder) next() ([]byte, error) {
	if !d.inFrame {
		return nil, d.beginFrame()
	}
	n, err := d.z.Read(d.buf)
	d.produced += uint64(n)
	h := &d.frame.Header
	switch {
	case err == nil:
	case err == io.EOF && (!h.HasFCS || h.FrameContentSize == d.produced):
		d.inFrame = false
	case d.frame.window() > uint64(d.window) && d.produced+maxBlock > uint64(d.window):
		return nil, errWindow // or the frame is corrupt, which a larger window will show
	default:
		return nil, errCodec
	}
	return d.buf[:n], nil
}

func (d *zstdDecoder) beginFrame() error {
	if len(d.rest) == 0 {
		return io.EOF
	}
	var ok bool
	if d.frame, d.rest, ok = cutZstdFrame(d.rest); !ok {
		return errCodec
	}
	if max(d.frame.WindowSize, d.frame.window()) > uint64(d.window) {
		d.frame.narrow(d.window)
	}
	d.inFrame, d.produced = true, 0
	if d.z.Reset(&d.frame) != nil {
		return errCodec
	}
	return nil
}

// zstdFrame is one frame, and a reader of its bytes.
type zstdFrame struct {
	zstd.Header
	held       uint64 // the most bytes that it can decompress to
	head, body []byte
	narrowed   [6]byte // memory for another head
}

// cutZstdFrame cuts the first frame off src. It is not ok if it claims more than its blocks hold.
func cutZstdFrame(src []byte) (f zstdFrame, rest []byte, ok bool) {
	if f.Decode(src) != nil || f.Skippable || f.DictionaryID != 0 || f.WindowSize > maxWindow {
		return f, nil, false
	}
	f.head, src = src[:f.HeaderSize], src[f.HeaderSize:]
	held, size, ok := frameBounds(src)
	if f.HasCheckSum {
		size += 4
	}
	if !ok || size > len(src) || f.HasFCS && f.FrameContentSize > held {
		return f, nil, false
	}
	if f.held = held; f.HasFCS {
		f.held = f.FrameContentSize
	}
	f.body = src[:size]
	return f, src[size:], f.window() <= maxWindow
}

// window is the farthest that a match of the frame can reach.
func (f *zstdFrame) window() uint64 {
	if f.SingleSegment {
		return f.held
	}
	return min(f.WindowSize, f.held)
}

// narrow gives the frame a header that asks for a window, a power of two, and has no content size.
func (f *zstdFrame) narrow(window int) {
	const magicSize, checksumFlag, leastWindowBits = 4, 1 << 2, 10
	exponent := bits.TrailingZeros(uint(window)) - leastWindowBits
	flags := f.head[magicSize] & checksumFlag
	f.head = append(append(f.narrowed[:0], f.head[:magicSize]...), flags, byte(exponent<<3))
}

func (f *zstdFrame) Read(p []byte) (int, error) {
	if len(f.head)+len(f.body) == 0 {
		return 0, io.EOF
	}
	n := copy(p, f.head)
	m := copy(p[n:], f.body)
	f.head, f.body = f.head[n:], f.body[m:]
	return n + m, nil
}

// frameBounds walks a frame's blocks: they hold at most held bytes and take size.
func frameBounds(p []byte) (held uint64, size int, ok bool) {
	for {
		if len(p)-size < blockHeader {
			return 0, 0, false
		}
		h := int(p[size]) | int(p[size+1])<<8 | int(p[size+2])<<16
		last, kind, n := h&1 == 1, h>>1&3, h>>3
		size += blockHeader
		switch kind {
		case blockRLE:
			held += uint64(n)
			n = 1
		case blockCoded:
			held += maxBlock
		default:
			held += uint64(n)
		}
		if n > len(p)-size {
			return 0, 0, false
		}
		size += n
		if last {
			return held, size, true
		}
	}
}
