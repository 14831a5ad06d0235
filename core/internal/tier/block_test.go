package tier

import (
	"bytes"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// segmentOf returns a segment with a batch of two records at each offset, and where each begins.
func segmentOf(bases ...int64) (content []byte, s *remotelog.Segment, positions []int64) {
	for _, base := range bases {
		b := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
		b.Append(1000, nil, []byte("first"))
		b.Append(1001, nil, []byte("second"))
		batch := b.Build()
		batch.SetBaseOffset(base)
		batch.SetLeaderEpoch(3)
		positions = append(positions, int64(len(content)))
		content = append(content, batch...)
	}
	return content, &remotelog.Segment{
		Start: bases[0], End: bases[len(bases)-1] + 1, Size: int32(len(content)),
		Epochs: []remotelog.Epoch{{Epoch: 3, Start: bases[0]}},
	}, append(positions, int64(len(content)))
}

func verifyPart(content []byte, s *remotelog.Segment, b bounds) verified {
	return verify(content[b.pos:min(b.end+record.HeaderSize, int64(len(content)))], s, b)
}

func TestNoFlippedBitIsServed(t *testing.T) {
	content, s, at := segmentOf(1000, 1002, 1004, 1006, 1008, 1010, 1012, 1014)
	for name, b := range map[string]bounds{
		"whole":          {pos: 0, end: at[8], endsAtBatch: true, floor: 1000, indexed: -1},
		"by the index":   {pos: at[2], end: at[5], endsAtBatch: true, floor: -1, indexed: 1005},
		"one batch":      {pos: at[2], end: at[3], endsAtBatch: true, floor: -1, indexed: 1005},
		"after a block":  {pos: at[3], end: at[6] + 5, floor: 1006, indexed: -1},
		"the last batch": {pos: at[7], end: at[8], endsAtBatch: true, floor: -1, indexed: 1015},
	} {
		if v := verifyPart(content, s, b); v.err != nil || len(v.batches) == 0 {
			t.Fatalf("%s: intact bytes give %d batches, %v", name, len(v.batches), v.err)
		}
		for bit := range 8 * len(content) {
			corrupt := slices.Clone(content)
			corrupt[bit/8] ^= 1 << (bit % 8)
			v := verifyPart(corrupt, s, b)
			if len(v.batches) == 0 {
				continue
			}
			end := b.pos + int64(v.batches[len(v.batches)-1].end)
			if !bytes.Equal(corrupt[b.pos:end], content[b.pos:end]) {
				t.Errorf("%s: bit %d of byte %d is served", name, bit%8, bit/8)
			}
		}
	}
}

func TestBatchesBeforeACorruptOneAreServed(t *testing.T) {
	content, s, at := segmentOf(0, 2, 4, 6)
	content[at[3]-1] ^= 1
	v := verifyPart(content, s, bounds{end: at[4], endsAtBatch: true, indexed: -1})
	if len(v.batches) != 2 || v.err == nil {
		t.Errorf("%d batches, %v", len(v.batches), v.err)
	}
}

func TestGapsOfCompactionAreNoCorruption(t *testing.T) {
	content, s, at := segmentOf(10, 20, 22, 50)
	s.Start, s.End, s.Epochs[0].Start = 5, 70, 5
	v := verifyPart(content, s, bounds{end: at[4], endsAtBatch: true, floor: 5, indexed: -1})
	if len(v.batches) != 4 || v.err != nil {
		t.Errorf("%d batches, %v", len(v.batches), v.err)
	}
	v = verifyPart(content, s, bounds{pos: at[1], end: at[4], endsAtBatch: true, floor: -1, indexed: 23})
	if len(v.batches) != 3 || v.err != nil {
		t.Errorf("with the index of an old Kafka: %d batches, %v", len(v.batches), v.err)
	}
}

func TestBatchLargerThanTheBlockTellsItsSize(t *testing.T) {
	content, s, at := segmentOf(0, 2)
	v := verifyPart(content, s, bounds{end: 10, indexed: -1})
	if len(v.batches) != 0 || v.err != nil || v.firstSize != at[1] {
		t.Errorf("%+v, want the size %d", v, at[1])
	}
}

func TestKafkaRecordsNoEpochBelowTheLogStart(t *testing.T) {
	content, s, at := segmentOf(0, 2, 4)
	s.Epochs[0].Start = 4
	v := verifyPart(content, s, bounds{end: at[3], endsAtBatch: true, indexed: -1})
	if len(v.batches) != 3 || v.err != nil {
		t.Errorf("%d batches, %v", len(v.batches), v.err)
	}
}
