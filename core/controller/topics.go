package controller

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// maxPartitionsPerRequest bounds what one request may create: it becomes one batch.
const maxPartitionsPerRequest = 10_000

var errTooManyPartitions = refuse(kerr.PolicyViolation,
	fmt.Sprintf("a request may create at most %d partitions", maxPartitionsPerRequest))

var errDuplicateTopic = refuse(kerr.InvalidRequest, "duplicate topic name")

// fault is an error with what to tell the client.
type fault struct {
	err     *kerr.Error
	message string
}

// told is the message for the client; nil: there is none.
func (f *fault) told() *string {
	if f.message == "" {
		return nil
	}
	return new(kstring.Message(f.message))
}

func refuse(err *kerr.Error, message string) *fault { return &fault{err, message} }

// CreateTopics creates topics, each on its own: one that is refused does not keep the others
// (KIP-4). With ValidateOnly it answers the same and creates nothing.
func (c *Controller) CreateTopics(req *kmsg.CreateTopicsRequest, charge Charge, done func(*kmsg.CreateTopicsResponse)) {
	failed := func(err *kerr.Error) *kmsg.CreateTopicsResponse { return createTopicsError(req, err) }
	if !c.Active() {
		done(failed(kerr.NotController))
		return
	}
	type result = kmsg.CreateTopicsResponseTopic
	resp := kmsg.NewPtrCreateTopicsResponse()
	left := [passes]int{maxPartitionsPerRequest, maxPartitionsPerRequest}
	var named mentions[string]
	check := func(i int, pass pass) verdict[result] {
		t := &req.Topics[i]
		if times := named.take(t.Topic); times != 1 {
			return verdict[result]{result: topicRefused(t.Topic, errDuplicateTopic), omitted: times == 0}
		}
		created, err := c.createTopic(t, &left[pass])
		if err == nil && pass == firstPass {
			err = charge.take(len(created.partitions))
		}
		if err != nil {
			return verdict[result]{result: topicRefused(t.Topic, err)}
		}
		return verdict[result]{result: created.response(), accepted: true, records: created.records()}
	}
	plan[*kmsg.CreateTopicsResponse, result]{
		elements: len(req.Topics), prepare: func() { named = timesNamed(req.Topics) }, check: check,
		validateOnly: req.ValidateOnly, resp: resp, results: &resp.Topics, failed: failed,
	}.run(c, done)
}

// timesNamed counts how often each topic is named. A request can have half a million, so they are not compared in pairs.
func timesNamed(topics []kmsg.CreateTopicsRequestTopic) map[string]int {
	named := make(map[string]int, len(topics))
	for i := range topics {
		named[topics[i].Topic]++
	}
	return named
}

func createTopicsError(req *kmsg.CreateTopicsRequest, err *kerr.Error) *kmsg.CreateTopicsResponse {
	resp := kmsg.NewPtrCreateTopicsResponse()
	for _, t := range req.Topics {
		resp.Topics = append(resp.Topics, topicRefused(t.Topic, refuse(err, err.Description)))
	}
	return resp
}

func topicRefused(name string, f *fault) kmsg.CreateTopicsResponseTopic {
	rt := kmsg.NewCreateTopicsResponseTopic()
	rt.Topic, rt.ErrorCode, rt.ErrorMessage = name, f.err.Code, f.told()
	rt.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // null is for who may not see them
	return rt
}

// newTopic is a topic that passed all checks.
type newTopic struct {
	name       string
	id         [16]byte
	configs    []metadata.Record
	partitions []*metadata.PartitionRecord
}

func (t *newTopic) response() kmsg.CreateTopicsResponseTopic {
	rt := kmsg.NewCreateTopicsResponseTopic()
	rt.Topic, rt.TopicID = t.name, t.id
	rt.NumPartitions, rt.ReplicationFactor = int32(len(t.partitions)), int16(len(t.partitions[0].Replicas))
	return rt
}

// records are the topic, its configs, and its partitions, in Kafka's order.
func (t *newTopic) records() []metadata.Record {
	records := append([]metadata.Record{&metadata.TopicRecord{Name: t.name, TopicID: t.id}}, t.configs...)
	for _, p := range t.partitions {
		records = append(records, p)
	}
	return records
}

// createTopic checks one topic. left is how many partitions the request may still create.
func (c *Controller) createTopic(t *kmsg.CreateTopicsRequestTopic, left *int) (*newTopic, *fault) {
	if f := c.checkNewName(t.Topic); f != nil {
		return nil, f
	}
	configs, f := c.creationConfigs(t)
	if f != nil {
		return nil, f
	}
	replicas, f := c.newAssignment(t, *left)
	if f != nil {
		return nil, f
	}
	*left -= len(replicas)
	nt := &newTopic{name: t.Topic, id: c.newID(), configs: configs}
	nt.partitions, f = c.newPartitions(nt.id, 0, replicas, len(t.ReplicaAssignment) > 0)
	return nt, f
}

func (c *Controller) checkNewName(name string) *fault {
	if why := metadata.TopicNameFault(name); why != "" {
		return refuse(kerr.InvalidTopicException, why)
	}
	if name == event.MetadataPartition.Topic {
		return refuse(kerr.InvalidRequest, "the cluster metadata log cannot be created as a topic")
	}
	if c.img.Topic(name) != nil {
		return refuse(kerr.TopicAlreadyExists, "topic '"+name+"' already exists")
	}
	if t := c.img.TopicWithCollision(name); t != nil {
		return refuse(kerr.InvalidTopicException, "topic '"+name+"' collides with existing topic: "+t.Name)
	}
	return nil
}

// newAssignment is the replicas of each new partition: given by the client, or placed. Counts and an
// assignment exclude each other.
func (c *Controller) newAssignment(t *kmsg.CreateTopicsRequestTopic, left int) ([][]int32, *fault) {
	if len(t.ReplicaAssignment) > 0 {
		return c.manualAssignment(t, left)
	}
	n, factor := t.NumPartitions, t.ReplicationFactor
	switch {
	case factor < -1 || factor == 0:
		return nil, refuse(kerr.InvalidReplicationFactor, fmt.Sprintf(
			"the replication factor must be positive, or -1 for the default, but is %d", factor))
	case n < -1 || n == 0:
		return nil, refuse(kerr.InvalidPartitions, fmt.Sprintf(
			"the number of partitions must be positive, or -1 for the default, but is %d", n))
	}
	if n == -1 {
		n = c.cfg.NumPartitions
	}
	if int(n) > left {
		return nil, errTooManyPartitions
	}
	if factor == -1 {
		return c.placeByDefault(int(n))
	}
	return c.placeReplicas(int(n), int(factor))
}

func (c *Controller) placeReplicas(n, factor int) ([][]int32, *fault) {
	replicas, err := place(c.rand, c.usableBrokers(), n, factor)
	if err != nil {
		return nil, refuse(err, c.placementFailure(factor))
	}
	return replicas, nil
}

// usableBrokers are those that may get new replicas: not shutting down, with a directory that is not
// cordoned. A fenced broker gets replicas as one that was killed does: its shutdown is over, and what it
// said of its directories is old.
//
// Counter-example without the latter: one of three brokers stops while its disk is full. No topic of three
// replicas could be created until it is back and has space. Kafka can, since its brokers do not say that
// they are full. But what an administrator has cordoned stays so: a broker that was emptied may stop for good.
func (c *Controller) usableBrokers() []usableBroker {
	var out []usableBroker
	c.img.Brokers(func(b *metadata.Broker) bool {
		if (b.Fenced || !b.InControlledShutdown) && c.takesReplicas(b) {
			out = append(out, usableBroker{b.ID, b.Rack, b.Fenced})
		}
		return true
	})
	return out
}

func (c *Controller) takesReplicas(b *metadata.Broker) bool {
	cordoned, _ := c.img.ConfigValue(metadata.ResourceBroker, strconv.Itoa(int(b.ID)), keyCordonedLogDirs)
	return hasUncordonedDir(b) || b.Fenced && cordoned == ""
}

func hasUncordonedDir(b *metadata.Broker) bool {
	return len(b.Dirs) == 0 || slices.ContainsFunc(b.Dirs, func(d [16]byte) bool { return !slices.Contains(b.CordonedDirs, d) })
}

// manualAssignment is the client's own: each partition from 0 on once, all of one size.
func (c *Controller) manualAssignment(t *kmsg.CreateTopicsRequestTopic, left int) ([][]int32, *fault) {
	switch {
	case t.ReplicationFactor != -1 || t.NumPartitions != -1:
		return nil, refuse(kerr.InvalidRequest, "with a replica assignment, partitions and replication factor must be -1")
	case len(t.ReplicaAssignment) > left:
		return nil, errTooManyPartitions
	}
	replicas := make([][]int32, len(t.ReplicaAssignment))
	for _, a := range t.ReplicaAssignment {
		if a.Partition < 0 || int(a.Partition) >= len(replicas) || replicas[a.Partition] != nil {
			return nil, refuse(kerr.InvalidReplicaAssignment, "partitions must be 0, 1, … without a gap or a duplicate")
		}
		if f := c.checkAssignment(a.Replicas, nil, len(t.ReplicaAssignment[0].Replicas)); f != nil {
			return nil, f
		}
		replicas[a.Partition] = slices.Clone(a.Replicas)
	}
	return replicas, nil
}

// checkAssignment checks the replicas of one partition that a client gave. now are those it has:
// they may stay where no new ones go.
//
// Counter-example without the exception: the disks of all brokers are full. An administrator adds a broker
// and moves one replica of each partition to it, but the others are on brokers that take no replicas. Kafka
// has no such brokers, unless an administrator says so.
func (c *Controller) checkAssignment(replicas, now []int32, factor int) *fault {
	if len(replicas) == 0 || len(replicas) != factor {
		return refuse(kerr.InvalidReplicaAssignment, "every partition must have the same number of replicas, at least one")
	}
	for n, id := range replicas {
		b := c.img.Broker(id)
		if b == nil || !hasUncordonedDir(b) && !slices.Contains(now, id) || slices.Contains(replicas[:n], id) {
			return refuse(kerr.InvalidReplicaAssignment, "the replica assignment lists a "+
				"broker twice, or a broker that is unregistered or has only cordoned log "+
				"directories")
		}
	}
	return nil
}

// newPartitions are the records of partitions from index first on. The ISR is the active replicas;
// its first leads. A broker that is presumed down is in it only if no other can be.
func (c *Controller) newPartitions(topicID [16]byte, first int32, replicas [][]int32, manual bool) ([]*metadata.PartitionRecord, *fault) {
	out := make([]*metadata.PartitionRecord, len(replicas))
	for n, ids := range replicas {
		isr := slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return !c.img.Broker(id).Active() })
		if len(isr) == 0 {
			if manual {
				return nil, refuse(kerr.InvalidReplicaAssignment, "all brokers of a partition are fenced or shutting down")
			}
			return nil, refuse(kerr.InvalidReplicationFactor, "all brokers are fenced or shutting down")
		}
		if running := slices.DeleteFunc(slices.Clone(isr), c.isPresumedDown); len(running) > 0 {
			isr = running
		}
		out[n] = &metadata.PartitionRecord{
			PartitionID: first + int32(n), TopicID: topicID, Replicas: ids, Isr: isr, Leader: isr[0],
			Directories: c.defaultDirs(ids),
		}
	}
	return out, nil
}

func (c *Controller) defaultDirs(ids []int32) [][16]byte {
	dirs := make([][16]byte, len(ids))
	for n, id := range ids {
		dirs[n] = c.defaultDir(id)
	}
	return dirs
}

// defaultDir is the directory of a new replica: the only one the broker has, or its own choice (KIP-858). Before that the metadata
// had none.
func (c *Controller) defaultDir(id int32) [16]byte {
	if !c.hasDirectories() {
		return metadata.DirMigrating
	}
	if b := c.img.Broker(id); b != nil && len(b.Dirs) == 1 {
		return b.Dirs[0]
	}
	return metadata.DirUnassigned
}

// base64Dash is the six bits that url-safe base64 writes as a dash.
const base64Dash = 62

// newID draws a version 4 uuid that Kafka would draw too: none of the reserved ones, none whose text
// begins with a dash, which tools would take for an option.
func (c *Controller) newID() (id [16]byte) {
	for {
		binary.BigEndian.PutUint64(id[:8], c.rand.Uint64())
		binary.BigEndian.PutUint64(id[8:], c.rand.Uint64())
		id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
		if id[0]>>2 != base64Dash {
			return id
		}
	}
}

// DeleteTopics deletes topics by name or, from version 6 on, by id.
func (c *Controller) DeleteTopics(req *kmsg.DeleteTopicsRequest, charge Charge, done func(*kmsg.DeleteTopicsResponse)) {
	c.DeletePermittedTopics(req, func(string) bool { return true }, charge, done)
}

// DeletePermittedTopics is DeleteTopics for a client that may delete only some topics. A check by
// the caller is not enough: a topic can be created between two turns of a large request.
func (c *Controller) DeletePermittedTopics(
	req *kmsg.DeleteTopicsRequest, may func(topic string) bool, charge Charge,
	done func(*kmsg.DeleteTopicsResponse),
) {
	failed := func(err *kerr.Error) *kmsg.DeleteTopicsResponse {
		return deleteTopicsError(topicRefs(req), err)
	}
	if !c.Active() {
		done(failed(kerr.NotController))
		return
	}
	if c.cfg.NoDeletion {
		done(failed(deletionDisabled(req.Version)))
		return
	}
	var refs []kmsg.DeleteTopicsRequestTopic
	named := mentions[topicKey]{}
	prepare := func() {
		refs = topicRefs(req)
		for _, ref := range refs {
			named[refKey(ref)]++
		}
	}
	check := func(i int, pass pass) (v verdict[kmsg.DeleteTopicsResponseTopic]) {
		t, err := c.findTopic(refs[i])
		if times := takeTopic(named, refs[i], t); times != 1 {
			err, v.omitted = kerr.InvalidRequest, times == 0 && pass == firstPass
		}
		if err == nil && !may(t.Name) {
			err = kerr.TopicAuthorizationFailed
		}
		if err == nil {
			if why := c.neededAsItIs(t.Name); why != "" {
				v.result = deleteRefused(refs[i], kerr.PolicyViolation)
				v.result.ErrorMessage = &why
				return v
			}
		}
		if err == nil && charge != nil && pass == firstPass {
			err = charge(len(t.Partitions))
		}
		if err != nil {
			v.result = deleteRefused(refs[i], err)
			return v
		}
		v.accepted, v.records = true, []metadata.Record{&metadata.RemoveTopicRecord{TopicID: t.ID}}
		v.result.Topic, v.result.TopicID = &t.Name, t.ID
		return v
	}
	resp := kmsg.NewPtrDeleteTopicsResponse()
	plan[*kmsg.DeleteTopicsResponse, kmsg.DeleteTopicsResponseTopic]{
		elements: len(req.Topics) + len(req.TopicNames), prepare: prepare, check: check,
		resp: resp, results: &resp.Topics, failed: failed,
	}.run(c, done)
}

// deletionDisabled is the error of delete.topic.enable=false; old clients do not know the newer one.
func deletionDisabled(version int16) *kerr.Error {
	if version < 3 {
		return kerr.InvalidRequest
	}
	return kerr.TopicDeletionDisabled
}

// topicKey is a topic as a request names it.
type topicKey struct {
	id    [16]byte
	name  string
	named bool
}

// takeTopic is mentions.take for a topic, which may be named both ways. t is nil if it is unknown.
func takeTopic(named mentions[topicKey], ref kmsg.DeleteTopicsRequestTopic, t *metadata.Topic) int {
	if t == nil {
		return named.take(refKey(ref))
	}
	byID, byName := topicKey{id: t.ID}, topicKey{name: t.Name, named: true}
	times := named[byID] + named[byName]
	if times > 1 {
		named[byID], named[byName] = 0, 0
	}
	return times
}

func refKey(ref kmsg.DeleteTopicsRequestTopic) topicKey {
	if ref.Topic == nil {
		return topicKey{id: ref.TopicID}
	}
	return topicKey{ref.TopicID, *ref.Topic, true}
}

// topicRefs are the topics of a request of any version.
func topicRefs(req *kmsg.DeleteTopicsRequest) []kmsg.DeleteTopicsRequestTopic {
	refs := slices.Clone(req.Topics)
	for _, name := range req.TopicNames {
		refs = append(refs, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	}
	return refs
}

func (c *Controller) findTopic(ref kmsg.DeleteTopicsRequestTopic) (*metadata.Topic, *kerr.Error) {
	byID := ref.TopicID != [16]byte{}
	switch {
	case byID == (ref.Topic != nil):
		return nil, kerr.InvalidRequest
	case byID:
		if t := c.img.TopicByID(ref.TopicID); t != nil {
			return t, nil
		}
		return nil, kerr.UnknownTopicID
	}
	if t := c.img.Topic(*ref.Topic); t != nil {
		return t, nil
	}
	return nil, kerr.UnknownTopicOrPartition
}

func deleteTopicsError(refs []kmsg.DeleteTopicsRequestTopic, err *kerr.Error) *kmsg.DeleteTopicsResponse {
	resp := kmsg.NewPtrDeleteTopicsResponse()
	for _, ref := range refs {
		resp.Topics = append(resp.Topics, deleteRefused(ref, err))
	}
	return resp
}

func deleteRefused(ref kmsg.DeleteTopicsRequestTopic, err *kerr.Error) kmsg.DeleteTopicsResponseTopic {
	rt := kmsg.NewDeleteTopicsResponseTopic()
	rt.Topic, rt.TopicID, rt.ErrorCode, rt.ErrorMessage = ref.Topic, ref.TopicID, err.Code, &err.Description
	return rt
}
