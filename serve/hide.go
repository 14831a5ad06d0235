package serve

import (
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// isOfMetadata reports whether the fault hides a part of the responses to Metadata.
func (f *Fault) isOfMetadata() bool {
	return slices.Contains([]string{HideLeader, HideBroker, HideBrokers, HideTopic}, f.Kind)
}

// hide has the response to a Metadata request lack something, and reports whether it could. Leader
// epochs stay as they are: a client that saw a higher one would ignore the true metadata later.
func (s *Server) hide(f *clientFault, r *request) bool {
	req, topic := r.body().(*kmsg.MetadataRequest), s.topic(f.Topic)
	asksForAll := req.Topics == nil || req.Version == 0 && len(req.Topics) == 0
	needsTopic := f.Kind == HideLeader || f.Kind == HideTopic
	switch {
	case asksForAll && f.Topic != "" && topic.ID == [16]byte{},
		!asksForAll && (!topic.IsIn(req) || needsTopic && len(req.Topics) == 0),
		f.Kind == HideBroker && !s.chooseHidden(f, req):
		return false
	}
	isHit := func(t kmsg.MetadataResponseTopic) bool {
		return t.ErrorCode == 0 && (f.Topic == "" || t.Topic != nil && *t.Topic == f.Topic)
	}
	r.rewrite(func(response kmsg.Response) {
		switch resp := response.(*kmsg.MetadataResponse); {
		case f.Kind == HideLeader:
			hideLeaders(resp, isHit)
		case f.Kind == HideTopic && asksForAll:
			resp.Topics = slices.DeleteFunc(resp.Topics, isHit)
		case f.Kind == HideTopic:
			hideTopics(req, resp, isHit)
		default:
			hideBrokers(resp, func(id int32) bool {
				return f.Kind == HideBrokers || id == *f.hidden
			})
		}
	})
	return true
}

// chooseHidden chooses the broker that a fault hides from its first hit on, and reports whether
// there is one. It prefers a leader of the fault's topic, then of a requested topic, and then of
// any topic that is not internal.
func (s *Server) chooseHidden(f *clientFault, req *kmsg.MetadataRequest) bool {
	img := s.live.Cluster().NewestImage()
	if f.hidden != nil || img == nil {
		return f.hidden != nil
	}
	for _, isWanted := range []func(topic string) bool{
		func(topic string) bool { return topic == f.Topic },
		func(topic string) bool { return s.topic(topic).IsIn(req) },
		func(topic string) bool { return !config.IsInternal(topic) },
		func(string) bool { return true },
	} {
		img.Partitions(func(p *metadata.Partition) bool {
			if leader := p.Leader; leader >= 0 && isWanted(p.Topic) {
				f.hidden = &leader
			}
			return f.hidden == nil
		})
		if f.hidden != nil {
			return true
		}
	}
	return false
}

func hideLeaders(resp *kmsg.MetadataResponse, isHit func(kmsg.MetadataResponseTopic) bool) {
	for _, t := range resp.Topics {
		if isHit(t) {
			for i := range t.Partitions {
				dropLeader(&t.Partitions[i])
			}
		}
	}
}

func dropLeader(p *kmsg.MetadataResponseTopicPartition) {
	p.Leader, p.ErrorCode = -1, kerr.LeaderNotAvailable.Code
}

// hideTopics makes topics unknown by the name or the id that the request has for them.
func hideTopics(
	req *kmsg.MetadataRequest, resp *kmsg.MetadataResponse,
	isHit func(kmsg.MetadataResponseTopic) bool,
) {
	for i, t := range resp.Topics {
		if !isHit(t) {
			continue
		}
		hasID := func(asked kmsg.MetadataRequestTopic) bool { return asked.TopicID == t.TopicID }
		unknown := kmsg.NewMetadataResponseTopic()
		if t.TopicID != [16]byte{} && slices.ContainsFunc(req.Topics, hasID) {
			unknown.TopicID, unknown.ErrorCode = t.TopicID, kerr.UnknownTopicID.Code
		} else {
			unknown.Topic, unknown.ErrorCode = t.Topic, kerr.UnknownTopicOrPartition.Code
		}
		resp.Topics[i] = unknown
	}
}

// hideBrokers shows brokers as Kafka shows fenced ones.
func hideBrokers(resp *kmsg.MetadataResponse, isHidden func(id int32) bool) {
	resp.Brokers = slices.DeleteFunc(resp.Brokers, func(b kmsg.MetadataResponseBroker) bool {
		return isHidden(b.NodeID)
	})
	if len(resp.Brokers) == 0 {
		resp.ControllerID = -1
	} else if isHidden(resp.ControllerID) {
		resp.ControllerID = resp.Brokers[0].NodeID // clients get any live broker as the controller
	}
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			if isHidden(p.Leader) {
				dropLeader(p)
			}
			p.ISR = slices.DeleteFunc(p.ISR, isHidden)
			for _, id := range p.Replicas {
				if isHidden(id) && !slices.Contains(p.OfflineReplicas, id) {
					p.OfflineReplicas = append(p.OfflineReplicas, id)
				}
			}
		}
	}
}
