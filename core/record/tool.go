package record

import (
	"bytes"
	"errors"
	"io"
	"math/bits"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// tool is a decoder or an encoder. None starts a goroutine, and none lets the bytes of one use
// show in another's.
type tool struct {
	kind    toolKind
	decoder decoder
	encoder encoder
}

// toolKind determines a tool's memory. The codec None needs no tool.
type toolKind struct {
	codec   Codec
	encodes bool
	level   int // of an encoder, as its library counts
	window  int // a power of two, in bytes
}

// decoder decompresses a payload in pieces.
type decoder interface {
	reset(src []byte)
	// next returns a piece, which may be empty and is valid until the next call. It fails with
	// io.EOF, errWindow or errCodec.
	next() ([]byte, error)
}

// errWindow says that a payload needs a decoder with a larger window.
var errWindow = errors.New("record: the window is too small")

type encoder interface {
	io.WriteCloser
	Reset(io.Writer)
}

const (
	pieceSize = 32 << 10
	// leastWindow holds a block of zstd, and the reach of lz4 with a block of Java's.
	leastWindow = 128 << 10
	// firstWindow is tried first with any budget: the window of zstd's default level.
	firstWindow = 2 << 20
	// encoderWindow holds a whole batch of the default size.
	encoderWindow = 1 << 20
	// decoderState is the memory of a zstd decoder without its window.
	decoderState = 768 << 10
)

// cost is the tool's memory in bytes. A test compares it with what the libraries allocate.
func (k toolKind) cost() int {
	switch {
	case k.codec == None:
		return 0
	case k.encodes && k.codec == Zstd:
		tables := [...]int{zstd.SpeedFastest: 1, zstd.SpeedDefault: 2,
			zstd.SpeedBetterCompression: 5, zstd.SpeedBestCompression: 35}
		return k.window + tables[k.level]<<20 + 512<<10
	case k.encodes:
		return [...]int{Gzip: 1280 << 10, Snappy: 512 << 10, Lz4: 1536 << 10}[k.codec]
	case k.codec == Gzip:
		return 128 << 10
	case k.codec == Zstd:
		return k.window + decoderState
	}
	return historySize(k.window)
}

// decoderOf is the first decoder to try for src. Its window is small, whatever src claims.
func decoderOf(c Codec, src []byte) toolKind {
	wanted, most := 0, encoderWindow
	switch c {
	case Snappy:
		if _, _, size, ok := cutSnappyBlock(unframeSnappy(src)); ok {
			wanted = size
		}
	case Lz4:
		f, _, _ := cutLz4Header(src)
		wanted = min(f.blockSize, maxLz4Ratio*min(len(src), most))
	case Zstd:
		f, _, _ := cutZstdFrame(src)
		wanted, most = int(min(f.window(), maxWindow)), firstWindow
	}
	if wanted > most {
		wanted = min(wanted, max(most, shared.currentLimits().first))
	}
	return toolKind{codec: c, window: powerOfTwo(max(wanted, leastWindow))}
}

// powerOfTwo rounds n up.
func powerOfTwo(n int) int { return 1 << bits.Len(uint(n-1)) }

func newDecoder(k toolKind) decoder {
	switch k.codec {
	case Gzip:
		return &gzipDecoder{buf: make([]byte, pieceSize)}
	case Snappy:
		return &snappyDecoder{history: newHistory(k.window)}
	case Lz4:
		return &lz4Decoder{history: newHistory(k.window)}
	}
	return newZstdDecoder(k.window)
}

type gzipDecoder struct {
	src bytes.Reader
	z   gzip.Reader
	buf []byte
	err error
}

func (d *gzipDecoder) reset(src []byte) {
	d.src.Reset(src)
	if d.err = nil; len(src) == 0 || d.z.Reset(&d.src) != nil {
		d.err = errCodec
	}
}

func (d *gzipDecoder) next() ([]byte, error) {
	if d.err != nil {
		return nil, d.err
	}
	n, err := d.z.Read(d.buf)
	if d.err = err; err != nil && err != io.EOF {
		return nil, errCodec
	}
	return d.buf[:n], nil
}

// zstdEncoder is that of the default level.
var zstdEncoder = toolKind{
	codec: Zstd, encodes: true, level: int(zstd.SpeedDefault), window: encoderWindow,
}

// lz4Default is Kafka's default level, which is its fast one.
const lz4Default = 9

// encoderOf is the encoder for a level of Kafka's. The codec must be known. The high levels of
// zstd have large tables, so they give way to the highest level that the workspace allows.
func encoderOf(c Codec, level int) toolKind {
	k := toolKind{codec: c, encodes: true}
	switch {
	case c < None || c > Zstd:
		panic("record: compress with " + c.String())
	case c == Gzip:
		if k.level = level; level < gzip.BestSpeed || level > gzip.BestCompression {
			k.level = gzip.DefaultCompression
		}
	case c == Lz4 && level != DefaultLevel && level != lz4Default:
		k.level = int(lz4.Level1) << (max(1, min(level, 9)) - 1)
	case c == Zstd:
		if k = zstdEncoder; level != DefaultLevel {
			// The library's last level has no entry in cost's table, and is up to 40 times slower.
			k.level = int(min(zstd.EncoderLevelFromZstd(level), zstd.SpeedBestCompression))
		}
		for k.level > int(zstd.SpeedDefault) && k.cost() > shared.currentLimits().encoder {
			k.level--
		}
	}
	return k
}

func newEncoder(k toolKind) (e encoder) {
	var err error
	switch k.codec {
	case Gzip:
		e, err = gzip.NewWriterLevel(nil, k.level)
	case Snappy:
		e = new(snappyWriter)
	case Lz4:
		w := lz4.NewWriter(nil)
		e, err = w, w.Apply(lz4.BlockSizeOption(lz4.Block64Kb),
			lz4.CompressionLevelOption(lz4.CompressionLevel(k.level)))
	case Zstd:
		e, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true),
			zstd.WithZeroFrames(true), zstd.WithWindowSize(k.window),
			zstd.WithEncoderLevel(zstd.EncoderLevel(k.level)))
	}
	if err != nil {
		panic(err) // the options are wrong
	}
	return e
}
