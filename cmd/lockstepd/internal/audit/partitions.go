package audit

import (
	"cmp"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func partitionOf(id event.Partition) phrase {
	return words("topic %s, partition %s", id.Topic, id.Index)
}

// byPartition holds the values of each partition in order. A request may name a partition twice,
// and a failing repeat must not hide the change.
type byPartition[T any] map[event.Partition][]T

func (all byPartition[T]) put(id event.Partition, value T) { all[id] = append(all[id], value) }

// take returns the next value of a partition, and then its last one again.
func (all byPartition[T]) take(id event.Partition) (value T) {
	values := all[id]
	if len(values) > 1 {
		all[id] = values[1:]
	}
	if len(values) > 0 {
		value = values[0]
	}
	return value
}

// deletedRecords needs no list of error codes: every error of a waiting partition comes after the
// leader has moved its log start offset, and every other error comes before.
func (d describer) deletedRecords(q *kmsg.DeleteRecordsRequest) {
	results := byPartition[kmsg.DeleteRecordsResponseTopicPartition]{}
	resp, hasResponse := d.Response.(*kmsg.DeleteRecordsResponse)
	for i := 0; hasResponse && i < len(resp.Topics); i++ {
		for _, p := range resp.Topics[i].Partitions {
			results.put(event.Partition{Topic: resp.Topics[i].Topic, Index: p.Partition}, p)
		}
	}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			id := event.Partition{Topic: t.Topic, Index: p.Partition}
			r := results.take(id)
			result, detail := outcome{done, 0}, words("log start offset %s", r.LowWatermark)
			switch {
			case !hasResponse && !d.Changed().Waiting[id]:
				continue
			case !hasResponse:
				result, detail = outcome{started, 0}, recordsBefore(p.Offset)
			case r.ErrorCode != 0 && d.Changed().Waiting[id]:
				result, detail = outcome{unknown, r.ErrorCode}, recordsBefore(p.Offset)
			case r.ErrorCode != 0:
				result = outcome{failed, r.ErrorCode}
			}
			d.visit(item{outcome: result, what: partitionOf(id), details: []phrase{detail}})
		}
	}
}

func recordsBefore(offset int64) phrase {
	if offset == -1 {
		return words("before the high watermark")
	}
	return words("before offset %s", offset)
}

func (d describer) reassignments(
	q *kmsg.AlterPartitionAssignmentsRequest, resp *kmsg.AlterPartitionAssignmentsResponse,
) {
	codes := byPartition[int16]{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			codes.put(event.Partition{Topic: t.Topic, Index: p.Partition}, p.ErrorCode)
		}
	}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			id, detail := event.Partition{Topic: t.Topic, Index: p.Partition}, words("cancel")
			if p.Replicas != nil {
				detail = words("replicas %s", p.Replicas)
			}
			d.add(cmp.Or(resp.ErrorCode, codes.take(id)), partitionOf(id), detail)
		}
	}
}

// resetOffsets omits the partitions in which a commit only continues a consumer's progress.
func (d describer) resetOffsets(q *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse) {
	// From version 10 only the response has the names. It has none for an unknown id.
	key := func(name string, id [16]byte, index int32) event.Partition {
		if q.Version >= 10 {
			name = string(id[:])
		}
		return event.Partition{Topic: name, Index: index}
	}
	offsets := byPartition[int64]{}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			offsets.put(key(t.Topic, t.TopicID, p.Partition), p.Offset)
		}
	}
	// Of the repeats of a partition that have the same outcome, only the last one counts.
	type result struct {
		event.Partition
		code int16
	}
	repeats := map[result]int{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			repeats[result{key(t.Topic, t.TopicID, p.Partition), p.ErrorCode}]++
		}
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			r := result{key(t.Topic, t.TopicID, p.Partition), p.ErrorCode}
			offset := offsets.take(r.Partition)
			was, isReset := d.Changed().Resets[event.Partition{Topic: t.Topic, Index: p.Partition}]
			repeats[r]--
			if repeats[r] > 0 || !isReset && p.ErrorCode == 0 {
				continue
			}
			details := []phrase{words("offset %s", offset)}
			if isReset && was >= 0 {
				details = append(details, words("was %s", was))
			}
			what := words("group %s, %s, partition %s", q.Group, topicOf(t.Topic, t.TopicID), p.Partition)
			d.add(p.ErrorCode, what, details...)
		}
	}
}

// markers relies on the order of the response, which is that of the request.
func (d describer) markers(q *kmsg.WriteTxnMarkersRequest, resp *kmsg.WriteTxnMarkersResponse) {
	for i, r := range resp.Markers[:min(len(resp.Markers), len(q.Markers))] {
		m := &q.Markers[i]
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				d.add(p.ErrorCode, partitionOf(event.Partition{Topic: t.Topic, Index: p.Partition}),
					transactionEnd(m.Committed, m.ProducerID, m.ProducerEpoch))
			}
		}
	}
}

func transactionEnd(isCommit bool, producerID int64, epoch int16) phrase {
	verb := words("abort")
	if isCommit {
		verb = words("commit")
	}
	return words("%s the transaction of producer %s, epoch %s", verb, producerID, epoch)
}
