package tier

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// imageOffsetHeader is a header of the records that this broker writes; Apache Kafka ignores it.
// Its value is the writer's offset in the cluster's metadata log, at which the topic existed. A
// broker that has reached this offset and does not know the topic knows that it was deleted.
const imageOffsetHeader = "lockstep.metadata.offset"

// markedHeader is an empty header that says that the cluster's store has had its marker.
const markedHeader = "lockstep.store.marked"

// logStartHeader has an offset below which the records of a segment are deleted; see logstart.go.
const logStartHeader = "lockstep.log.start.offset"

// abortedHeader has outcomes.aborted, in the first record of a segment.
const abortedHeader = "lockstep.aborted.producers"

// entry is a record of the metadata topic.
type entry struct {
	offset      int64
	record      remotelog.Record
	imageOffset int64 // see imageOffsetHeader; 0: none
	logStart    int64 // see logStartHeader; 0: none
	outcomes    outcomes
	isMarked    bool // see markedHeader
}

// encodeEntries returns a batch of records. imageOffset is 0 if the topic does not exist.
func encodeEntries(
	records []remotelog.Record, imageOffset, nowMs int64, headers ...record.RecordHeader,
) record.Batch {
	if imageOffset > 0 {
		value := binary.BigEndian.AppendUint64(nil, uint64(imageOffset))
		headers = append(headers, record.RecordHeader{Key: []byte(imageOffsetHeader), Value: value})
	}
	headers = append(headers, record.RecordHeader{Key: []byte(markedHeader)})
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID, LeaderEpoch: -1})
	for i := range records {
		b.Append(nowMs, nil, records[i].Marshal(), headers...)
	}
	return b.Build()
}

// entries are the decoded records of a fetch.
type entries struct {
	all       []entry
	next      int64 // the offset after the last whole batch
	lastEpoch int32 // of that batch
	skipped   error // why the last unreadable record was skipped
}

// maxRecord is more than the record of any segment takes. Clients can write to the topic too.
const maxRecord = 1 << 20

// decodeEntries decodes the records from offset on. It runs off the loop.
func decodeEntries(batches []byte, offset int64) (entries, error) {
	d := entries{next: offset, lastEpoch: -1}
	var scratch record.Scratch
	for len(batches) > 0 {
		b, rest, err := record.Parse(batches)
		if errors.Is(err, record.ErrShort) {
			break
		}
		if err != nil || !b.CheckCRC() {
			return entries{}, fmt.Errorf("the batch at offset %d is corrupt", d.next)
		}
		if !b.IsControl() {
			err = b.Skim(&scratch, maxRecord, func(r record.Record) error {
				d.add(b.BaseOffset()+int64(r.OffsetDelta), &r)
				return nil
			})
		}
		if err != nil {
			d.skipped = fmt.Errorf("skipped the batch at offset %d: %w", b.BaseOffset(), err)
		}
		d.next, d.lastEpoch, batches = b.NextOffset(), b.LeaderEpoch(), rest
	}
	return d, nil
}

func (d *entries) add(offset int64, r *record.Record) {
	if offset < d.next {
		return
	}
	parsed, err := remotelog.ParseRecord(r.Value)
	if err != nil {
		d.skipped = fmt.Errorf("skipped the record at offset %d: %w", offset, err)
		return
	}
	e := entry{offset: offset, record: parsed}
	for _, h := range r.Headers {
		e.isMarked = e.isMarked || string(h.Key) == markedHeader
		if string(h.Key) == imageOffsetHeader && len(h.Value) == 8 {
			e.imageOffset = int64(binary.BigEndian.Uint64(h.Value))
		}
		if string(h.Key) == abortedHeader {
			e.outcomes = parseOutcomes(h.Value)
		}
		if string(h.Key) == logStartHeader && len(h.Value) == 8 {
			e.logStart = int64(binary.BigEndian.Uint64(h.Value))
		}
	}
	d.all = append(d.all, e)
}
