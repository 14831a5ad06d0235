package record

import (
	"errors"
	"fmt"
)

// ErrTooLarge says that a payload decompresses to more than the limit.
var ErrTooLarge = errors.New("record: decompressed records too large")

// errCodec says that a codec is unknown or that its bytes are damaged.
var errCodec = errors.New("record: payload does not decompress")

// ErrMemory says that work on a batch needs more memory than SetMemory allows. The batch need not
// be corrupt.
var ErrMemory = errors.New("the batch needs more memory than memory.max.bytes allows")

// MaxUncompressed is a limit for Decompress that no ordinary batch reaches.
const MaxUncompressed = 64 << 20

// Codec is how a batch's records are compressed.
type Codec int8

// The codecs, as in a batch's attributes.
const (
	None Codec = iota
	Gzip
	Snappy
	Lz4
	Zstd
)

var codecNames = [...]string{"none", "gzip", "snappy", "lz4", "zstd"}

func (c Codec) String() string {
	if c < 0 || int(c) >= len(codecNames) {
		return fmt.Sprintf("codec %d", int8(c))
	}
	return codecNames[c]
}

// ParseCodec finds a codec by its name in a topic's compression.type; false for producer, which is none.
func ParseCodec(name string) (Codec, bool) {
	if name == "uncompressed" {
		return None, true
	}
	for c := Gzip; c <= Zstd; c++ {
		if codecNames[c] == name {
			return c, true
		}
	}
	return None, false
}

// Compress appends src, compressed, to dst. The codec must be known.
func (c Codec) Compress(dst, src []byte) []byte { return c.CompressLevel(dst, src, DefaultLevel) }

// DefaultLevel is the codec's own level.
const DefaultLevel = -1 << 31

// CompressLevel is Compress at a level, as Kafka counts them: gzip 1 to 9, lz4 1 to 17, zstd up to
// 22; others have none. The codecs here have fewer levels: the nearest is taken.
func (c Codec) CompressLevel(dst, src []byte, level int) []byte {
	if c == Snappy {
		return appendSnappy(dst, src)
	}
	l := shared.acquire(trusted, false, toolKind{}, encoderOf(c, level))
	defer shared.release(&l)
	p := newPacker(dst, l.encoder.encoder)
	p.write(src)
	return p.end()
}

// Decompress appends src, decompressed, to dst. Memory grows with the bytes that come out, never
// with a size that src claims and cannot fill; more than limit of them are ErrTooLarge.
func (c Codec) Decompress(dst, src []byte, limit int) ([]byte, error) {
	u := unpacker{who: trusted}
	u.open(c, src)
	defer u.close()
	for u.fill() {
		if u.pos()+int64(len(u.piece)) > int64(limit) {
			return dst, ErrTooLarge
		}
		dst, u.piece = append(dst, u.piece...), nil
	}
	return dst, u.err
}
