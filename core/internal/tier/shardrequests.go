package tier

import (
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A shard talks to the leader of its partition like a client.

const (
	latestOffset   = -1
	earliestOffset = -2

	metadataFetchBytes     = 1 << 20
	metadataWriteTimeoutMs = 10_000
)

// write appends records of one topic with acks=all, and calls done when the table has them. After
// an error they may still be appended.
func (s *shard) write(headers []record.RecordHeader, records []remotelog.Record, done func(error)) {
	reg, err := s.registration()
	if err != nil {
		s.m.env.Loop.Defer(func() { s.onWritten(err, done) })
		return
	}
	img, imageOffset := s.m.needs.Image(), int64(0)
	if img.TopicByID(records[0].Segment.Partition.TopicID) != nil {
		imageOffset = img.Offset()
	}
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, metadataWriteTimeoutMs
	t, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	p.Partition = s.index
	p.Records = encodeEntries(records, imageOffset, s.m.env.Loop.UnixMilli(), headers...)
	t.Topic, t.TopicID, t.Partitions = s.m.needs.MetadataTopic, reg.TopicID, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	s.m.needs.Send(reg.Leader, req, func(resp kmsg.Response, err error) {
		if err == nil {
			err = produceError(resp.(*kmsg.ProduceResponse))
		}
		s.onWritten(err, done)
	})
}

func produceError(resp *kmsg.ProduceResponse) error {
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return kerr.UnknownServerError
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

func (s *shard) onWritten(err error, done func(error)) {
	switch {
	case s.m.stopped:
	case err != nil:
		s.writes.fail(s, err)
		done(err)
	default:
		s.writes.succeed(s)
		s.sync(func() { done(nil) })
	}
}

// listOffset asks for an end of the partition. A new leader withholds the latest offset until it
// knows what is committed (KIP-207), which the high watermark in a fetch would not guarantee.
func (s *shard) listOffset(reg *metadata.Partition, timestamp int64, done func(int64, error)) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = -1
	t, p := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp, p.CurrentLeaderEpoch = s.index, timestamp, reg.LeaderEpoch
	t.Topic, t.Partitions = s.m.needs.MetadataTopic, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	s.m.needs.Send(reg.Leader, req, func(resp kmsg.Response, err error) {
		if err != nil {
			done(-1, err)
			return
		}
		topics := resp.(*kmsg.ListOffsetsResponse).Topics
		if len(topics) != 1 || len(topics[0].Partitions) != 1 {
			done(-1, kerr.UnknownServerError)
			return
		}
		p := &topics[0].Partitions[0]
		done(p.Offset, kerr.ErrorForCode(p.ErrorCode))
	})
}

func (s *shard) fetchBytes() int {
	return s.m.env.Buggify.Threshold("tier/metadata-fetch-bytes", metadataFetchBytes)
}

// fetch reads the next committed batches. The error is errTruncated if the leader does not have the
// last record of the table.
func (s *shard) fetch(reg *metadata.Partition, done func([]byte, error)) {
	if reg.Leader == s.m.cfg.NodeID {
		s.fetchLocally(reg, done)
		return
	}
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.MaxBytes, req.SessionEpoch = -1, int32(s.fetchBytes()), -1
	t, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = s.index, s.next, req.MaxBytes
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = reg.LeaderEpoch, s.lastEpoch
	t.Topic, t.TopicID, t.Partitions = s.m.needs.MetadataTopic, reg.TopicID, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	s.m.needs.Send(reg.Leader, req, func(resp kmsg.Response, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		topics := resp.(*kmsg.FetchResponse).Topics
		if len(topics) != 1 || len(topics[0].Partitions) != 1 {
			done(nil, kerr.UnknownServerError)
			return
		}
		p := &topics[0].Partitions[0]
		done(append([]byte(nil), p.RecordBatches...),
			fetchError(p.ErrorCode, p.DivergingEpoch.EndOffset))
	})
}

func (s *shard) fetchLocally(reg *metadata.Partition, done func([]byte, error)) {
	e := replica.NewFetchEntry(s.partition(), s.next, s.fetchBytes())
	e.TopicID, e.CurrentLeaderEpoch, e.LastFetchedEpoch = reg.TopicID, reg.LeaderEpoch, s.lastEpoch
	params := replica.FetchParams{
		ReplicaID: -1, ReplicaEpoch: -1, MaxBytes: s.fetchBytes(),
		Entries: []replica.FetchEntry{e},
	}
	s.m.needs.Replicas.Fetch(params, func(parts []wire.FetchPartition, release func()) {
		p := &parts[0]
		if err := fetchError(p.ErrorCode, p.DivergingEpoch.EndOffset); err != nil {
			release()
			done(nil, err)
			return
		}
		slice := storage.Slice{Chunks: p.Records, Len: p.RecordsLen}
		slice.Gather(func(batches []byte, err error) {
			release()
			done(batches, err)
		})
	})
}

func fetchError(code int16, divergesAt int64) error {
	if code == 0 && divergesAt >= 0 {
		return errTruncated
	}
	return kerr.ErrorForCode(code)
}
