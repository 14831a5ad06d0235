package controller

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/yield"
)

const manyTopics = 3 * yield.Slice

// createMany creates t0, t1 and so on, and calls between after the first slice.
func (w *world) createMany(between func()) (resp *kmsg.CreateTopicsResponse, charged int) {
	req := &kmsg.CreateTopicsRequest{}
	for i := range manyTopics {
		req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{
			Topic: fmt.Sprint("t", i), NumPartitions: 1, ReplicationFactor: 1,
		})
	}
	charge := func(n int) *kerr.Error { charged += n; return nil }
	w.CreateTopics(req, charge, func(r *kmsg.CreateTopicsResponse) { resp = r })
	w.loop.AfterFunc(0, func() {
		if charged == 0 || charged > yield.Slice || len(w.q.batches) > 0 {
			w.t.Fatalf("one turn checked %d topics and wrote %d batches", charged, len(w.q.batches))
		}
		between()
	})
	w.loop.advance(0)
	w.commit()
	return resp, charged
}

func (w *world) beginCreation(name string) {
	w.CreateTopics(&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: name, NumPartitions: 2, ReplicationFactor: 1},
	}}, nil, func(*kmsg.CreateTopicsResponse) {})
}

func TestLargeRequestIsOneBatchThatFollowsFromTheImageBeforeIt(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1)
	resp, charged := w.createMany(func() { w.beginCreation("t0") })
	if code := resp.Topics[0].ErrorCode; code != kerr.TopicAlreadyExists.Code {
		t.Errorf("a topic that was created meanwhile has the code %d", code)
	}
	if len(w.last) != 2*(manyTopics-1) || charged != manyTopics {
		t.Errorf("the batch has %d records, and %d partitions were charged", len(w.last), charged)
	}
	for _, r := range resp.Topics[1:] {
		if r.TopicID != w.committed.Topic(r.Topic).ID {
			t.Fatalf("%s has another id than its result", r.Topic)
		}
	}
}

func TestLargeRequestEndsWithItsEpoch(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1)
	resp, _ := w.createMany(func() { w.failOver(3) })
	if len(resp.Topics) != manyTopics || resp.Topics[0].ErrorCode != kerr.NotController.Code ||
		w.committed.Topic("t0") != nil {
		t.Errorf("%d results, the first is %+v", len(resp.Topics), resp.Topics[0])
	}
}

func TestLargeDeletionNeedsPermissionForATopicCreatedMeanwhile(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1)
	req, code := &kmsg.DeleteTopicsRequest{}, int16(0)
	for i := range manyTopics {
		req.TopicNames = append(req.TopicNames, fmt.Sprint("t", i))
	}
	w.DeletePermittedTopics(req, func(string) bool { return false }, nil,
		func(r *kmsg.DeleteTopicsResponse) { code = r.Topics[0].ErrorCode })
	w.beginCreation("t0")
	w.loop.advance(0)
	if w.commit(); code != kerr.TopicAuthorizationFailed.Code || w.committed.Topic("t0") == nil {
		t.Errorf("code %d, topic %v", code, w.committed.Topic("t0"))
	}
}

func TestLargeDeletionSucceedsAfterAnotherWrite(t *testing.T) {
	for _, byID := range []bool{false, true} {
		w := newWorld(t, nil)
		w.up(1)
		created, _ := w.createMany(func() {})
		req := &kmsg.DeleteTopicsRequest{}
		for _, r := range created.Topics {
			ref := kmsg.DeleteTopicsRequestTopic{Topic: &r.Topic}
			if byID {
				ref = kmsg.DeleteTopicsRequestTopic{TopicID: r.TopicID}
			}
			req.Topics = append(req.Topics, ref)
		}
		var results []kmsg.DeleteTopicsResponseTopic
		w.DeleteTopics(req, nil, func(r *kmsg.DeleteTopicsResponse) { results = r.Topics })
		w.beginCreation("other")
		w.loop.advance(0)
		if w.commit(); len(results) != manyTopics {
			t.Fatalf("by id: %t; %d results", byID, len(results))
		}
		for i, r := range results {
			if name := created.Topics[i].Topic; r.ErrorCode != 0 || w.committed.Topic(name) != nil {
				t.Fatalf("by id: %t; %s is not deleted: error %d", byID, name, r.ErrorCode)
			}
		}
	}
}
