package record

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
)

func TestSkimmingInPiecesYieldsTheSameKeysAndNulls(t *testing.T) {
	for codec := None; codec <= Zstd; codec++ {
		builder := NewBuilder(nil, BatchOptions{Codec: codec, ProducerID: NoProducerID})
		builder.Append(1, nil, []byte{})
		builder.Append(2, []byte{}, nil, RecordHeader{Key: []byte("h")})
		builder.Append(3, bytes.Repeat([]byte("key"), 50), bytes.Repeat([]byte("v"), 500))
		batch := builder.Build()
		skim := func(s *Scratch) (all []string) {
			err := batch.Skim(s, 100, func(r Record) error {
				all = append(all, fmt.Sprint(r.OffsetDelta, r.Key, r.Key == nil, r.Value == nil))
				return nil
			})
			if err != nil || len(all) != 3 {
				t.Fatalf("%v: %d records, %v", codec, len(all), err)
			}
			return all
		}
		if got, want := skim(&Scratch{InPieces: true}), skim(&Scratch{}); !slices.Equal(got, want) {
			t.Errorf("%v: got %q, want %q", codec, got, want)
		}
	}
}
