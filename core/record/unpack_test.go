package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kerr"
)

var compressing = []Codec{Gzip, Snappy, Lz4, Zstd}

// largeBatch has records of a mebibyte each, key, value and header, and compresses well.
func largeBatch(codec Codec, records int) Batch {
	value := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	var plain []byte
	for i := range records {
		r := Record{OffsetDelta: int32(i), TimestampDelta: int64(i), Key: []byte{byte(i)}, Value: value, Headers: []RecordHeader{{Key: []byte("h")}}}
		plain = appendRecord(plain, &r)
	}
	l := shared.acquire(trusted, false, toolKind{}, encoderOf(codec, DefaultLevel))
	defer shared.release(&l)
	p := newPacker(clone(sample(None))[:HeaderSize], l.encoder.encoder)
	p.write(plain)
	b := Batch(p.end())
	binary.BigEndian.PutUint32(b[posLastOffsetDelta:], uint32(records-1))
	b.seal(int16(codec), 100, 100+int64(records)-1, int32(records))
	return b
}

func TestABatchOfAnySizeIsTakenAndCostsNoMemory(t *testing.T) {
	for _, codec := range compressing {
		b := largeBatch(codec, 40)
		var facts ProduceFacts
		took := allocated(func() {
			var err error
			if facts, err = InspectProduce(b); err != nil {
				t.Errorf("%v: %v", codec, err)
			}
		})
		if took > 32<<20 {
			t.Errorf("%v: %d MiB were taken for %d KiB", codec, took>>20, len(b)>>10)
		}
		if facts.Earliest != 100 || facts.Latest != 139 || facts.Keyless || facts.Largest < 1<<20 || !facts.IsCompressed {
			t.Errorf("%v: %+v", codec, facts)
		}
	}
}

func TestLargeBatchesAreReadAndCompactedPieceByPiece(t *testing.T) {
	for _, codec := range compressing {
		b, s := largeBatch(codec, 6), Sieve{}
		kept, _, err := s.Sift(b, func(r Record) bool { return r.OffsetDelta%2 == 0 })
		if err != nil || kept != 3 {
			t.Fatalf("%v: %d records, %v", codec, kept, err)
		}
		out, n := Batch(s.AppendKept(nil, b, NoDeleteHorizon)), int32(0)
		err = out.Each(nil, func(r Record) error {
			if r.OffsetDelta != n || len(r.Value) != 1<<20 || len(r.Key) != 1 || len(r.Headers) != 1 {
				t.Fatalf("%v: %d in place of %d", codec, r.OffsetDelta, n)
			}
			n += 2
			return nil
		})
		if err != nil || n != 6 || !out.CheckCRC() {
			t.Errorf("%v: %d, %v", codec, n, err)
		}
	}
}

func TestLargeBatchesAreCompressedAnewPieceByPiece(t *testing.T) {
	for i, from := range compressing {
		r := ProduceRules{Recompress: true, Codec: compressing[(i+1)%len(compressing)], Level: DefaultLevel}
		b, _, err := r.Apply(largeBatch(from, 5), ProduceFacts{}, 0, "t-0")
		if err != nil || b.Codec() != r.Codec {
			t.Fatalf("%v to %v: %v", from, r.Codec, err)
		}
		if facts, err := InspectProduce(b); err != nil || facts.Latest != 104 {
			t.Errorf("%v to %v: %+v, %v", from, r.Codec, facts, err)
		}
	}
	r := ProduceRules{Recompress: true, Level: DefaultLevel, MaxBatch: 1 << 20}
	if _, _, err := r.Apply(largeBatch(Lz4, 5), ProduceFacts{}, 0, "t-0"); err != kerr.MessageTooLarge {
		t.Errorf("unpacked: %v", err)
	}
}

func TestATopicLimitsItsRecordsDecompressed(t *testing.T) {
	r := ProduceRules{MaxRecord: 1 << 20}
	for _, c := range []struct {
		facts ProduceFacts
		want  bool
	}{
		{ProduceFacts{IsCompressed: true, Largest: 1 << 20}, false},
		{ProduceFacts{IsCompressed: true, Largest: 1<<20 + 1}, true},
		{ProduceFacts{Largest: 1<<20 + 1}, false},
	} {
		_, _, err := r.Apply(sample(Gzip), c.facts, 0, "t-0")
		if r.Demands(sample(Gzip), c.facts, 0) != c.want || errors.Is(err, kerr.InvalidRecord) != c.want {
			t.Errorf("%+v: %v", c.facts, err)
		}
	}
}

// Java's producers do not tell zstd how much comes, and at level 22 it asks for a window of 128 MiB then.
func TestZstdWindowsOfAllLevelsAreTaken(t *testing.T) {
	var packed bytes.Buffer
	e, err := zstd.NewWriter(&packed, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(maxWindow))
	if err != nil {
		t.Fatal(err)
	}
	if _, err = e.Write(sample(None).Payload()); err != nil || e.Flush() != nil || e.Close() != nil {
		t.Fatal(err)
	}
	b := append(clone(sample(Zstd))[:HeaderSize], packed.Bytes()...)
	b.setCRC()
	took := allocated(func() { err = ValidateProduce(b) })
	if err != nil || took > 1<<20 {
		t.Errorf("%v, %d KiB were taken", err, took>>10)
	}
}

// crumbs is a decoder that returns its input in pieces of one size.
type crumbs struct {
	rest []byte
	size int
}

func (c *crumbs) reset(src []byte) { c.rest = src }

func (c *crumbs) next() (piece []byte, err error) {
	if len(c.rest) == 0 {
		return nil, io.EOF
	}
	n := min(c.size, len(c.rest))
	piece, c.rest = c.rest[:n], c.rest[n:]
	return piece, nil
}

// What is read piece by piece is judged as what is read whole.
func FuzzPieces(f *testing.F) {
	f.Add([]byte(sample(None).Payload()), int32(2), byte(Gzip))
	f.Add([]byte(largeBatch(None, 1).Payload()[:100]), int32(1), byte(Zstd))
	f.Add([]byte{}, int32(-45), byte(Gzip))
	f.Fuzz(func(t *testing.T, records []byte, count int32, codec byte) {
		c := compressing[int(codec)%len(compressing)]
		b := append(clone(sample(c))[:HeaderSize], c.Compress(nil, records)...)
		b.seal(int16(c), 100, 100, count%100)
		whole, err := b.inspectRecords(records)
		u := unpacker{lease: lease{decoder: tool{decoder: &crumbs{records, 1 + int(codec)/4}}}}
		pieces, other := b.inspectPieces(&u)
		if (err == nil) != (other == nil) || err == nil && whole != pieces {
			t.Fatalf("%v: %+v, %v; piece by piece %+v, %v", c, whole, err, pieces, other)
		}
		if err != nil {
			return
		}
		n, want := 0, int(max(b.Count(), 0)) // a batch whose header counts below 0 is refused before its records are read
		if err := b.Each(nil, func(Record) error { n++; return nil }); err != nil || n != want {
			t.Fatalf("%v: %d of %d records, %v", c, n, want, err)
		}
	})
}
