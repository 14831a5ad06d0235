package client

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/txn"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// admin is the client that creates the topics.
type admin struct {
	*Client
	unlimited bool // the quotas are taken back, or about to be
}

const AdminNode = schedule.ClientNode - 1

func newAdmin(a *Clients) *admin { return &admin{Client: newClient(a, "admin", AdminNode)} }

// CreateTopics asks until all topics exist. It starts before the cluster does.
func (a *admin) CreateTopics() {
	if len(a.all.schedule.Options.Topics) > 0 {
		a.Loop.After(500*time.Millisecond, a.ask)
	}
}

// isStarting reports whether a broker that runs has not joined yet. Such a broker would defer the
// request until the first moment that it is unfenced, and lead all partitions.
func (a *admin) isStarting() bool {
	return slices.ContainsFunc(a.all.cluster.Machines, func(n *cluster.Node) bool {
		return n.Up() && n.IsBroker() && !n.Ready && n.Failed == nil
	})
}

func (a *admin) ask() {
	if a.isStarting() {
		a.Loop.After(RetryBackoff, a.ask)
		return
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, int32(a.Timeout.Milliseconds())
	o := &a.all.schedule.Options
	for _, t := range o.TopicPointers() {
		topic := newTopicRequest(t)
		if o.IsSafe() && !o.HasKafkaDefaults() {
			leaveToDefaults(&topic, t, o)
		}
		req.Topics = append(req.Topics, topic)
	}
	a.Send(a.AnyBroker(), req, a.Timeout, AskerFunc(a.onCreated), false)
}

// leaveToDefaults takes from a topic's request what the brokers' defaults promise. The checkers
// still expect those values, so they notice a wrong default.
func leaveToDefaults(
	req *kmsg.CreateTopicsRequestTopic, t *schedule.TopicOptions, o *schedule.Options,
) {
	if req.ReplicationFactor == 3 && o.Cluster.Voters >= 3 && o.Cluster.Controllers == 0 {
		req.ReplicationFactor = -1
	}
	if t.MinISR == 2 {
		req.Configs = slices.DeleteFunc(req.Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool {
			return c.Name == "min.insync.replicas"
		})
	}
}

func newTopicRequest(o *schedule.TopicOptions) kmsg.CreateTopicsRequestTopic {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = o.Name, int32(o.Partitions), int16(o.RF)
	if o.Replicas != "" {
		t.NumPartitions, t.ReplicationFactor, t.ReplicaAssignment = -1, -1, assignments(o.Replicas)
	}
	set := func(key, value string) {
		c := kmsg.NewCreateTopicsRequestTopicConfig()
		c.Name, c.Value = key, &value
		t.Configs = append(t.Configs, c)
	}
	set("min.insync.replicas", strconv.Itoa(o.MinISR))
	set("unclean.leader.election.enable", strconv.FormatBool(o.Unclean))
	if o.SegmentBytes > 0 {
		set("segment.bytes", strconv.FormatInt(o.SegmentBytes, 10))
		set("index.interval.bytes", strconv.FormatInt(indexInterval(o), 10))
	}
	if o.Retention > 0 {
		set("retention.ms", strconv.FormatInt(o.Retention.Milliseconds(), 10))
	}
	if o.Name == config.ShareGroupState {
		set("retention.ms", "-1") // as brokers create it
	}
	if o.Name == schedule.DeadLetterTopic {
		set("errors.deadletterqueue.group.enable", "true")
	}
	if o.RetentionBytes > 0 {
		set("retention.bytes", strconv.FormatInt(o.RetentionBytes, 10))
	}
	if o.Compact {
		set("cleanup.policy", o.CleanupPolicy())
		set("delete.retention.ms", "2000")
	}
	if o.Compression != "" {
		set(keyCompression, o.Compression)
	}
	if o.Timestamps != "" {
		set(keyTimestampType, o.Timestamps)
	}
	if o.FlushMessages > 0 {
		set("flush.messages", strconv.FormatInt(o.FlushMessages, 10))
	}
	if o.FlushTime > 0 {
		set("flush.ms", strconv.FormatInt(o.FlushTime.Milliseconds(), 10))
	}
	for _, kv := range tierConfigs(o) {
		set(kv[0], kv[1])
	}
	return t
}

// assignments reads "1,2,3/2,3,1". What is not a number is no broker, and the controller says so.
func assignments(s string) (list []kmsg.CreateTopicsRequestTopicReplicaAssignment) {
	for i, replicas := range strings.Split(s, "/") {
		a := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		a.Partition = int32(i)
		for _, id := range strings.Split(replicas, ",") {
			n, _ := strconv.Atoi(id)
			a.Replicas = append(a.Replicas, int32(n))
		}
		list = append(list, a)
	}
	return list
}

// agreeOnTransactions has the cluster speak the transaction.version that the run is to have, until it does.
func (a *admin) agreeOnTransactions() {
	t := &a.all.schedule.Options.Transactions
	if !a.all.schedule.Options.HasTransactions() || t.Version == schedule.NewestTxnVersion {
		return
	}
	req, code := FeatureRequest(txn.Version, int16(t.Version), UnsafeDowngrade)
	a.Send(a.AnyBroker(), req, a.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err != nil || code(resp) != 0 {
			a.Loop.After(500*time.Millisecond, a.agreeOnTransactions)
		}
	}), false)
}

func (a *admin) onCreated(resp kmsg.Response, err error) {
	done := err == nil
	if err == nil {
		for _, t := range resp.(*kmsg.CreateTopicsResponse).Topics {
			if err := kerr.ErrorForCode(t.ErrorCode); err != nil && err != kerr.TopicAlreadyExists {
				done = false
				a.all.Note(AdminNode, "create-topics", t.Topic+": "+err.Error())
			}
		}
	}
	if !done {
		a.Loop.After(500*time.Millisecond, a.ask)
		return
	}
	a.limitProducers(true, a.agreeOnTransactions)
}
