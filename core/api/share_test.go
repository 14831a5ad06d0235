package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// quickShares is a cluster that has share groups with short locks.
func quickShares(t *testing.T, size int, more ...string) *client {
	factor, isr := fmt.Sprint("=", min(size, 3)), fmt.Sprint("=", min(size, 2))
	return quickGroups(t, size, append(more,
		"share.coordinator.state.topic.replication.factor"+factor, "share.coordinator.state.topic.min.isr"+isr,
		"share.coordinator.state.topic.num.partitions=4",
		"group.share.min.record.lock.duration.ms=1000", "group.share.record.lock.duration.ms=2000",
		"group.share.assignment.interval.ms=0", "group.share.delivery.count.limit=3")...)
}

// shares has a member join share group id, until it has something of a topic. It returns its epoch.
func (x *client) shares(id, member, topic string) (epoch int32) {
	x.Helper()
	req := kmsg.NewPtrShareGroupHeartbeatRequest()
	req.Version, req.GroupID, req.MemberID, req.SubscribedTopicNames = 1, id, member, []string{topic}
	x.until("a share group has an assignment", func() bool {
		ask[*kmsg.FindCoordinatorResponse](x, findCoordinatorRequest(4, 0, id))
		resp := ask[*kmsg.ShareGroupHeartbeatResponse](x, req)
		if resp.ErrorCode == 0 {
			epoch = resp.MemberEpoch
		}
		return resp.ErrorCode == 0 && resp.Assignment != nil && len(resp.Assignment.TopicPartitions) > 0
	})
	return epoch
}

func (x *client) quits(id, member string) {
	x.Helper()
	req := kmsg.NewPtrShareGroupHeartbeatRequest()
	req.Version, req.GroupID, req.MemberID, req.MemberEpoch = 1, id, member, -1
	x.code("leave", ask[*kmsg.ShareGroupHeartbeatResponse](x, req).ErrorCode, nil)
}

// shared is a ShareFetch of partition 0 of a topic, by member m, with what it says of offsets.
func shared(epoch int32, group string, topic [16]byte, acks ...kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch) *kmsg.ShareFetchRequest {
	req, member := kmsg.NewPtrShareFetchRequest(), "m"
	req.Version, req.GroupID, req.MemberID, req.ShareSessionEpoch = 2, &group, &member, epoch
	req.MaxBytes, req.MaxRecords, req.BatchSize = 1<<20, 500, 500
	isRenewal := func(a kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch) bool {
		return slices.Contains(a.AcknowledgeTypes, renew)
	}
	if req.IsRenewAck = slices.ContainsFunc(acks, isRenewal); req.IsRenewAck {
		req.MinBytes, req.MaxBytes, req.MaxRecords, req.MaxWaitMillis = 0, 0, 0, 0
	}
	p := kmsg.NewShareFetchRequestTopicPartition()
	p.AcknowledgementBatches = acks
	t := kmsg.NewShareFetchRequestTopic()
	t.TopicID, t.Partitions = topic, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return req
}

const (
	accept  = 1
	release = 2
	reject  = 3
	renew   = 4
)

func acked(kind int8, first, last int64) kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch {
	a := kmsg.NewShareFetchRequestTopicPartitionAcknowledgementBatch()
	a.FirstOffset, a.LastOffset, a.AcknowledgeTypes = first, last, []int8{kind}
	return a
}

// sharer is member m of share group s, which fetches topic t.
type sharer struct {
	*client
	topic [16]byte
	epoch int32
}

// fetch says what became of records, and returns "first-last x deliveries" of what it gets.
func (s *sharer) fetch(acks ...kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch) (got []string) {
	s.Helper()
	resp := ask[*kmsg.ShareFetchResponse](s.client, shared(s.epoch, "s", s.topic, acks...))
	s.code("share fetch", resp.ErrorCode, nil)
	s.epoch++
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			s.code("partition", p.ErrorCode, nil)
			s.code("acknowledgement", p.AcknowledgeErrorCode, nil)
		}
	}
	return acquired(resp)
}

func acquired(resp *kmsg.ShareFetchResponse) (got []string) {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			for _, a := range p.AcquiredRecords {
				got = append(got, fmt.Sprintf("%d-%d x%d", a.FirstOffset, a.LastOffset, a.DeliveryCount))
			}
		}
	}
	return got
}

func (s *sharer) gets(want string, acks ...kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch) {
	s.Helper()
	got := s.fetch(acks...)
	for end := s.world.Now().Add(time.Second); len(got) == 0 && want != "" && s.world.Now() < end; {
		s.wait(100 * time.Millisecond)
		got = s.fetch()
	}
	if text := fmt.Sprint(got); text != "["+want+"]" {
		s.Errorf("fetched %s, want %s", text, want)
	}
}

// sharing is a topic with n records, and a member that has nothing yet.
func sharing(x *client, n int) *sharer {
	x.Helper()
	id := x.topicOf("t", 1, min(len(x.nodes), 3))
	x.setGroup("s", "share.auto.offset.reset=earliest")
	x.shares("s", "m", "t")
	for range n {
		x.code("produce", x.produce(13, -1, "t", id, plain("v")).ErrorCode, nil)
	}
	return &sharer{client: x, topic: id}
}

func (x *client) setGroup(name, setting string) {
	x.Helper()
	x.code("set "+setting, x.alter(alteration(ofGroup, name, "SET "+setting))[0].ErrorCode, nil)
	x.wait(100 * time.Millisecond)
}

// What a member says of records decides who gets them next.
func TestRecordsGoToMembersUntilTheyAreDone(t *testing.T) {
	s := sharing(quickShares(t, 1), 10)
	s.gets("0-9 x1")
	s.gets("2-3 x2", acked(accept, 0, 1), acked(release, 2, 3), acked(reject, 4, 4))
	s.gets("", acked(accept, 2, 3))
	s.wait(1500 * time.Millisecond)
	s.gets("", acked(renew, 5, 6)) // else they would be free after two seconds
	s.wait(time.Second)
	s.gets("7-9 x2")
	s.gets("5-6 x2", acked(accept, 7, 9))
	s.wait(2100 * time.Millisecond)
	s.gets("5-5 x3") // each has its last delivery alone
	s.gets("6-6 x3")
	s.wait(2100 * time.Millisecond)
	s.gets("") // three deliveries are the limit
}

// A renewal is the leader's business alone, as is the end of a session that has nothing: the share coordinator
// stores only what becomes of records.
func TestARenewalIsNotStored(t *testing.T) {
	s := sharing(quickShares(t, 1), 2)
	s.gets("0-1 x1")
	s.wait(100 * time.Millisecond)
	stored := func() (records int64) {
		for i := range int32(4) {
			id := event.Partition{Topic: "__share_group_state", Index: i}
			records += s.nodes[0].broker.Replicas().Partition(id).Log().LogEndOffset()
		}
		return records
	}
	before := stored()
	s.gets("", acked(renew, 0, 1))
	if n := stored() - before; n != 0 {
		t.Errorf("a renewal has written %d records", n)
	}
	s.gets("", acked(accept, 0, 1))
	before = stored()
	s.epoch = -1
	s.fetch()
	s.wait(100 * time.Millisecond)
	if n := stored() - before; n != 0 {
		t.Errorf("the end of a session has written %d records", n)
	}
}

// Clients say that a request renews, and fetch nothing with it (KIP-1222).
func TestARenewalSaysSoAndFetchesNothing(t *testing.T) {
	s := sharing(quickShares(t, 1), 1)
	s.gets("0-0 x1")
	unsaid := shared(s.epoch, "s", s.topic, acked(renew, 0, 0))
	unsaid.IsRenewAck = false
	resp := ask[*kmsg.ShareFetchResponse](s.client, unsaid)
	s.code("a renewal that does not say so", resp.Topics[0].Partitions[0].AcknowledgeErrorCode, kerr.InvalidRequest)
	s.epoch++
	fetches := shared(s.epoch, "s", s.topic, acked(renew, 0, 0))
	fetches.MaxBytes = 1
	s.code("one that fetches", ask[*kmsg.ShareFetchResponse](s.client, fetches).ErrorCode, kerr.InvalidRequest)
	s.gets("", acked(renew, 0, 0))
}

// What a member has already is not sent with records that come back to it.
func TestOnlyWhatAMemberGetsIsSent(t *testing.T) {
	s := sharing(quickShares(t, 1), 3)
	s.gets("0-2 x1")
	req := shared(s.epoch, "s", s.topic, acked(release, 1, 1))
	req.MaxWaitMillis = 500
	resp := ask[*kmsg.ShareFetchResponse](s.client, req)
	got, want := resp.Topics[0].Partitions[0].Records, len(plain("v"))
	if len(got) != want || fmt.Sprint(acquired(resp)) != "[1-1 x2]" {
		t.Errorf("%d bytes with %s, want %d with 1-1 x2", len(got), acquired(resp), want)
	}
}

// A session's first answer names each partition, as its member may wait for that; later ones only those
// that have something to tell.
func TestAnAnswerNamesEachPartitionOnce(t *testing.T) {
	s := sharing(quickShares(t, 1), 0)
	for i, want := range []int{1, 0} {
		if got := len(ask[*kmsg.ShareFetchResponse](s.client, shared(int32(i), "s", s.topic)).Topics); got != want {
			t.Errorf("answer %d names %d topics, want %d", i, got, want)
		}
	}
}

func TestAMembersIDFitsAUUID(t *testing.T) {
	x := quickShares(t, 1)
	req := kmsg.NewPtrShareGroupHeartbeatRequest()
	req.Version, req.GroupID, req.SubscribedTopicNames = 1, "s", []string{"t"}
	for length, want := range map[int]int16{0: kerr.InvalidRequest.Code, 36: 0, 37: kerr.InvalidRequest.Code} {
		req.MemberID = strings.Repeat("m", length)
		x.until(fmt.Sprintf("an id of %d characters has code %d", length, want), func() bool {
			ask[*kmsg.FindCoordinatorResponse](x, findCoordinatorRequest(4, 0, "s"))
			return ask[*kmsg.ShareGroupHeartbeatResponse](x, req).ErrorCode == want
		})
	}
}

// A group that allows no renewal refuses a request with one as a whole: the member still has all of its
// records.
func TestARefusedRenewalChangesNothing(t *testing.T) {
	s := sharing(quickShares(t, 1), 4)
	s.setGroup("s", "share.renew.acknowledge.enable=false")
	s.gets("0-3 x1")
	resp := ask[*kmsg.ShareFetchResponse](s.client, shared(s.epoch, "s", s.topic, acked(accept, 0, 1), acked(renew, 2, 3)))
	s.epoch++
	s.code("renewal", resp.Topics[0].Partitions[0].AcknowledgeErrorCode, kerr.InvalidRecordState)
	s.gets("", acked(accept, 0, 3))
	if got := s.shareOffset(); got != "4/0" {
		t.Errorf("start/lag %s, want 4/0", got)
	}
}

// A malformed acknowledgement is refused for its partition alone: the member gets records of the other one, and
// its session goes on.
func TestAMalformedAcknowledgementIsItsPartitionsAlone(t *testing.T) {
	x := quickShares(t, 1)
	s := &sharer{client: x, topic: x.topicOf("t", 2, 1)}
	s.setGroup("s", "share.auto.offset.reset=earliest")
	s.shares("s", "m", "t")
	s.code("produce", s.produce(13, -1, "t", s.topic, plain("v")).ErrorCode, nil)
	s.gets("0-0 x1")
	req := shared(s.epoch, "s", s.topic, acked(accept, 0, 0))
	other := kmsg.NewShareFetchRequestTopicPartition()
	other.Partition, other.AcknowledgementBatches = 1, append(other.AcknowledgementBatches, acked(accept, 1, 0))
	req.Topics[0].Partitions = append(req.Topics[0].Partitions, other)
	resp := ask[*kmsg.ShareFetchResponse](s.client, req)
	s.epoch++
	s.code("fetch", resp.ErrorCode, nil)
	for i, want := range []*kerr.Error{nil, kerr.InvalidRequest} {
		s.code(fmt.Sprint("acknowledgement of partition ", i), resp.Topics[0].Partitions[i].AcknowledgeErrorCode, want)
	}
	s.gets("")
}

// The next leader knows what is done, and delivers the rest again.
func TestTheNextLeaderGoesOnWhereTheLastOneWas(t *testing.T) {
	s := sharing(quickShares(t, 1), 6)
	s.gets("0-5 x1")
	s.gets("", acked(accept, 0, 1), acked(accept, 4, 4))
	if err := s.restart(1); err != nil {
		t.Fatal(err)
	}
	next := &sharer{client: s.dial(1, clientPort), topic: s.topic}
	var got []string
	next.until("the broker leads again", func() bool {
		got = acquired(ask[*kmsg.ShareFetchResponse](next.client, shared(0, "s", s.topic)))
		return len(got) > 0
	})
	if text := fmt.Sprint(got); text != "[2-3 x1 5-5 x1]" { // who had them is not stored
		t.Errorf("fetched %s", text)
	}
}

// A group that begins with the latest records gets all that are written from then on, also those that the
// next leader takes before a member asks it.
func TestTheNextLeaderBeginsWhereTheGroupBegan(t *testing.T) {
	x := quickShares(t, 1)
	s := &sharer{client: x, topic: x.topicOf("t", 1, 1)}
	s.shares("s", "m", "t")
	s.gets("")
	s.wait(100 * time.Millisecond)
	if err := s.restart(1); err != nil {
		t.Fatal(err)
	}
	next := &sharer{client: s.dial(1, clientPort), topic: s.topic}
	next.until("the broker takes records", func() bool {
		return next.produce(13, -1, "t", s.topic, plain("v")).ErrorCode == 0
	})
	var got []string
	next.until("the member gets them", func() bool {
		got = acquired(ask[*kmsg.ShareFetchResponse](next.client, shared(0, "s", s.topic)))
		return len(got) > 0
	})
	if text := fmt.Sprint(got); text != "[0-0 x1]" {
		t.Errorf("fetched %s", text)
	}
}

// A group that reads committed records only gets none of an aborted transaction: offsets 0 and 1, and
// the marker at 2, are no record's.
func TestACommittedShareGroupGetsNothingThatWasAborted(t *testing.T) {
	w := newTxnWorld(t, 1, "share.coordinator.state.topic.replication.factor=1",
		"share.coordinator.state.topic.min.isr=1", "share.coordinator.state.topic.num.partitions=1",
		"group.share.assignment.interval.ms=0")
	x := w.clients[0]
	x.setGroup("s", "share.auto.offset.reset=earliest")
	x.setGroup("s", "share.isolation.level=read_committed")
	x.shares("s", "m", "t")
	p := w.initialize("id", 2)
	write := func(commit bool, values ...string) {
		x.code("produce", p.produce(0, values...).ErrorCode, nil)
		p.end(commit)
		w.until("the transaction has ended", func() bool { return len(w.read(0, true)) > 0 || !commit })
	}
	write(false, "a", "b")
	write(true, "c")
	s := &sharer{client: x, topic: w.topicID}
	s.gets("2-4 x1")
	visible := len(w.read(0, true))
	write(false, "d")
	write(true, "e")
	w.until("the second commit is visible", func() bool { return len(w.read(0, true)) > visible })
	s.gets("6-8 x1", acked(accept, 2, 4))
}

// Java's consumer names a partition that it has lost twice: among those with acknowledgements, and among the
// forgotten ones.
func TestAMemberAcknowledgesWhatItForgets(t *testing.T) {
	s := sharing(quickShares(t, 1), 1)
	s.gets("0-0 x1")
	req := shared(s.epoch, "s", s.topic, acked(accept, 0, 0))
	gone := kmsg.NewShareFetchRequestForgottenTopicsData()
	gone.TopicID, gone.Partitions = s.topic, []int32{0}
	req.ForgottenTopicsData, req.MaxBytes = append(req.ForgottenTopicsData, gone), 0
	s.code("forget", ask[*kmsg.ShareFetchResponse](s.client, req).ErrorCode, nil)
	s.code("produce", s.produce(13, -1, "t", s.topic, plain("v")).ErrorCode, nil)
	req = shared(s.epoch+1, "s", s.topic)
	req.Topics = nil
	if got := acquired(ask[*kmsg.ShareFetchResponse](s.client, req)); len(got) > 0 {
		t.Errorf("the member gets %s of a partition that it has forgotten", got)
	}
	if got := s.shareOffset(); got != "1/1" {
		t.Errorf("start/lag %s, want 1/1", got)
	}
}

// A member for which a broker has no room asks again at once, so it is refused as late as it wants to wait.
func TestAMemberTooManyIsRefusedSlowly(t *testing.T) {
	s := sharing(quickShares(t, 1, "group.share.max.share.sessions=1"), 1)
	s.gets("0-0 x1")
	req, other, since := shared(0, "s", s.topic), "other", s.world.Now()
	req.MemberID, req.MaxWaitMillis = &other, 500
	s.code("fetch", ask[*kmsg.ShareFetchResponse](s.client, req).ErrorCode, kerr.ShareSessionLimitReached)
	if waited := s.world.Now().Sub(since); waited < 500*time.Millisecond {
		t.Errorf("refused after %s", waited)
	}
}

// A group whose state is lost, as that of a topic with one replica may be, has members that ask again at
// once.
func TestAMemberOfAGroupWithoutStateIsRefusedSlowly(t *testing.T) {
	s := sharing(quickShares(t, 1), 1)
	gone := kmsg.NewPtrDeleteShareGroupStateRequest()
	gone.GroupID, gone.Topics = "s", []kmsg.DeleteShareGroupStateRequestTopic{{
		TopicID: s.topic, Partitions: []kmsg.DeleteShareGroupStateRequestTopicPartition{{}},
	}}
	state := ask[*kmsg.DeleteShareGroupStateResponse](s.client, gone)
	s.code("delete the state", state.Topics[0].Partitions[0].ErrorCode, nil)
	refused := 0
	for end := s.world.Now().Add(10 * time.Second); s.world.Now() < end; {
		req := shared(0, "s", s.topic)
		req.MaxWaitMillis = 500
		resp := ask[*kmsg.ShareFetchResponse](s.client, req)
		if code := resp.Topics[0].Partitions[0].ErrorCode; code != 0 {
			s.code("fetch", code, kerr.UnknownServerError)
			refused++
		}
	}
	if refused == 0 || refused > 10 {
		t.Errorf("refused %d times in 10 seconds", refused)
	}
}

func describeShares(x *client, group string) kmsg.ShareGroupDescribeResponseGroup {
	req := kmsg.NewPtrShareGroupDescribeRequest()
	req.Version, req.GroupIDs = 1, []string{group}
	return ask[*kmsg.ShareGroupDescribeResponse](x, req).Groups[0]
}

// shareOffset is start/lag of partition 0 of topic t.
func (x *client) shareOffset() string {
	x.Helper()
	g := kmsg.NewDescribeShareGroupOffsetsRequestGroup()
	g.GroupID = "s"
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	req.Version, req.Groups = 1, append(req.Groups, g)
	resp := ask[*kmsg.DescribeShareGroupOffsetsResponse](x, req)
	x.code("offsets", resp.Groups[0].ErrorCode, nil)
	if len(resp.Groups[0].Topics) == 0 {
		return "none"
	}
	p := resp.Groups[0].Topics[0].Partitions[0]
	x.code("offset", p.ErrorCode, nil)
	return fmt.Sprint(p.StartOffset, "/", p.Lag)
}

func TestShareGroupsAreDescribedResetAndDeleted(t *testing.T) {
	s := sharing(quickShares(t, 1), 10)
	s.gets("0-9 x1")
	s.gets("", acked(accept, 0, 3), acked(accept, 6, 6))
	if got := s.shareOffset(); got != "4/5" {
		t.Errorf("start/lag %s, want 4/5", got)
	}
	told := describeShares(s.client, "s")
	if told.GroupState != "Stable" || len(told.Members) != 1 || told.Members[0].Assignment.TopicPartitions[0].Topic != "t" {
		t.Errorf("%+v", told)
	}
	s.code("of another kind", describeShares(s.client, "g").ErrorCode, kerr.GroupIDNotFound)
	alter := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	alter.GroupID = "s"
	alter.Topics = []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: "t", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: 7}}}}
	s.code("reset with a member", ask[*kmsg.AlterShareGroupOffsetsResponse](s.client, alter).ErrorCode, kerr.NonEmptyGroup)
	s.code("delete with a member", s.deleteGroup("s"), kerr.NonEmptyGroup)

	s.quits("s", "m")
	resp := ask[*kmsg.AlterShareGroupOffsetsResponse](s.client, alter)
	s.code("reset", resp.ErrorCode, nil)
	s.code("reset of a partition", resp.Topics[0].Partitions[0].ErrorCode, nil)
	if got := s.shareOffset(); got != "7/3" {
		t.Errorf("start/lag %s, want 7/3", got)
	}
	s.shares("s", "m", "t")
	s.until("the leader follows", func() bool { // it is fenced when it stores something
		s.epoch = 0
		return slices.Contains(s.fetch(), "7-9 x1")
	})
	s.quits("s", "m")

	forget := kmsg.NewPtrDeleteShareGroupOffsetsRequest()
	forget.GroupID, forget.Topics = "s", []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "t"}, {Topic: "u"}}
	gone := ask[*kmsg.DeleteShareGroupOffsetsResponse](s.client, forget)
	s.code("forget", gone.Topics[0].ErrorCode, nil)
	s.code("forget what is unknown", gone.Topics[1].ErrorCode, kerr.UnknownTopicOrPartition)
	if got := s.shareOffset(); got != "none" {
		t.Errorf("start/lag %s after it was deleted", got)
	}
	s.code("delete", s.deleteGroup("s"), nil)
	s.code("described", describeShares(s.client, "s").ErrorCode, kerr.GroupIDNotFound)
}

// Without the feature nobody gets anything, and with it all goes on.
func TestShareGroupsAreSwitchedByTheirFeature(t *testing.T) {
	s := sharing(quickShares(t, 1), 3)
	s.gets("0-2 x1")
	s.code("off", ask[*kmsg.UpdateFeaturesResponse](s.client, updateFeature("share.version", 0, 2)).ErrorCode, nil)
	s.until("it is off", func() bool { return s.nodes[0].broker.Image().Feature("share.version") == 0 })
	s.code("fetch", ask[*kmsg.ShareFetchResponse](s.client, shared(s.epoch, "s", s.topic)).ErrorCode, kerr.UnsupportedVersion)
	s.code("describe", describeShares(s.client, "s").ErrorCode, kerr.UnsupportedVersion)
	s.code("on", ask[*kmsg.UpdateFeaturesResponse](s.client, updateFeature("share.version", 1, 1)).ErrorCode, nil)
	s.until("it is on", func() bool { return s.nodes[0].broker.Image().Feature("share.version") == 1 })
	s.gets("", acked(accept, 0, 2))
}

func TestOffsetsOfAShareGroupStayWhileTheFeatureIsOff(t *testing.T) {
	s := sharing(quickShares(t, 1), 3)
	s.gets("0-2 x1")
	s.quits("s", "m")
	setLevel := func(level int16, way int8) {
		update := updateFeature("share.version", level, way)
		s.code("update", ask[*kmsg.UpdateFeaturesResponse](s.client, update).ErrorCode, nil)
		s.until("the level", func() bool {
			return s.nodes[0].broker.Image().Feature("share.version") == level
		})
	}
	before := s.shareOffset()
	setLevel(0, 2)
	alter := &kmsg.AlterShareGroupOffsetsRequest{GroupID: "s"}
	alter.Topics = []kmsg.AlterShareGroupOffsetsRequestTopic{{
		Topic: "t", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: 2}},
	}}
	remove := &kmsg.DeleteShareGroupOffsetsRequest{GroupID: "s"}
	remove.Topics = []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "t"}}
	describe := &kmsg.DescribeShareGroupOffsetsRequest{}
	describe.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "s"}}
	join := &kmsg.ShareGroupHeartbeatRequest{
		Version: 1, GroupID: "s", MemberID: "n", SubscribedTopicNames: []string{"t"},
	}
	x, off := s.client, kerr.UnsupportedVersion
	s.code("alter", ask[*kmsg.AlterShareGroupOffsetsResponse](x, alter).ErrorCode, off)
	s.code("delete", ask[*kmsg.DeleteShareGroupOffsetsResponse](x, remove).ErrorCode, off)
	described := ask[*kmsg.DescribeShareGroupOffsetsResponse](x, describe)
	s.code("describe", described.Groups[0].ErrorCode, off)
	s.code("join", ask[*kmsg.ShareGroupHeartbeatResponse](x, join).ErrorCode, off)
	setLevel(1, 1)
	if after := s.shareOffset(); after != before {
		t.Errorf("start/lag %s, want %s", after, before)
	}
}

// Kafka 4.4 has a second level of the feature, and its data is taken over.
func TestShareGroupsGoOnInAClusterWithDeadLetters(t *testing.T) {
	c := startWith(t, 1, map[string]int16{"metadata.version": 33, "share.version": 2})
	// No broker coordinates the group, since there is no topic for groups. But the request is served.
	c.code("describe", describeShares(c.dial(1, clientPort), "s").ErrorCode, kerr.NotCoordinator)
}
