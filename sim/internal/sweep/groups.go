package sweep

import (
	"cmp"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const memberID = scratch + "-member" // where members choose their id

func joinGroup(d *draw, req *kmsg.JoinGroupRequest) {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{stableTopic}}
	for i := range req.Protocols {
		req.Protocols[i].Name = []string{"range", "roundrobin"}[i%2]
		if !d.spoil(8) {
			req.Protocols[i].Metadata = subscription.AppendTo(nil)
		}
	}
}

func commitOffsets(d *draw, req *kmsg.OffsetCommitRequest) {
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			if p := &req.Topics[i].Partitions[j]; d.spoil(8) {
				p.Metadata = kmsg.StringPtr(strings.Repeat("m", 4097)) // offset.metadata.max.bytes is 4096
				d.invalid = append(d.invalid, p)
			}
		}
	}
}

// nextEpoch sometimes has a member leave instead.
func (d *draw) nextEpoch(epoch int32) int32 {
	if epoch > 0 && d.oneIn(4) {
		return pick[int32](d, -1, -1, -1, -2)
	}
	return epoch
}

func consumerHeartbeat(d *draw, req *kmsg.ConsumerGroupHeartbeatRequest) {
	req.MemberID, req.MemberEpoch = cmp.Or(req.MemberID, memberID), d.nextEpoch(req.MemberEpoch)
	if !d.spoil(4) {
		req.Topics = req.Topics[:0]
	}
	if d.oneIn(4) {
		req.SubscribedTopicRegex = kmsg.StringPtr(pick(d, scratch+"-.*", "", "("))
	}
	if text(req.SubscribedTopicRegex) == "(" && req.Version >= 1 && req.MemberEpoch >= 0 {
		d.invalid = append(d.invalid, req)
	}
}

func shareHeartbeat(d *draw, req *kmsg.ShareGroupHeartbeatRequest) {
	req.MemberID, req.MemberEpoch = cmp.Or(req.MemberID, memberID), d.nextEpoch(req.MemberEpoch)
}

func shareFetch(d *draw, req *kmsg.ShareFetchRequest) {
	req.MemberID, req.IsRenewAck = kmsg.StringPtr(memberID), d.spoil(8)
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			if p := &req.Topics[i].Partitions[j]; req.ShareSessionEpoch == 0 && !d.spoil(8) {
				p.AcknowledgementBatches = nil
			}
		}
	}
}

// shareAcknowledge gives each partition a batch: a partition without one may have no result.
func shareAcknowledge(d *draw, req *kmsg.ShareAcknowledgeRequest) {
	req.MemberID, req.IsRenewAck = kmsg.StringPtr(memberID), d.spoil(8)
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			if p := &req.Topics[i].Partitions[j]; len(p.AcknowledgementBatches) == 0 || d.oneIn(2) {
				p.AcknowledgementBatches = []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
					{AcknowledgeTypes: []int8{pick[int8](d, 1, 2, 3)}},
				}
			}
		}
	}
}

// streamsHeartbeat joins with a topology that needs no internal topics: a broker would create them.
func streamsHeartbeat(d *draw, req *kmsg.StreamsGroupHeartbeatRequest) {
	req.MemberID, req.MemberEpoch = cmp.Or(req.MemberID, memberID), d.nextEpoch(req.MemberEpoch)
	if req.Topology = nil; req.MemberEpoch == 0 != d.spoil(8) {
		source := pick(d, stableTopic, stableTopic, stableTopic, missingTopic)
		req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
				{SubtopologyID: "0", SourceTopics: []string{source}},
			},
		}
	}
	if !d.spoil(4) {
		none := []kmsg.TaskIDs{}
		req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = none, none, none
		req.TaskOffsets, req.TaskEndOffsets, req.InstanceID = nil, nil, nil
	}
	req.ShutdownApplication = d.oneIn(16)
}

// onePartition mostly keeps only the first partition, whose coordinator gets the request.
func onePartition(d *draw, req kmsg.Request) {
	if d.spoil(2) {
		return
	}
	eachStruct(reflect.ValueOf(req).Elem(), func(v reflect.Value) {
		if list := fieldOf(v, "Topics", "Partitions"); list.IsValid() && list.Len() > 1 {
			list.SetLen(1)
		}
	})
}

func initProducerID(d *draw, req *kmsg.InitProducerIDRequest) {
	if d.oneIn(2) {
		req.ProducerID, req.ProducerEpoch = -1, -1
	}
	if d.spoil(3) {
		req.TransactionalID = nil
	}
}

// addPartitions gives the versions between brokers the same partitions as those of clients.
func addPartitions(d *draw, req *kmsg.AddPartitionsToTxnRequest) {
	if len(req.Transactions) == 0 {
		return
	}
	t := &req.Transactions[0]
	t.TransactionalID, t.Topics = req.TransactionalID, nil
	for _, topic := range req.Topics {
		t.Topics = append(t.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{
			Topic: topic.Topic, Partitions: topic.Partitions,
		})
	}
}

// writeMarkers sends only markers that no leader may write: no coordinator has decided them.
func writeMarkers(d *draw, req *kmsg.WriteTxnMarkersRequest) {
	for i := range req.Markers {
		m := &req.Markers[i]
		m.ProducerID = -1 - int64(i)
		for j := range m.Topics {
			for k := range m.Topics[j].Partitions {
				d.invalid = append(d.invalid, &m.Topics[j].Partitions[k])
			}
		}
	}
}
