package main

import (
	"bytes"
	"errors"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kgo"
)

// decompressor is the libraries that lockstepd uses too, with a buffer for a whole batch.
type decompressor struct {
	src  bytes.Reader
	gzip gzip.Reader
	lz4  *lz4.Reader
	zstd *zstd.Decoder
	buf  []byte
}

var decompressors = sync.Pool{New: func() any {
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	must("zstd", err)
	return &decompressor{lz4: lz4.NewReader(nil), zstd: z, buf: make([]byte, 4*mib)}
}}

// run decompresses records and discards them.
func (d *decompressor) run(codec kgo.CompressionCodecType, records []byte) (err error) {
	d.src.Reset(records)
	switch codec {
	case kgo.CodecGzip:
		err = errors.Join(d.gzip.Reset(&d.src), d.drain(&d.gzip))
	case kgo.CodecSnappy:
		_, err = s2.Decode(d.buf, records)
	case kgo.CodecLz4:
		d.lz4.Reset(&d.src)
		err = d.drain(d.lz4)
	case kgo.CodecZstd:
		_, err = d.zstd.DecodeAll(records, d.buf[:0])
	}
	return err
}

func (d *decompressor) drain(r io.Reader) (err error) {
	for err == nil {
		_, err = r.Read(d.buf)
	}
	if err == io.EOF {
		return nil
	}
	return err
}
