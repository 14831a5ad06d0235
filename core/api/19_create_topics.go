package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateTopics (key 19), versions 2 to 7: decided by the active controller, to which brokers forward it. From version
// 5 the answer holds the effective configuration of each new topic (KIP-525).
func createTopics() controllerAPI {
	return byController[*kmsg.CreateTopicsRequest, *kmsg.CreateTopicsResponse]{
		needs: access{ // one of them
			auth.ClusterResource: auth.Create,
			auth.TopicResource:   auth.Create,
		},
		serve: (*call).serveCreateTopics,
		refuse: func(req *kmsg.CreateTopicsRequest, resp *kmsg.CreateTopicsResponse, f failure) {
			for _, t := range req.Topics {
				item := kmsg.NewCreateTopicsResponseTopic()
				item.Topic, item.ErrorCode, item.ErrorMessage = t.Topic, f.code, f.message
				resp.Topics = append(resp.Topics, item)
			}
		},
		forwarded: true,
		says: func(resp *kmsg.CreateTopicsResponse, code int16) bool {
			return slices.ContainsFunc(resp.Topics, func(r kmsg.CreateTopicsResponseTopic) bool { return r.ErrorCode == code })
		},
		needsSpace: func(*kmsg.CreateTopicsRequest) bool { return true },
	}
}

func (k *call) serveCreateTopics(
	req *kmsg.CreateTopicsRequest, done func(*kmsg.CreateTopicsResponse),
) {
	charged, allowed := k.mutations(6), *req
	var refused []kmsg.CreateTopicsResponseTopic
	create := func() {
		k.server.Controller.CreateTopics(&allowed, charged.take, func(resp *kmsg.CreateTopicsResponse) {
			resp.Topics = append(resp.Topics, refused...)
			charged.tell(resp)
			k.addConfigs(req, resp, func() { done(resp) })
		})
	}
	if k.hasCluster() {
		create()
		return
	}
	allowed.Topics = nil
	k.pace.Each(len(req.Topics), func(i int) {
		t := req.Topics[i]
		if k.mayWithTopic(t.Topic) {
			allowed.Topics = append(allowed.Topics, t)
			return
		}
		told := kmsg.NewCreateTopicsResponseTopic()
		told.Topic, told.ErrorCode, told.ErrorMessage = t.Topic, kerr.TopicAuthorizationFailed.Code, messageOf(kerr.TopicAuthorizationFailed)
		told.Configs = []kmsg.CreateTopicsResponseTopicConfig{}
		refused = append(refused, told)
	}, func() { k.asItsClient(create) })
}

// addConfigs fills in the configuration of the topics that were created, or would have been, for who may see it.
func (k *call) addConfigs(
	req *kmsg.CreateTopicsRequest, resp *kmsg.CreateTopicsResponse, done func(),
) {
	if req.Version < 5 {
		done()
		return
	}
	asked := map[string][]kmsg.CreateTopicsRequestTopicConfig{}
	// The topics without configs share those of their replication factor.
	defaults := map[int16][]kmsg.CreateTopicsResponseTopicConfig{}
	add := func(i int) {
		t := &resp.Topics[i]
		switch {
		case t.ErrorCode != 0:
		case !k.holds(auth.DescribeConfigs, auth.TopicResource, t.Topic):
			t.Configs, t.ConfigErrorCode = []kmsg.CreateTopicsResponseTopicConfig{}, kerr.TopicAuthorizationFailed.Code
			t.NumPartitions, t.ReplicationFactor = -1, -1
		case asked[t.Topic] != nil:
			t.Configs = k.server.createdConfigs(asked[t.Topic], t.ReplicationFactor)
		default:
			if defaults[t.ReplicationFactor] == nil {
				defaults[t.ReplicationFactor] = k.server.createdConfigs(nil, t.ReplicationFactor)
			}
			t.Configs = defaults[t.ReplicationFactor]
		}
	}
	k.pace.Aside(func() {
		for i := range req.Topics {
			if t := &req.Topics[i]; len(t.Configs) > 0 {
				asked[t.Topic] = t.Configs
			}
		}
	}, func() { k.pace.Each(len(resp.Topics), add, done) })
}

func (s *Server) createdConfigs(
	asked []kmsg.CreateTopicsRequestTopicConfig, replicas int16,
) []kmsg.CreateTopicsResponseTopicConfig {
	overrides := make(map[string]string, len(asked))
	for i := range asked {
		overrides[asked[i].Name] = *asked[i].Value // the controller refuses null
	}
	effective := s.Config.TopicConfig(overrides, DynamicConfig(s.Config, s.Image()))
	told := make([]kmsg.CreateTopicsResponseTopicConfig, 0, len(config.TopicKeys))
	for i := range config.TopicKeys {
		name := config.TopicKeys[i].Name
		value := s.describedValue(effective, name, func() int { return int(replicas) })
		told = append(told, kmsg.CreateTopicsResponseTopicConfig{Name: name, Value: &value, Source: int8(sourceOf(effective.Told(name)))})
	}
	return told
}
