package api_test

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTieringIsAlteredByKafkasRules(t *testing.T) {
	x := newTieredWorld(t, 1).clients[0]
	for _, test := range []struct {
		kind      kmsg.ConfigResourceType
		name, ops string
		want      *kerr.Error
	}{
		{ofTopic, "t", "SET remote.storage.enable=false", kerr.InvalidConfig},
		{ofTopic, "t", "DELETE remote.storage.enable", kerr.InvalidConfig},
		{ofTopic, "t", "APPEND cleanup.policy=compact", kerr.InvalidConfig},
		{ofTopic, "t", "SET local.retention.bytes=1", nil},
		{ofTopic, "t", "SET retention.bytes=0", kerr.InvalidConfig},
		{ofTopic, "t", "SET remote.log.copy.disable=true", kerr.InvalidConfig},
		{ofTopic, "t", "SET remote.log.copy.disable=true|DELETE local.retention.bytes", nil},
		{ofTopic, "t", "SET remote.storage.enable=false|SET remote.log.delete.on.disable=true", nil},
		{ofTopic, "t", "DELETE remote.log.delete.on.disable|DELETE remote.log.copy.disable", nil},
		{ofBroker, "", "SET log.cleanup.policy=compact", nil},
		{ofTopic, "t", "SET remote.storage.enable=true", kerr.InvalidConfig},
		{ofBroker, "", "SET log.local.retention.ms=604800001", kerr.InvalidRequest},
		{ofBroker, "", "SET log.local.retention.ms=1000", nil},
		{ofBroker, "1", "SET log.retention.ms=999", kerr.InvalidRequest},
		{ofBroker, "1", "SET remote.log.manager.copy.max.bytes.per.second=0", kerr.InvalidRequest},
		{ofBroker, "1", "SET remote.log.manager.copy.max.bytes.per.second=1", nil},
		{ofBroker, "1", "SET remote.log.storage.system.enable=false", kerr.InvalidRequest},
		{ofBroker, "1", "SET rsm.config.storage.aws.secret.access.key=x", kerr.InvalidRequest},
	} {
		got := x.alter(alteration(test.kind, test.name, strings.Split(test.ops, "|")...))[0]
		x.code(test.ops, got.ErrorCode, test.want)
	}
}

func TestCreatingATieredTopicAgainFindsThatItExists(t *testing.T) {
	x := newTieredWorld(t, 1).clients[0]
	got := ask[*kmsg.CreateTopicsResponse](x, createRequest("t", 1, 1)).Topics[0]
	x.code("create", got.ErrorCode, kerr.TopicAlreadyExists)
}

func TestBrokerDefaultsDoNotEndangerRemoteRecords(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	for _, r := range w.clients[0].alter(
		alteration(ofTopic, config.RemoteLogMetadata, "SET flush.messages=1000", "DELETE retention.bytes"),
		alteration(ofBroker, "", "SET log.retention.bytes=1000000", "SET log.cleanup.policy=compact"),
	) {
		w.code(r.ResourceName, r.ErrorCode, nil)
	}
	w.until("the defaults apply", func() bool { return !w.log(w.nodes[0]).Config().Delete })
	if c := w.log(w.nodes[0]).Config(); !c.Tiered || c.Compact {
		t.Errorf("the tiered log has %+v", c)
	}
	metadata := w.nodes[0].broker.Replicas().Partition(event.Partition{Topic: config.RemoteLogMetadata})
	if c := metadata.Log().Config(); c.FlushMessages != 1 || c.RetentionBytes != -1 || c.RetentionMs != -1 || c.Compact {
		t.Errorf("the metadata log has %+v", c)
	}
}

func TestDescribeConfigsHasNoCredentialsOfTheStore(t *testing.T) {
	x := start(t, 1, "rsm.config.storage.aws.secret.access.key=s3cret").client()
	for _, keys := range [][]string{nil, {"rsm.config.storage.aws.secret.access.key"}} {
		resp := ask[*kmsg.DescribeConfigsResponse](x, describeConfigs(ofBroker, "1", keys...))
		x.code("describe", resp.Resources[0].ErrorCode, nil)
		if strings.Contains(string(resp.AppendTo(nil)), "s3cret") {
			t.Errorf("the response for %v has the secret", keys)
		}
	}
}

func TestBrokersNeedOnlyClusterActionForTheMetadataTopic(t *testing.T) {
	const topic = config.RemoteLogMetadata
	c := start(t, 1, authorized, "remote.log.storage.system.enable=true")
	c.admin().topic("t", 1)
	broker := c.clientWith(clientPort, "ClusterAction Cluster")
	other := c.clientWith(clientPort, "Describe Cluster")
	list := listOffset(7, -1)
	list.Topics[0].Topic = topic
	for _, req := range []kmsg.Request{
		createRequest(topic, 1, 1), produceRequest(11, -1, topic, [16]byte{}, 0, plain("a")),
		list, fetchRequest(11, topic, [16]byte{}, 0, 0),
	} {
		if !isDenied(ask[kmsg.Response](other, req)) || isDenied(ask[kmsg.Response](broker, req)) {
			t.Errorf("%s does not depend on CLUSTER_ACTION", kmsg.NameForKey(req.Key()))
		}
		c.until("the topic is up", func() bool { return c.isUp(topic) })
	}
	if !isDenied(ask[kmsg.Response](broker, produceRequest(11, -1, "t", [16]byte{}, 0, plain("a")))) {
		t.Error("CLUSTER_ACTION may write another topic")
	}
	altered := broker.alter(alteration(ofTopic, topic, "SET retention.ms=1"))[0]
	c.code("alter", altered.ErrorCode, kerr.TopicAuthorizationFailed)
}

func TestCountersOfADeletedTopicStayInTheTotals(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	measure := w.nodes[0].broker.Measure
	copied := measure().Remote.Topics[0].CopyBytes
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.Version, req.TopicNames, req.TimeoutMillis = 5, []string{"t"}, 10_000
	w.code("delete", ask[*kmsg.DeleteTopicsResponse](w.clients[0], req).Topics[0].ErrorCode, nil)
	w.until("the topic's series end", func() bool { return len(measure().Remote.Topics) == 0 })
	if got := measure().Remote.Deleted.CopyBytes; got != copied || got == 0 {
		t.Errorf("deleted topics copied %d bytes, want %d", got, copied)
	}
}
