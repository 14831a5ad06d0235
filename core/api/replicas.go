package api

import (
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// isDerived reports whether a broker key's default follows the number of brokers.
func isDerived(key string) bool {
	isOf := func(k config.ReplicationKeys) bool { return k.Replicas == key }
	return key == config.KeyDefaultReplicas || slices.ContainsFunc(config.InternalKeys, isOf)
}

func (s *Server) expectedBrokers() int {
	img := s.Image()
	return s.Config.ExpectedBrokers(img.NumBrokers(), controller.HasClientTopics(img))
}

// derivesReplicas reports whether the default replication factor follows the number of brokers.
func (s *Server) derivesReplicas() bool {
	return !s.Config.HasKafkaDefaults() && !s.Config.IsSet(config.KeyDefaultReplicas)
}

// awaitsBrokers reports whether to repeat a client's CreateTopics, because the brokers for the
// default replication factor may still be starting. The controller has then created no topic. The
// wait ends after half of the client's time, so that the client gets the controller's message.
func (f *forwarding) awaitsBrokers(response kmsg.Response) bool {
	req, isCreation := f.req.(*kmsg.CreateTopicsRequest)
	if !isCreation || f.client == nil || !f.server.derivesReplicas() {
		return false
	}
	timeout := min(time.Duration(req.TimeoutMillis)*time.Millisecond, forwardPatience)
	waited := forwardPatience - f.deadline.Sub(f.server.Env.Loop.Now())
	hasFactor := func(t kmsg.CreateTopicsRequestTopic) bool { return t.ReplicationFactor != -1 }
	hasOtherResult := func(t kmsg.CreateTopicsResponseTopic) bool {
		return t.ErrorCode != kerr.InvalidReplicationFactor.Code
	}
	results := response.(*kmsg.CreateTopicsResponse).Topics
	return waited < timeout/2 && len(results) > 0 && !slices.ContainsFunc(req.Topics, hasFactor) &&
		!slices.ContainsFunc(results, hasOtherResult)
}

// describedValue is a topic's config as clients see it. A default min.insync.replicas is at most
// the number of replicas, as for the leader. Otherwise kafka-topics --under-min-isr-partitions
// would list each partition of a healthy single node.
func (s *Server) describedValue(c config.TopicConfig, key string, replicas func() int) string {
	if key != "min.insync.replicas" || s.Config.HasKafkaDefaults() {
		return c.Value(key)
	}
	if sourceOf(c.Chain(key)) == config.SourceTopic {
		return c.Value(key)
	}
	return strconv.Itoa(min(int(c.Long(key)), replicas()))
}

// mostReplicas is the highest replication factor among a topic's partitions.
func mostReplicas(t *metadata.Topic) int {
	most := 1
	for _, p := range t.Partitions {
		most = max(most, len(p.Replicas)-len(p.Adding))
	}
	return most
}
