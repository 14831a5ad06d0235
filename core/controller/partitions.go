package controller

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/metadata"
)

// CreatePartitions raises the number of partitions of topics, each on its own (KIP-195).
func (c *Controller) CreatePartitions(req *kmsg.CreatePartitionsRequest, charge Charge, done func(*kmsg.CreatePartitionsResponse)) {
	failed := func(err *kerr.Error) *kmsg.CreatePartitionsResponse { return createPartitionsError(req, err) }
	if !c.Active() {
		done(failed(kerr.NotController))
		return
	}
	left := [passes]int{maxPartitionsPerRequest, maxPartitionsPerRequest}
	named := mentions[string]{}
	prepare := func() {
		for i := range req.Topics {
			named[req.Topics[i].Topic]++
		}
	}
	check := func(i int, pass pass) (v verdict[kmsg.CreatePartitionsResponseTopic]) {
		t := &req.Topics[i]
		times := named.take(t.Topic)
		if v.omitted = times == 0; v.omitted {
			return v
		}
		v.result.Topic = t.Topic
		added, f := c.createPartitions(t, times, left[pass])
		if f == nil && pass == firstPass {
			f = charge.take(len(added))
		}
		if f != nil {
			v.result.ErrorCode, v.result.ErrorMessage = f.err.Code, f.told()
			return v
		}
		v.accepted = true
		left[pass] -= len(added)
		for _, p := range added {
			v.records = append(v.records, p)
		}
		return v
	}
	resp := kmsg.NewPtrCreatePartitionsResponse()
	plan[*kmsg.CreatePartitionsResponse, kmsg.CreatePartitionsResponseTopic]{
		elements: len(req.Topics), prepare: prepare, check: check, validateOnly: req.ValidateOnly,
		resp: resp, results: &resp.Topics, failed: failed,
	}.run(c, done)
}

func createPartitionsError(req *kmsg.CreatePartitionsRequest, err *kerr.Error) *kmsg.CreatePartitionsResponse {
	resp := kmsg.NewPtrCreatePartitionsResponse()
	for _, t := range req.Topics {
		rt := kmsg.NewCreatePartitionsResponseTopic()
		rt.Topic, rt.ErrorCode, rt.ErrorMessage = t.Topic, err.Code, &err.Description
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}

// createPartitions checks a topic that a request names so many times.
func (c *Controller) createPartitions(t *kmsg.CreatePartitionsRequestTopic, times, left int) ([]*metadata.PartitionRecord, *fault) {
	topic := c.img.Topic(t.Topic)
	switch {
	case times > 1:
		return nil, errDuplicateTopic
	case topic == nil:
		return nil, refuse(kerr.UnknownTopicOrPartition, "") // as Kafka, which has no words for it
	}
	now, added := len(topic.Partitions), int(t.Count)-len(topic.Partitions)
	switch why := c.neededAsItIs(topic.Name); {
	case added <= 0:
		return nil, refuse(kerr.InvalidPartitions, fmt.Sprintf(
			"the topic has %d partitions; the new count must be higher, but is %d", now, t.Count))
	case why != "":
		return nil, refuse(kerr.PolicyViolation, why)
	case added > left:
		return nil, errTooManyPartitions
	case t.Assignment != nil && len(t.Assignment) != added:
		return nil, refuse(kerr.InvalidReplicaAssignment, fmt.Sprintf(
			"the request adds %d partitions, but has %d replica assignments",
			added, len(t.Assignment)))
	}
	replicas, f := c.addedAssignment(t, added, len(topic.Partitions[0].Replicas))
	if f != nil {
		return nil, f
	}
	return c.newPartitions(topic.ID, int32(now), replicas, t.Assignment != nil)
}

func (c *Controller) addedAssignment(t *kmsg.CreatePartitionsRequestTopic, n, factor int) ([][]int32, *fault) {
	if t.Assignment == nil {
		return c.placeReplicas(n, factor)
	}
	replicas := make([][]int32, n)
	for i := range t.Assignment {
		if f := c.checkAssignment(t.Assignment[i].Replicas, nil, factor); f != nil {
			return nil, f
		}
		replicas[i] = slices.Clone(t.Assignment[i].Replicas)
	}
	return replicas, nil
}
