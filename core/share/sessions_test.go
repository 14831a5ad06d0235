package share

import (
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestRequestsFollowTheEpochsOfTheirSession(t *testing.T) {
	r := holding(t)
	const invalid, notFound = "INVALID_SHARE_SESSION_EPOCH", "SHARE_SESSION_NOT_FOUND"
	r.expect("an acknowledgement opens", r.ack("b", 0, 0, ackAccept), invalid)
	r.expect("a first fetch acknowledges", r.ask("b", inEpoch(0), acks(0, 0, 1)), "INVALID_REQUEST")
	r.expect("no session", r.ask("b", inEpoch(1)), notFound)
	r.expect("no session to close", r.ask("b", inEpoch(epochCloses)), notFound)
	r.expect("a skipped epoch", r.ask("a", inEpoch(2)), invalid)
	r.expect("the next epoch", r.ask("a", inEpoch(1)), "")
	r.expect("a repeated epoch", r.ask("a", inEpoch(1)), invalid)
	r.m.sessions[sessionKey{"g", "a"}].epoch = math.MaxInt32 - 1
	r.expect("the last epoch", r.ask("a", inEpoch(math.MaxInt32-1)), "")
	r.expect("the epoch after it", r.ask("a", inEpoch(1)), "")
	r.expect("the close", r.ask("a", inEpoch(epochCloses)), "")
	r.expect("after the close", r.ask("a", inEpoch(2)), notFound)
}

func TestSessionBeyondTheLimitIsRejectedAfterItsWait(t *testing.T) {
	r := newRig(t)
	for _, member := range []string{"a", "b", "c", "a"} {
		r.expect(member, r.fetch(member, inEpoch(epochOpens)), "")
	}
	got := r.ask("d", waits(time.Second))
	r.expect("at first", got, "waits")
	r.Run(time.Second)
	r.expect("after the wait", got, "SHARE_SESSION_LIMIT_REACHED")
}

func TestPartitionsOfAllSessionsFitTheMemoryBudget(t *testing.T) {
	r := newRig(t)
	r.Env.Memory.FetchSessions = 3 * bytesPerKey
	r.expect("two", r.fetch("a", names(key0, key1)), "")
	r.expect("a new session for them", r.fetch("a", names(key0, key1), inEpoch(epochOpens)), "")
	r.expect("the third", r.fetch("b"), "")
	if got := r.fetch("b", names(key1)); !errors.Is(got.err, kerr.ShareSessionLimitReached) {
		t.Fatalf("the fourth: %v", got)
	}
	r.expect("the rejected session", r.fetch("b"), "SHARE_SESSION_NOT_FOUND")
	r.fetch("a", func(q *Request) { q.Forgotten = []sharestate.Key{key1} })
	r.expect("after a has forgotten one", r.fetch("b", names(key0, key1), inEpoch(epochOpens)), "")
}

func TestSessionRemembersItsPartitionsUntilTheyAreForgotten(t *testing.T) {
	r := newRig(t)
	for i, want := range []int{2, 0} { // only the first response names partitions without records
		if got := r.fetch("a", names(key0, key1)); len(got.answers) != want {
			t.Errorf("response %d names %d partitions", i, len(got.answers))
		}
	}
	r.produce(key0, 1)
	r.produce(key1, 1)
	forget := func(q *Request) { q.Forgotten = []sharestate.Key{key0} }
	r.expect("fetch", r.fetch("a", names(), forget), "p1:0-0#1")
	if got := r.fetch("a", names(key0), forget); len(got.answers) > 0 {
		t.Errorf("the response names a partition that its request forgets: %+v", got.answers)
	}
}

func TestPartitionThatCannotBeServedHasItsOwnError(t *testing.T) {
	of := func(topic [16]byte, index int32) func(*Request) {
		return names(sharestate.Key{Group: "g", Topic: topic, Partition: index})
	}
	denied := func(q *Request) { q.MayRead = func(string) bool { return false } }
	onlyAcks := func(q *Request) { q.OnlyAcks = true }
	for _, c := range []struct {
		change func(*Request)
		want   string
	}{
		{of([16]byte{9}, 0), "UNKNOWN_TOPIC_ID"},
		{of(topicID, 2), "UNKNOWN_TOPIC_OR_PARTITION"},
		{of(topicID, -1), "UNKNOWN_TOPIC_OR_PARTITION"},
		{denied, "TOPIC_AUTHORIZATION_FAILED"},
	} {
		r := holding(t)
		r.expect("fetch", r.ask("b", c.change, waits(time.Minute)), c.want)
		r.expect("ack", r.ask("a", c.change, onlyAcks, acks(0, 0, ackAccept)), c.want)
		r.expect("no ack", r.ask("a", c.change, onlyAcks), c.want)
	}
}

func TestAcknowledgementNeedsALoadedPartitionOnItsLeader(t *testing.T) {
	r := newRig(t)
	r.fetch("a", names(key1))
	r.Elect(topicID, 2)
	r.expect("never fetched, on a follower", r.ack("a", 0, 0, ackAccept), "NOT_LEADER_FOR_PARTITION")
	r.Elect(topicID, 1)
	r.expect("never fetched", r.ack("a", 0, 0, ackAccept), "INVALID_RECORD_STATE")
	r.delay = time.Second
	r.fetch("a")
	r.expect("loading", r.ack("a", 0, 0, ackAccept), "INVALID_RECORD_STATE")
	r.Elect(topicID, 2)
	r.expect("on a follower", r.ack("a", 0, 0, ackAccept), "NOT_LEADER_FOR_PARTITION")
}

func TestResponseToValidAcknowledgementsNamesEachPartitionOfTheRequest(t *testing.T) {
	for kind, want := range map[int8]int{ackAccept: 2, -1: 1} {
		r := holding(t)
		got := r.ask("a", names(key0, key1), acks(0, 0, kind), func(q *Request) { q.OnlyAcks = true })
		if len(got.answers) != want || !got.answers[0].Acked {
			t.Errorf("type %d: %+v", kind, got.answers)
		}
	}
}

func TestBrokerWithoutRoomForStateNarrowsTheWindow(t *testing.T) {
	const limit = 1 << 20
	r := newRig(t, "share.partition.max.record.locks=2000")
	r.Env.State = statelimit.NewLedger(r.Loop, r, limit)
	r.produce(key0, 300)
	r.expect("with room", r.fetch("a", atMost(10)), "0-9#1")
	r.m.gauge().Watch(func() int64 { return 2 * limit })
	r.m.gauge().Recount()
	r.expect("without room", r.fetch("a", atMost(300)), "10-99#1")
}

func TestPartitionThatARequestNamesTwiceCountsOnce(t *testing.T) {
	r := newRig(t)
	r.Env.Memory.FetchSessions = bytesPerKey
	r.expect("fetch", r.fetch("a", names(key0, key0)), "")
}

type testClient struct{}

func (testClient) Identity() (origin, clientID string) { return "User:app", "c" }

func TestBrokerWithoutRoomForStateLoadsAFewPartitionsAtATime(t *testing.T) {
	const limit = 32 * (statelimit.SharePartitionBytes + 100) // one partition may load
	r := newRig(t)
	r.CreateTopic("wide", [16]byte{2}, 20)
	r.Env.State = statelimit.NewLedger(r.Loop, r, limit)
	r.m.gauge().Watch(r.m.weight)
	r.Env.State.NewGauge(statelimit.ShareState, func() int64 { return 2 * limit }).Recount()
	r.Env.State.Serve(testClient{})
	r.delay = time.Second
	var keys []sharestate.Key
	for i := range int32(20) {
		keys = append(keys, sharestate.Key{Group: "g", Topic: [16]byte{2}, Partition: i})
	}
	for loaded := 0; loaded < len(keys); loaded = len(r.m.partitions) {
		got := r.fetch("a", names(keys...))
		isRejected := func(a Answer) bool { return errors.Is(a.Err, kerr.ReplicaNotAvailable) }
		if len(r.m.partitions) == loaded || loaded == 0 && !slices.ContainsFunc(got.answers, isRejected) {
			t.Fatalf("%d partitions, and then %d: %v", loaded, len(r.m.partitions), got)
		}
		r.Run(lockTime)
	}
}
