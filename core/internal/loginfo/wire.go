package loginfo

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// tag is the tagged field in BrokerHeartbeat requests and responses, far from Kafka's own. Another
// format needs another tag.
//
//	response: [topic id, partition int32, leader epoch int32]
//	request:  [the query, end offset int64, high watermark int64, [epoch int32, start int64]]
//
// Arrays are compact. A broker sends the field with every heartbeat, to show that it responds to
// queries.
const tag = 0x4c53

// MaxQueries bounds the queries in one response, and so the reports in one request.
const MaxQueries = 1000

// SetQueries puts queries into a heartbeat response.
func SetQueries(resp *kmsg.BrokerHeartbeatResponse, queries []Query) {
	if len(queries) == 0 {
		return
	}
	b := kbin.AppendCompactArrayLen(nil, len(queries))
	for _, q := range queries {
		b = appendQuery(b, q)
	}
	resp.UnknownTags.Set(tag, b)
}

// Queries returns the queries of a heartbeat response; none if the field is malformed.
func Queries(resp *kmsg.BrokerHeartbeatResponse) []Query {
	queries, _ := readField(&resp.UnknownTags, readQuery)
	return queries
}

// SetReports puts reports, perhaps none, into a heartbeat request.
func SetReports(req *kmsg.BrokerHeartbeatRequest, reports []Report) {
	b := kbin.AppendCompactArrayLen(nil, len(reports))
	for _, r := range reports {
		b = appendQuery(b, r.Query)
		b = kbin.AppendInt64(kbin.AppendInt64(b, r.EndOffset), r.HighWatermark)
		b = kbin.AppendCompactArrayLen(b, len(r.Epochs))
		for _, e := range r.Epochs {
			b = kbin.AppendInt64(kbin.AppendInt32(b, e.Epoch), e.Start)
		}
	}
	req.UnknownTags.Set(tag, b)
}

// Reports returns the reports of a heartbeat request. ok is false if the field is absent or
// malformed: the broker cannot be queried.
func Reports(req *kmsg.BrokerHeartbeatRequest) (reports []Report, ok bool) {
	return readField(&req.UnknownTags, readReport)
}

func appendQuery(b []byte, q Query) []byte {
	return kbin.AppendInt32(kbin.AppendInt32(kbin.AppendUuid(b, q.TopicID), q.Partition), q.LeaderEpoch)
}

func readQuery(r *kbin.Reader) (Query, bool) {
	return Query{TopicID: r.Uuid(), Partition: r.Int32(), LeaderEpoch: r.Int32()}, true
}

func readReport(r *kbin.Reader) (report Report, ok bool) {
	report.Query, _ = readQuery(r)
	report.EndOffset, report.HighWatermark = r.Int64(), r.Int64()
	report.Epochs, ok = readArray(r, MaxEpochs, func(r *kbin.Reader) (Epoch, bool) {
		return Epoch{Epoch: r.Int32(), Start: r.Int64()}, true
	})
	return report, ok && report.EndOffset >= 0
}

func readField[T any](tags *kmsg.Tags, read func(*kbin.Reader) (T, bool)) (all []T, ok bool) {
	tags.Each(func(key uint32, value []byte) {
		if key == tag {
			all, ok = readArray(&kbin.Reader{Src: value}, MaxQueries, read)
		}
	})
	return all, ok
}

func readArray[T any](r *kbin.Reader, limit int32, read func(*kbin.Reader) (T, bool)) ([]T, bool) {
	n := r.CompactArrayLen()
	if !r.Ok() || n < 0 || n > limit {
		return nil, false
	}
	var all []T
	for range n {
		item, ok := read(r)
		if !ok || !r.Ok() {
			return nil, false
		}
		all = append(all, item)
	}
	return all, true
}
