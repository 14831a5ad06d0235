package record

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

// withDeltas returns a copy of a batch in which all records have one offset delta.
func withDeltas(b Batch, delta int32) Batch {
	var records []byte
	b.Each(nil, func(r Record) error {
		r.OffsetDelta = delta
		records = appendRecord(records, &r)
		return nil
	})
	out := Batch(b.Codec().Compress(clone(b)[:HeaderSize], records))
	out.seal(b.Attributes(), b.BaseTimestamp(), b.MaxTimestamp(), b.Count())
	return out
}

func applied(t *testing.T, r ProduceRules, b Batch) (Batch, error) {
	t.Helper()
	f, err := InspectProduce(b)
	if err != nil || !r.Demands(b, f, 0) {
		t.Fatalf("%v: the batch is rejected, or appended as it is: %v", b.Codec(), err)
	}
	b, _, err = r.Apply(b, f, 0, "t-0")
	return b, err
}

func TestWrongOffsetDeltasAreRenumbered(t *testing.T) {
	batches := []Batch{largeBatch(Lz4, 5)}
	for _, codec := range allCodecs {
		batches = append(batches, sample(codec))
	}
	for _, want := range batches {
		for _, delta := range []int32{0, -1, 1 << 20} {
			got, err := applied(t, ProduceRules{}, withDeltas(want, delta))
			if !bytes.Equal(got, want) {
				t.Errorf("%v with deltas of %d is not restored: %v", want.Codec(), delta, err)
			}
		}
	}
}

func TestRenumberingFollowsTheTopicsCodecAndSizeLimit(t *testing.T) {
	r := ProduceRules{Recompress: true, Codec: None, MaxBatch: 1000}
	if got, err := applied(t, r, withDeltas(sample(Gzip), 0)); !bytes.Equal(got, sample(None)) {
		t.Errorf("got %x, %v", got, err)
	}
	if _, err := applied(t, r, withDeltas(largeBatch(Lz4, 2), 0)); err != kerr.MessageTooLarge {
		t.Errorf("a batch of 2 MiB: %v", err)
	}
}
