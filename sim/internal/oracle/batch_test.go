package oracle

import (
	"encoding/binary"
	"reflect"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// encode completes a batch with records, by franz-go's encoder.
func encode(h kmsg.RecordBatch, records ...kmsg.Record) Batch {
	var payload []byte
	for i, r := range records {
		r.OffsetDelta = int32(i)
		body := r.AppendTo(nil)[1:] // without its length, which is still 0
		payload = append(binary.AppendVarint(payload, int64(len(body))), body...)
	}
	h.Records = record.Codec(h.Attributes&codecBits).Compress(nil, payload)
	h.Magic, h.NumRecords = 2, int32(len(records))
	h.LastOffsetDelta = max(h.NumRecords-1, 0)
	h.Length = int32(headerSize - leaderEpochAt + len(h.Records))
	return h.AppendTo(nil)
}

func TestRecordsOfEachCodec(t *testing.T) {
	want := []Record{{7, 1000, []byte("k"), nil}, {8, 995, nil, []byte{}}}
	for codec := range int16(5) {
		b := encode(kmsg.RecordBatch{FirstOffset: 7, FirstTimestamp: 1000, Attributes: codec},
			kmsg.Record{Key: []byte("k")}, kmsg.Record{TimestampDelta64: -5, Value: []byte{}})
		if got, err := b.Records(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("codec %d: got %v, %v", codec, got, err)
		}
		if _, err := b[:len(b)-9].Records(); err == nil {
			t.Errorf("codec %d: a truncated batch was decoded", codec)
		}
	}
}

func TestBatchesEndBeforeATornOne(t *testing.T) {
	b := encode(kmsg.RecordBatch{}, kmsg.Record{Value: []byte("value")})
	var positions []int
	for position := range Batches([]byte(string(b) + string(b) + string(b[:len(b)-1]))) {
		positions = append(positions, position)
	}
	if !reflect.DeepEqual(positions, []int{0, len(b)}) {
		t.Errorf("positions %v", positions)
	}
}

func TestMarker(t *testing.T) {
	b := Batch(record.BuildMarker(3, 1, record.Marker{Commit: true, CoordinatorEpoch: 9}, 0))
	if m, ok := b.Marker(); !ok || m != (Marker{true, 9}) || b.ProducerID() != 3 {
		t.Errorf("got %v, %v of producer %d", m, ok, b.ProducerID())
	}
}
