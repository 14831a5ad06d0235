package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (n *node) onChange(c env.Change) {
	if key := kmsg.Key(c.Request.Key()); n.changes != nil {
		n.changes[key] = append(n.changes[key], c)
	}
}

// keepChanges forgets the changes so far, and keeps those from now on.
func (c *cluster) keepChanges() {
	for _, n := range c.nodes {
		n.changes = map[kmsg.Key][]env.Change{}
	}
}

func (c *cluster) changes(key kmsg.Key) (all []env.Change) {
	for _, n := range c.nodes {
		all = append(all, n.changes[key]...)
	}
	return all
}

func (n *node) awaitChange(c *cluster, key kmsg.Key) env.Change {
	c.Helper()
	c.until("the change is reported", func() bool { return len(n.changes[key]) > 0 })
	return n.changes[key][0]
}

func topicDeletion(name string) *kmsg.DeleteTopicsRequest {
	return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 30_000, TopicNames: []string{name}}
}

func TestWaitingDeletionOfRecordsIsReportedAtOnceAndAtShutdown(t *testing.T) {
	c := start(t, 3, "broker.session.timeout.ms=60000", "controlled.shutdown.enable=false")
	id := c.client().topicOf("t", 1, 3)
	leader := c.nodes[c.nodes[0].broker.Image().Topic("t").Partitions[0].Leader-1]
	x := c.dial(leader.id, clientPort)
	x.produce(9, -1, "t", id, plain("a", "b"))
	c.keepChanges()
	c.nodes[leader.id%3].loop.Pause()
	x.send(deleteRecordsRequest(2, "t", 0, 2))
	early := leader.awaitChange(c, kmsg.DeleteRecords)
	if early.Response != nil || !early.Changed().Waiting[event.Partition{Topic: "t"}] {
		t.Errorf("while it waits: %+v", early)
	}
	isDown := false
	x.loop.After(0, func() { x.conn.Close() })
	leader.loop.After(10*time.Millisecond, func() { leader.broker.Shutdown(func(error) { isDown = true }) })
	c.until("the leader is down", func() bool { return isDown })
	all := c.changes(kmsg.DeleteRecords)
	if len(all) != 2 || all[1].Response == nil || len(all[1].Changed().Waiting) != 1 {
		t.Errorf("after the shutdown: %+v", all)
	}
}

func TestRetryAfterALostResponseIsReportedAsRepeated(t *testing.T) {
	c := start(t, 3)
	c.client().topicOf("t", 1, 3)
	broker, controller := c.follower(), c.active()
	c.keepChanges()
	x := c.dial(broker.id, clientPort)
	ask[kmsg.Response](x, topicDeletion("absent"))
	if first := broker.awaitChange(c, kmsg.DeleteTopics); first.IsRepeated || !first.HasBegun {
		t.Errorf("without a fault: %+v", first)
	}
	c.keepChanges()
	x.send(topicDeletion("t"))
	c.until("appended", func() bool { return controller.broker.Controller().Image().Topic("t") == nil })
	c.net.Reset(broker.host.Name(), controller.host.Name())
	got := broker.awaitChange(c, kmsg.DeleteTopics)
	code := got.Response.(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode
	c.code("the retry", code, kerr.UnknownTopicOrPartition)
	if !got.IsRepeated {
		t.Errorf("%+v", got)
	}
}

func TestDeposedControllerReportsThatItHasBegun(t *testing.T) {
	c := start(t, 3)
	c.client().topicOf("t", 1, 3)
	follower, controller := c.follower(), c.active()
	c.keepChanges()
	ask[kmsg.Response](c.dial(follower.id, controllerPort), topicDeletion("t"))
	if got := follower.awaitChange(c, kmsg.DeleteTopics); got.HasBegun {
		t.Errorf("a follower: %+v", got)
	}
	x := c.dial(controller.id, controllerPort)
	c.nodes[controller.id%3].loop.Pause()
	c.nodes[(controller.id+1)%3].loop.Pause()
	resp := ask[*kmsg.DeleteTopicsResponse](x, topicDeletion("t"))
	c.code("without a majority", resp.Topics[0].ErrorCode, kerr.NotController)
	if got := controller.awaitChange(c, kmsg.DeleteTopics); !got.HasBegun {
		t.Errorf("the leader: %+v", got)
	}
}

func TestCoordinatorHasBegunOnlyAfterAnAppend(t *testing.T) {
	x := quickGroups(t, 3)
	x.commit(8, "t", x.topicOf("t", 1, 3), 1, nil)
	owner := x.nodes[x.awaitCoordinator(0, "g")-1]
	other := x.nodes[owner.id%3]
	x.keepChanges()
	req := &kmsg.DeleteGroupsRequest{Groups: []string{"g"}}
	ask[kmsg.Response](x.dial(other.id, clientPort), req)
	other.loop.Pause()
	ask[kmsg.Response](x, req)
	if other.changes[kmsg.DeleteGroups][0].HasBegun || !owner.changes[kmsg.DeleteGroups][0].HasBegun {
		t.Errorf("%+v", x.changes(kmsg.DeleteGroups))
	}
}

func TestClientWithoutAnACLIsUnprivileged(t *testing.T) {
	c := start(t, 1, authorized)
	for right, want := range map[string]bool{"Read Topic t": true, "Delete Topic t": false} {
		c.keepChanges()
		ask[kmsg.Response](c.clientWith(clientPort, right), topicDeletion("t"))
		all := c.changes(kmsg.DeleteTopics)
		if len(all) != 2 || all[0].IsUnprivileged != want || all[1].IsUnprivileged != want {
			t.Errorf("with %s: %+v", right, all)
		}
	}
}

func TestCommitIsReportedUnlessItContinuesItsConnectionsProgress(t *testing.T) {
	consumer := quickGroups(t, 1)
	id, operator := consumer.topic("t", 1), consumer.dial(1, clientPort)
	for i, step := range []struct {
		by     *client
		offset int64
		want   string // the earlier offset, if the commit is reported
	}{
		{consumer, 5, "[-1]"}, {consumer, 6, "[]"}, {consumer, 6, "[]"}, {operator, 9, "[6]"},
		{consumer, 10, "[9]"}, {consumer, 11, "[]"}, {consumer, 2, "[11]"},
	} {
		consumer.keepChanges()
		consumer.code("commit", step.by.commit(int16(10-i), "t", id, step.offset, nil).ErrorCode, nil)
		var got []int64
		for _, c := range consumer.changes(kmsg.OffsetCommit) {
			got = append(got, c.Changed().Resets[event.Partition{Topic: "t"}])
		}
		if fmt.Sprint(got) != step.want {
			t.Errorf("step %d: %v, want %s", i, got, step.want)
		}
	}
}

func TestForwardCommitAfterAPauseIsAResetUnlessItHasALeaderEpoch(t *testing.T) {
	x := quickGroups(t, 1)
	id := x.topic("t", 1)
	x.commit(8, "t", id, 1, nil)
	for epoch, want := range []int{1, 0} {
		x.wait(11 * time.Second)
		x.keepChanges()
		req := commitRequest(8, "t", id, int64(10+epoch), nil)
		req.Topics[0].Partitions[0].LeaderEpoch = int32(epoch - 1)
		ask[kmsg.Response](x, req)
		if got := len(x.changes(kmsg.OffsetCommit)); got != want {
			t.Errorf("leader epoch %d: %d reports, want %d", epoch-1, got, want)
		}
	}
}

func TestCommitAtAnotherCoordinatorIsNotReported(t *testing.T) {
	x := quickGroups(t, 3)
	id := x.topicOf("t", 1, 3)
	other := x.dial(x.awaitCoordinator(0, "g")%3+1, clientPort)
	x.keepChanges()
	resp := ask[*kmsg.OffsetCommitResponse](other, commitRequest(8, "t", id, 1, nil))
	x.code("commit", resp.Topics[0].Partitions[0].ErrorCode, kerr.NotCoordinator)
	if got := x.changes(kmsg.OffsetCommit); got != nil {
		t.Errorf("%+v", got)
	}
}

func TestMembersCommitsAreNotReportedAndFailuresOnceAMinute(t *testing.T) {
	x := quickGroups(t, 1)
	id := x.topic("t", 1)
	joined := ask[*kmsg.JoinGroupResponse](x, joinRequest(3, ""))
	ask[kmsg.Response](x, syncRequest(3, joined, "a"))
	x.keepChanges()
	req := commitRequest(8, "t", id, 1, nil)
	req.MemberID, req.Generation = joined.MemberID, joined.Generation
	x.code("a member", ask[*kmsg.OffsetCommitResponse](x, req).Topics[0].Partitions[0].ErrorCode, nil)
	counts := []int{len(x.changes(kmsg.OffsetCommit))}
	for _, pause := range []time.Duration{0, time.Second, time.Minute} {
		x.wait(pause)
		x.commit(8, "absent", id, 1, nil)
		counts = append(counts, len(x.changes(kmsg.OffsetCommit)))
	}
	if !slices.Equal(counts, []int{0, 1, 1, 2}) {
		t.Error(counts)
	}
}

func TestOnlyAbortsByOthersAreReported(t *testing.T) {
	w := newTxnWorld(t, 3)
	w.keepChanges()
	var p *txnProducer
	for _, isCommit := range []bool{true, false} {
		p = w.initialize("id", 2)
		p.produce(0, "a")
		p.produce(1, "b")
		p.end(isCommit)
	}
	p = w.initialize("id", 2)
	p.produce(0, "open")
	w.initialize("id", 2)
	aborts := w.changes(kmsg.InitProducerID)
	if len(aborts) != 1 || len(w.changes(kmsg.WriteTxnMarkers)) != 0 {
		t.Fatalf("%+v, and markers %+v", aborts, w.changes(kmsg.WriteTxnMarkers))
	}
	if r := aborts[0].Response.(*kmsg.InitProducerIDResponse); r.ErrorCode != 0 ||
		r.ProducerID != p.pid || r.ProducerEpoch != p.epoch {
		t.Errorf("%+v", r)
	}
	ask[kmsg.Response](w.clients[0], &kmsg.WriteTxnMarkersRequest{Version: 1})
	if got := w.changes(kmsg.WriteTxnMarkers); len(got) != 1 {
		t.Errorf("an administrator's markers: %+v", got)
	}
}
