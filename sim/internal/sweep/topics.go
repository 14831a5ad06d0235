package sweep

import (
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// mostTopics bounds the scratch topics, and mostPartitions the partitions of each.
const mostTopics, mostPartitions = 3, 3

// metadataRequest names all topics by name or all by id.
func metadataRequest(d *draw, req *kmsg.MetadataRequest) {
	byID := req.Version >= 10 && d.oneIn(3)
	for i := range req.Topics {
		if t := &req.Topics[i]; byID {
			t.Topic = nil
		} else {
			t.TopicID = [16]byte{}
		}
	}
}

type (
	assignment  = kmsg.CreateTopicsRequestTopicReplicaAssignment
	topicConfig = kmsg.CreateTopicsRequestTopicConfig
)

func createTopics(d *draw, req *kmsg.CreateTopicsRequest) {
	req.ValidateOnly = req.ValidateOnly || len(d.topics()) >= mostTopics
	req.Topics = make([]kmsg.CreateTopicsRequestTopic, 1+d.rand.IntN(2))
	for i := range req.Topics {
		t := &req.Topics[i]
		name := scratch + "-" + strconv.FormatInt(d.unique(), 10)
		t.Topic, t.NumPartitions, t.ReplicationFactor = name, 1, d.replicationFactor()
		if d.oneIn(3) {
			t.NumPartitions, t.ReplicationFactor = -1, -1
			t.ReplicaAssignment = []assignment{{Replicas: d.replicas()}}
		}
		for _, s := range d.settings(kmsg.ConfigResourceTypeTopic, req.ValidateOnly) {
			t.Configs = append(t.Configs, topicConfig{Name: s.key, Value: s.value})
		}
		if d.spoil(2) {
			d.spoilTopic(t)
		} else if i > 0 && d.spoil(3) {
			*t = req.Topics[0]
		}
		d.expect(t, "topic "+name, func(img *metadata.Image) bool { return img.Topic(name) != nil })
	}
}

func (d *draw) spoilTopic(t *kmsg.CreateTopicsRequestTopic) {
	d.invalid = append(d.invalid, t)
	switch d.rand.IntN(6) {
	case 0:
		t.Topic = pick(d, pick(d, illegalTopics...), "__cluster_metadata")
	case 1:
		t.NumPartitions = pick[int32](d, 0, -2, hugeIndex)
	case 2:
		t.ReplicationFactor = pick[int16](d, 0, -2, 100)
	case 3:
		t.NumPartitions, t.ReplicationFactor = -1, -1
		t.ReplicaAssignment = []assignment{{Replicas: d.invalidReplicas()}}
	case 4:
		t.NumPartitions, t.ReplicationFactor = -1, -1
		t.ReplicaAssignment = []assignment{{Partition: 1, Replicas: d.replicas()}}
	case 5:
		s := d.invalidSetting(kmsg.ConfigResourceTypeTopic)
		t.Configs = []topicConfig{{Name: s.key, Value: s.value}}
	}
}

// replicas returns a valid assignment of a scratch partition.
func (d *draw) replicas() []int32 {
	ids := d.brokers()
	return ids[:min(len(ids), int(d.replicationFactor()))]
}

func (d *draw) invalidReplicas() []int32 {
	return pick(d, []int32{}, []int32{1, 1}, []int32{1, strangerID}, []int32{-1})
}

func createPartitions(d *draw, req *kmsg.CreatePartitionsRequest) {
	for i := range req.Topics {
		p := &req.Topics[i]
		p.Count, p.Assignment = 2, nil
		t := d.view.Newest.Topic(p.Topic)
		if t == nil {
			continue
		}
		name, count := t.Name, len(t.Partitions)+1
		p.Count, req.ValidateOnly = int32(count), req.ValidateOnly || count > mostPartitions
		switch {
		case d.spoil(4):
			p.Count, d.invalid = pick[int32](d, -1, 0, 1, hugeIndex), append(d.invalid, p)
		case d.spoil(4):
			p.Assignment = []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: d.invalidReplicas()}}
			d.invalid = append(d.invalid, p)
		case d.oneIn(3):
			p.Assignment = []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: d.replicas()}}
		}
		d.expect(p, "topic "+name, func(img *metadata.Image) bool {
			return img.Topic(name) != nil && len(img.Topic(name).Partitions) >= count
		})
	}
}

// deleteTopics spares the stable topic. It names all topics by name or all by id.
func deleteTopics(d *draw, req *kmsg.DeleteTopicsRequest) {
	isStable := func(name string) bool { return name == stableTopic }
	req.TopicNames = slices.DeleteFunc(req.TopicNames, isStable)
	req.Topics = make([]kmsg.DeleteTopicsRequestTopic, len(req.TopicNames))
	byID := d.oneIn(2)
	for i, name := range req.TopicNames {
		t := d.view.Newest.Topic(name)
		switch {
		case !byID:
			req.Topics[i].Topic = &name
		case t == nil:
			req.Topics[i].TopicID = missingTopicID
		default:
			req.Topics[i].TopicID = t.ID
		}
		if at := any(&req.TopicNames[i]); t != nil {
			if req.Version >= 6 {
				at = &req.Topics[i]
			}
			d.expect(at, "topic "+name, func(img *metadata.Image) bool { return img.Topic(name) == nil })
		}
	}
}

// electLeaders asks for no unclean election, which could lose records.
func electLeaders(_ *draw, req *kmsg.ElectLeadersRequest) {
	if req.ElectionType == 1 {
		req.ElectionType = 0
	}
}

// reassign moves a scratch partition, or cancels its move.
func reassign(d *draw, req *kmsg.AlterPartitionAssignmentsRequest) {
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			p := &req.Topics[i].Partitions[j]
			if p.Replicas = pick(d, nil, d.replicas()); d.spoil(3) {
				p.Replicas, d.invalid = d.invalidReplicas(), append(d.invalid, p)
			}
		}
	}
}

// updateFeatures only validates. Version 0 cannot, so it asks for a level that does not exist.
func updateFeatures(d *draw, req *kmsg.UpdateFeaturesRequest) {
	req.ValidateOnly = true
	for i := range req.FeatureUpdates {
		u := &req.FeatureUpdates[i]
		u.Feature = pick(d, append(d.features(), scratch)...)
		u.UpgradeType = pick[int8](d, 1, 1, 2, 3, 0)
		u.MaxVersionLevel = d.view.Newest.Feature(u.Feature) + pick[int16](d, 0, 0, 1, -1, -10)
		if req.Version == 0 {
			u.MaxVersionLevel = pick[int16](d, -1, 1000)
		}
	}
}

// features returns the names of the features that the cluster runs or a node supports.
func (d *draw) features() []string {
	names := []string{"kraft.version"}
	add := func(features []metadata.SupportedFeature) bool {
		for _, f := range features {
			names = append(names, f.Name)
		}
		return true
	}
	d.view.Newest.Brokers(func(b *metadata.Broker) bool { return add(b.Features) })
	d.view.Newest.Controllers(func(c *metadata.Controller) bool { return add(c.Features) })
	slices.Sort(names)
	return slices.Compact(names)
}
