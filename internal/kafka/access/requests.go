package access

import (
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func batch(o record.BatchOptions) []byte {
	b := record.NewBuilder(nil, o)
	b.Append(1_767_225_600_000, nil, []byte("v"))
	return b.Build()
}

// produce names one partition, by name and id.
func produce(version, acks int16, topic string, id [16]byte, partition int32, records []byte) *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = version, acks, 5000
	t := kmsg.NewProduceRequestTopic()
	t.Topic, t.TopicID = topic, id
	p := kmsg.NewProduceRequestTopicPartition()
	p.Partition, p.Records = partition, records
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return req
}

func fetchOf(version int16, id [16]byte) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MinBytes, req.MaxBytes, req.SessionEpoch = version, 1, 1<<20, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.TopicID = "t", id
	p := kmsg.NewFetchRequestTopicPartition()
	p.PartitionMaxBytes = 1 << 20
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return req
}

// shareFetch is the first fetch of a member m, which opens its session.
func shareFetch(group string, topic [16]byte) *kmsg.ShareFetchRequest {
	req, member := kmsg.NewPtrShareFetchRequest(), "m"
	req.Version, req.GroupID, req.MemberID = 2, &group, &member
	req.MaxBytes, req.MaxRecords, req.BatchSize = 1<<20, 500, 500
	t := kmsg.NewShareFetchRequestTopic()
	t.TopicID, t.Partitions = topic, append(t.Partitions, kmsg.NewShareFetchRequestTopicPartition())
	req.Topics = append(req.Topics, t)
	return req
}

// streamsHeartbeat joins the streams group app, whose topology reads a topic.
func streamsHeartbeat(member, topic string) *kmsg.StreamsGroupHeartbeatRequest {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.RebalanceTimeoutMillis = 1, "app", member, 1000
	req.ProcessID = kmsg.StringPtr(member)
	none := []kmsg.TaskIDs{}
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = none, none, none
	sub := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopology()
	sub.SubtopologyID, sub.SourceTopics = "0", []string{topic}
	req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{sub},
	}
	return req
}
