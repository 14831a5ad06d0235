package record

import (
	"encoding/binary"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// packer compresses records that come one after the other. What is small is compressed at once, by Codec.CompressLevel;
// more than that piece by piece, so that it is never in memory whole.
type packer struct {
	codec Codec
	level int
	out   appender
	buf   []byte // not compressed yet
	w     io.WriteCloser
}

// add appends to the records by f, which appends to what it gets.
func (p *packer) add(f func(dst []byte) []byte) {
	if p.codec == None {
		p.out.b = f(p.out.b)
		return
	}
	if p.buf = f(p.buf); len(p.buf) > wholeLimit {
		if p.w == nil {
			p.w = p.codec.writer(&p.out, p.level)
		}
		p.flush()
	}
}

func (p *packer) flush() {
	p.w.Write(p.buf) // cannot fail: an appender does not
	p.buf = p.buf[:0]
}

// end returns all that is compressed, behind what out began with.
func (p *packer) end() []byte {
	switch {
	case p.codec == None:
	case p.w == nil:
		p.out.b = p.codec.CompressLevel(p.out.b, p.buf, p.level)
	default:
		p.flush()
		p.w.Close()
	}
	return p.out.b
}

// writer compresses what is written to it. None of the encoders starts a goroutine.
func (c Codec) writer(to io.Writer, level int) io.WriteCloser {
	switch c {
	case Gzip:
		if level < gzip.BestSpeed || level > gzip.BestCompression {
			level = gzip.DefaultCompression
		}
		w, _ := gzip.NewWriterLevel(to, level) // the level is one
		return w
	case Lz4:
		if level == DefaultLevel || level == lz4Default {
			return lz4.NewWriter(to)
		}
		return newLz4Writer(to, max(1, min(level, 9)))
	case Snappy:
		return &snappyWriter{to: to}
	case Zstd:
		options := []zstd.EOption{zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true), zstd.WithWindowSize(usualWindow)}
		if level != DefaultLevel {
			options = append(options, zstd.WithEncoderLevel(zstd.EncoderLevelFromZstd(level)))
		}
		w, err := zstd.NewWriter(to, options...)
		if err != nil {
			panic(err) // the options are wrong
		}
		return w
	}
	panic("record: compress with " + c.String())
}

// snappyWriter writes blocks as Java's snappy streams do.
type snappyWriter struct {
	to    io.Writer
	begun bool
}

const (
	snappyBlock    = 32 << 10
	xerialVersions = "\x00\x00\x00\x01\x00\x00\x00\x01" // its own, and the least that can read it
)

func (w *snappyWriter) Write(p []byte) (int, error) {
	if !w.begun {
		w.begun = true
		w.to.Write(append(xerialMagic[:len(xerialMagic):len(xerialMagic)], xerialVersions...))
	}
	for rest := p; len(rest) > 0; {
		n := min(len(rest), snappyBlock)
		block := appendSnappy(nil, rest[:n])
		w.to.Write(binary.BigEndian.AppendUint32(nil, uint32(len(block))))
		w.to.Write(block)
		rest = rest[n:]
	}
	return len(p), nil
}

func (w *snappyWriter) Close() error { return nil }
