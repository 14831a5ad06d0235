package api

import (
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/dlq"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxAutoCreate bounds the topics that one Metadata request creates.
const maxAutoCreate = 1000

// maxCreating bounds the topics of clients that are being created, and those whose failure the
// broker remembers. No client waits for either, so nothing else slows it down.
const maxCreating = 2 * maxAutoCreate

// autoCreate asks the controller for topics with the broker's defaults, unless that is under way.
// It does not wait for the result: the client asks again, also for the topics beyond maxAutoCreate.
// The controller creates topics with the client's rights, and those of coordinators with this
// broker's.
func (s *Server) autoCreate(names []string, from *client, clientID string) {
	var topics []kmsg.CreateTopicsRequestTopic
	for _, name := range names[:min(len(names), maxAutoCreate)] {
		topics = append(topics, s.creatable(name))
	}
	s.createTopics(topics, from, clientID)
}

// CreateInternal has the topic of a coordinator created, or __remote_log_metadata.
func (s *Server) CreateInternal(name string) { s.autoCreate([]string{name}, &s.itself, "") }

// CreateDeadLetterTopic has a topic created for the dead letters of share groups. They have the time at
// which they are written, whatever brokers do by default.
func (s *Server) CreateDeadLetterTopic(name string) {
	t := s.creatable(name)
	for _, o := range [][2]string{{dlq.Enable, "true"}, {"message.timestamp.type", "CreateTime"}} {
		c := kmsg.NewCreateTopicsRequestTopicConfig()
		c.Name, c.Value = o[0], &o[1]
		t.Configs = append(t.Configs, c)
	}
	s.createTopics([]kmsg.CreateTopicsRequestTopic{t}, &s.itself, "")
}

// createTopics asks the controller for those of the topics that are not being created. What went
// wrong is in uncreated for a while.
func (s *Server) createTopics(
	topics []kmsg.CreateTopicsRequestTopic, from *client, clientID string,
) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = int32(forwardPatience / time.Millisecond)
	for i := range topics {
		name := topics[i].Topic
		if hasRoom := len(s.creating) < maxCreating || from == &s.itself; hasRoom && !s.creating[name] {
			s.creating[name] = true
			req.Topics = append(req.Topics, topics[i])
		}
	}
	if len(req.Topics) == 0 {
		return
	}
	a, _ := wire.Lookup(req.Key())
	req.SetVersion(a.Max)
	f := &forwarding{
		server: s, from: from, clientID: shortened(clientID), req: req,
		deadline: s.Env.Loop.Now().Add(forwardPatience),
	}
	f.done = func(resp kmsg.Response, err error) {
		for i := range req.Topics {
			delete(s.creating, req.Topics[i].Topic)
		}
		if created, ok := resp.(*kmsg.CreateTopicsResponse); ok && err == nil {
			s.noteUncreated(created)
		}
	}
	f.start()
}

// noteUncreated remembers for a while why topics could not be created, for clients that ask again.
func (s *Server) noteUncreated(resp *kmsg.CreateTopicsResponse) {
	for i := range resp.Topics {
		t := &resp.Topics[i]
		err := kerr.TypedErrorForCode(t.ErrorCode)
		if err == nil || err == kerr.TopicAlreadyExists {
			continue
		}
		name, why := t.Topic, err.Message
		if t.ErrorMessage != nil {
			why = *t.ErrorMessage
		}
		if _, isKnown := s.uncreated[name]; !isKnown {
			if s.internalTopic(name) != nil {
				s.reportInternalTopic(name, err, why)
			} else if len(s.uncreated) >= maxCreating || len(name) > longestTopicName {
				continue
			} else if err == kerr.InvalidReplicationFactor && s.derivesReplicas() {
				s.reportUncreated(name, -1, why) // the client only sees an unknown topic
			}
			s.Env.Loop.AfterFunc(forwardPatience, func() { delete(s.uncreated, name) })
		}
		s.uncreated[name] = shortened(why)
	}
}

// creatable is a topic as a broker asks for it: one of a coordinator as its keys say, any other
// with the values in the broker's file, or else with the controller's defaults.
func (s *Server) creatable(name string) kmsg.CreateTopicsRequestTopic {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, -1, -1
	internal := s.internalTopic(name)
	if internal == nil {
		if s.Config.IsSet("num.partitions") {
			t.NumPartitions = s.Config.NumPartitions
		}
		if s.Config.IsSet(config.KeyDefaultReplicas) {
			t.ReplicationFactor = s.Config.DefaultReplicationFactor
		}
		return t
	}
	t.NumPartitions, t.ReplicationFactor = internal.Partitions, internal.ReplicationFactor
	for _, o := range internal.Overrides {
		c := kmsg.NewCreateTopicsRequestTopicConfig()
		c.Name, c.Value = o.Key, &o.Value
		t.Configs = append(t.Configs, c)
	}
	return t
}
