package oracle

import (
	"bytes"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// decompress returns the records of a batch with the codec in its attributes. It sets up a decoder
// for each call: internal topics and markers, which the checkers decode, are rarely compressed.
func decompress(codec byte, payload []byte) ([]byte, error) {
	switch codec {
	case 0:
		return payload, nil
	case 1:
		z, err := gzip.NewReader(bytes.NewReader(payload))
		if err != nil {
			return nil, err
		}
		return io.ReadAll(z)
	case 2:
		return decompressSnappy(payload)
	case 3:
		return io.ReadAll(lz4.NewReader(bytes.NewReader(payload)))
	case 4:
		z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		defer z.Close()
		return z.DecodeAll(payload, nil)
	}
	return nil, fmt.Errorf("unknown codec %d", codec)
}

// decompressSnappy accepts one raw block, or the blocks in the framing of the Java client.
func decompressSnappy(payload []byte) (all []byte, err error) {
	framed, isFramed := bytes.CutPrefix(payload, []byte("\x82SNAPPY\x00"))
	if !isFramed {
		return s2.Decode(nil, payload)
	}
	in := reader{rest: framed}
	in.take(8) // two version numbers
	for len(in.rest) > 0 {
		block, err := s2.Decode(nil, in.take(int(in.int(4))))
		if err != nil {
			return nil, err
		}
		all = append(all, block...)
	}
	if in.failed {
		return nil, errMalformed
	}
	return all, nil
}
