package record

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/pierrec/lz4/v4"
)

func TestSkimmingInPiecesYieldsTheSameKeysAndNulls(t *testing.T) {
	for codec := None; codec <= Zstd; codec++ {
		builder := NewBuilder(nil, BatchOptions{Codec: codec, ProducerID: NoProducerID})
		builder.Append(1, nil, []byte{})
		builder.Append(2, []byte{}, nil, RecordHeader{Key: []byte("h")})
		builder.Append(3, bytes.Repeat([]byte("key"), 50), bytes.Repeat([]byte("v"), 500))
		batch := builder.Build()
		skim := func(limit int) (all []string) {
			err := batch.Skim(nil, limit, func(r Record) error {
				if limit > 0 && len(r.Key) > 0 {
					sum := sha256.Sum256(r.Key)
					r.Key = sum[:]
				}
				all = append(all, fmt.Sprint(r.OffsetDelta, r.Key, r.Key == nil, r.Value == nil))
				return nil
			})
			if err != nil || len(all) != 3 {
				t.Fatalf("%v: %d records, %v", codec, len(all), err)
			}
			return all
		}
		if got, want := skim(0), skim(1000); !slices.Equal(got, want) {
			t.Errorf("%v: got %q, want %q", codec, got, want)
		}
	}
}

// The piecewise decoders accept the same blocks as the libraries, and yield the same bytes.
func FuzzBlocks(f *testing.F) {
	for seed := range uint64(4) {
		src := bytes.Repeat(text(seed, 40<<seed), 3)
		block := make([]byte, lz4.CompressBlockBound(len(src)))
		n, _ := lz4.CompressBlock(src, block, nil)
		f.Add(true, block[:n])
		f.Add(false, s2.EncodeSnappy(nil, src))
		//lint:ignore SA1019 a client can send such a block
		f.Add(false, s2.Encode(nil, src))
	}
	f.Fuzz(func(t *testing.T, isLz4 bool, block []byte) {
		const header = "\x04\x22\x4d\x18\x60\x40\x82" // blocks of 64 KiB, no checksums
		if isLz4 && len(block) > 0 {
			frame := binary.LittleEndian.AppendUint32([]byte(header), uint32(len(block)))
			compareWithLibrary(t, Lz4, slices.Concat(frame, block, make([]byte, 4)), true)
		} else if size, err := s2.DecodedLen(block); err == nil && size <= 1<<20 {
			compareWithLibrary(t, Snappy, block, true)
		}
	})
}
