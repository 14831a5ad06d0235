package sweep

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/record/legacytest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func produce(d *draw, req *kmsg.ProduceRequest) {
	if req.Acks == 0 {
		req.Acks = 1 // every request of the sweep is to get a response
	}
	inTransaction := d.last != nil && d.last.Body.Key() == kmsg.AddPartitionsToTxn.Int16()
	if inTransaction {
		req.TransactionID = kmsg.StringPtr(transactional)
	}
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			o := record.BatchOptions{LeaderEpoch: -1, ProducerID: record.NoProducerID}
			if m := &d.memory; inTransaction && t.Topic == stableTopic {
				o.ProducerID, o.ProducerEpoch = m.producerID, int16(m.producerEpoch)
				o.Transactional, o.BaseSequence = true, m.sequences[p.Partition]
				m.sequences[p.Partition] += batchRecords
			}
			if p.Records = d.batch(o); d.spoil(3) {
				p.Records, d.invalid = d.invalidBatch(o), append(d.invalid, p)
			}
		}
	}
}

const batchRecords = 2

func (d *draw) batch(o record.BatchOptions) []byte {
	b := record.NewBuilder(nil, o)
	b.Append(d.view.UnixMilli, []byte("k"), []byte(scratch))
	b.Append(d.view.UnixMilli, []byte("k"), nil, record.RecordHeader{Key: []byte("h")})
	return b.Build()
}

// Positions in a batch of format 2.
const (
	positionCRC        = 17
	positionAttributes = 21
	positionLastDelta  = 23
	positionCount      = 57
)

// invalidBatch returns bytes that a leader must not append.
func (d *draw) invalidBatch(o record.BatchOptions) []byte {
	b := d.batch(o)
	switch d.rand.IntN(12) {
	case 0:
		return nil
	case 1:
		return b[:len(b)-1-d.rand.IntN(len(b)-1)]
	case 2:
		b[len(b)-1]++ // the checksum does not match
		return b
	case 3:
		return append(b, b...) // one batch is allowed
	case 4, 5: // brokers read formats 0 and 1 from old disks, but do not accept them
		set := legacytest.Set{Magic: int8(d.rand.IntN(2))}
		return set.Append(nil, legacytest.Message{Timestamp: d.view.UnixMilli, Value: b})
	case 6:
		b[positionAttributes+1] |= 0x20 // a control batch
	case 7:
		b[positionAttributes+1] |= pick[byte](d, 1, 2, 3, 4, 7) // a codec, but no compression
	case 8:
		b[positionCount+3]++
	case 9:
		b[positionLastDelta+3]++
	case 10:
		b[record.HeaderSize] += 2 // the first record's length
	case 11:
		b[len(b)-1] = 2 // the last header has a value of one byte, which is missing
	}
	sum := crc32.Checksum(b[positionAttributes:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(b[positionCRC:], sum)
	return b
}

// fetch asks as a consumer, without an incremental session.
func fetch(d *draw, req *kmsg.FetchRequest) {
	req.ReplicaID, req.SessionID, req.SessionEpoch = -1, 0, pick[int32](d, -1, -1, 0, 1)
	req.ReplicaState.Default()
	if d.oneIn(8) {
		fetchMetadataLog(d, req)
	}
}

// deleteRecords deletes nothing, or asks for an offset beyond the log.
func deleteRecords(d *draw, req *kmsg.DeleteRecordsRequest) {
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			p := &req.Topics[i].Partitions[j]
			if p.Offset = 0; d.spoil(3) {
				p.Offset, d.invalid = pick[int64](d, -2, 1<<40), append(d.invalid, p)
			}
		}
	}
}

func alterLogDirs(d *draw, req *kmsg.AlterReplicaLogDirsRequest) {
	for i := range req.Dirs {
		req.Dirs[i].Dir = pick(d, "d0", "d1", "/missing", "")
	}
}
