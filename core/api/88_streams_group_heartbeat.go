package api

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/streams"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// StreamsGroupHeartbeat (key 88), versions 0 and 1: a member of a streams group joins with its
// topology, lives, leaves, says which tasks it runs and is told which it is to run (KIP-1071). The
// broker creates the application's own topics with the client's rights. Needs streams.version 1.
// Not supported: topics by regular expression, and another topology than the group's first, as in
// Kafka 4.4.
func (k *call) streamsGroupHeartbeat() {
	req := k.req.Body.(*kmsg.StreamsGroupHeartbeatRequest)
	if err := k.checkStreams(req); err != nil {
		resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
		resp.ErrorCode, resp.ErrorMessage = wire.Code(err), messageBut(err, refusedByACLs...)
		resp.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{} // not null, as Kafka
		k.reply(resp)
		return
	}
	k.server.Groups.StreamsGroupHeartbeat(req, k.groupSender().Client, func(a group.StreamsAnswer) {
		if len(a.Create) > 0 {
			k.createForStreams(a.Create, a.Response)
		}
		k.reply(a.Response)
	})
}

func streamsGroupHeartbeatAPI() descriptor {
	return descriptor{
		handle: (*call).streamsGroupHeartbeat,
		needs: access{ // and what CreateTopics needs
			auth.GroupResource: auth.Read,
			auth.TopicResource: auth.Describe,
		},
		about: about(func(req *kmsg.StreamsGroupHeartbeatRequest) []subject {
			return aboutGroup(req.Group)
		}),
		refuse: refusing(func(
			_ *kmsg.StreamsGroupHeartbeatRequest,
			resp *kmsg.StreamsGroupHeartbeatResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageBut(err, refusedByACLs...)
			resp.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{} // not null, as Kafka
		}),
		advertised: hasStreamsProtocol,
	}
}

// hasStreamsGroups reports whether the cluster has agreed on streams groups; see hasConsumerGroups.
func (k *call) hasStreamsGroups() bool {
	image := k.server.Image()
	hasAgreed := image.Feature(group.StreamsVersion) >= 1 ||
		image.Feature(metadata.MetadataVersion) == 0
	return k.server.Config.Groups.Streams && hasAgreed
}

// checkStreams returns why the broker refuses a heartbeat before it reaches the coordinator, or
// nil.
func (k *call) checkStreams(req *kmsg.StreamsGroupHeartbeatRequest) error {
	if !k.hasStreamsGroups() {
		return kerr.UnsupportedVersion
	}
	if req.Topology == nil {
		return nil
	}
	topics := (&streams.Topology{Subtopologies: req.Topology.Subtopologies}).Topics()
	for i := range req.Topology.Subtopologies {
		topics = append(topics, req.Topology.Subtopologies[i].RepartitionSinkTopics...)
	}
	for _, topic := range topics {
		switch {
		case config.IsInternal(topic):
			return fmt.Errorf("a topology cannot use the internal topic %s: %w",
				topic, kerr.StreamsInvalidTopology)
		case !metadata.ValidTopicName(topic):
			return fmt.Errorf("a topology cannot use %q, which is not a valid topic name: %w",
				topic, kerr.StreamsInvalidTopology)
		}
	}
	for _, topic := range topics {
		if !k.mayWithTopic(topic) {
			return kerr.TopicAuthorizationFailed
		}
	}
	return nil
}

// createForStreams asks the controller to create topics of an application. The answer says so where
// it names the missing topics, if the client may not create them or if the last try to create them
// failed.
func (k *call) createForStreams(
	topics []streams.InternalTopic, resp *kmsg.StreamsGroupHeartbeatResponse,
) {
	var refused, failed []string
	for _, t := range topics {
		if !k.mayCreate(t.Name) {
			refused = append(refused, t.Name)
		} else if why := k.server.uncreated[t.Name]; why != "" {
			failed = append(failed, fmt.Sprintf("%s (%s)", t.Name, why))
		}
	}
	detail := ""
	switch {
	case len(refused) > 0:
		detail = "; the client is not authorized to create " + strings.Join(refused, ", ")
	case len(failed) > 0:
		detail = "; could not be created: " + strings.Join(failed, ", ")
	}
	for i := range resp.Status {
		if resp.Status[i].StatusCode == streams.MissingInternalTopics {
			resp.Status[i].StatusDetail = kstring.Message(resp.Status[i].StatusDetail + detail)
		}
	}
	if len(refused) == 0 {
		k.server.createTopics(creatableInternal(topics), k.client, clientIDOf(k))
	}
}

func creatableInternal(topics []streams.InternalTopic) (wanted []kmsg.CreateTopicsRequestTopic) {
	for _, t := range topics {
		c := kmsg.NewCreateTopicsRequestTopic()
		c.Topic, c.NumPartitions, c.ReplicationFactor = t.Name, t.Partitions, t.ReplicationFactor
		if t.ReplicationFactor == 0 {
			c.ReplicationFactor = -1
		}
		for _, o := range t.Configs {
			c.Configs = append(
				c.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: o.Key, Value: kmsg.StringPtr(o.Value)},
			)
		}
		wanted = append(wanted, c)
	}
	return wanted
}
