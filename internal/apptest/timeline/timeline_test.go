package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRetryIsDeduplicatedOnlyWithTheSameSequence(t *testing.T) {
	s := newScript(t, oneBroker)
	p := s.idempotent("safe", nil)
	s.loseResponse()
	p.produce("a", "b")
	p.sequence = 0
	p.produce("a", "b")
	s.loseResponse()
	p.produce("c")
	p.produce("c") // the application's own retry
	plain := s.plain("plain", "out")
	s.loseResponse()
	plain.produce("d")
	s.pass(4 * time.Second)
	plain.produce("d", "e")
	s.expect(`
safe | fault: the broker handles its Produce, and the response is lost +
safe | retries 2 records after no response: the broker deduplicates the retry, out-0@0..1
safe | sends 1 record again after no response, as a new batch: the log has duplicates, out-0@2..3
plain | fault: the broker handles its Produce, and the response is lost
plain | gets no write acknowledged for 4.2s: records may expire in the client
plain | sends 1 record again after no response, without idempotence: the log has duplicates, out-0@4..5
plain | produces 1 record to out-0`)
}

func TestEqualRecordsThatWereAcknowledgedAreNoRetries(t *testing.T) {
	s := newScript(t, oneBroker)
	for p := s.plain("p", "out"); s.conns < 3; {
		p.produce("same", "same")
	}
	s.expect(`
p | produces 6 records to out-0 + +`)
}

func TestFailedWriteIsShownBetweenItsClientsCommits(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	s.plain("shop", "in").produce("0", "1", "2", "3")
	s.fetch("app", "in", 0, 0)
	for offset := range int64(3) {
		s.commit("app", membership{}, offset+1)
	}
	p := s.plain("app", "out")
	s.must(s.live.Take(schedule.Input{Kind: schedule.ClientFault, Label: "f", Text: "fail-request app"}))
	s.failProduce(kerr.NotEnoughReplicas)
	p.produce("a")
	s.must(s.live.Take(schedule.Input{Kind: schedule.ClientFault, Label: "f", Ends: true}))
	s.commit("app", membership{}, 4)
	s.loseResponse()
	p.produce("b")
	s.expect(`
shop | produces 4 records to in-0
app | commits in-0@2 for group g +
app | commits in-0@3 for group g
- | fault: fail-request app
app | fault: its Produce fails before the broker sees it
app | gets NOT_ENOUGH_REPLICAS for 1 record to out, and does not retry: not in the log
- | fault ends: fail-request app
app | commits in-0@4 for group g
app | fault: the broker handles its Produce, and the response is lost
app | gets no response for 1 record to out, and does not retry: written nevertheless, out-0@0`)
}

func TestAcknowledgedRecordIsLostInAnUncleanElection(t *testing.T) {
	s := newScript(t, `cluster brokers=5 voters=5 session=1s heartbeat=200ms lag=2s
live brokers=a:1,a:2,a:3,a:4,a:5
property unclean.recovery.rule=kafka
topic name=out partitions=1 rf=2 min.isr=1 unclean=true replicas=1,2
`)
	p := s.plain("p", "out")
	p.produce("kept")
	s.kill("n2")
	p.acks = 1
	p.produce("a", "b")
	s.kill("n1")
	s.must(s.live.End(s.live.Lasting()[0]))
	s.pass(10 * time.Second)
	if missing := s.live.Ledger().Missing(); s.leader("out") != 2 || len(missing) != 1 {
		t.Fatalf("missing: %v", missing)
	}
	s.expect(`
p | produces 1 record to out-0
- | fault: kill n2
p | produces 2 records with acks=1, acknowledged by n1 and lost later: out-0@1..2
- | fault: kill n1
- | fault ends: kill n2
- | n2 wins an unclean election for out-0
- | n2 becomes the leader of out-0`)
}

func TestExpiredMemberCannotCommitAndItsRecordsAreFetchedAgain(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	s.plain("shop", "in").produce("0", "1", "2", "3")
	first := s.join("first")
	s.fetch("first", "in", 0, 0)
	s.fetch("stranger", "in", 0, 0)
	s.plain("first", "out").produce("result")
	s.loseResponse()
	s.commit("first", first, 1)
	s.pass(7 * time.Second)
	second := s.join("second")
	s.fetch("second", "in", 1, 0)
	s.plain("second", "out").produce("result", "other")
	s.commit("first", first, 4)
	s.commit("second", second, 4)
	s.expect(`
shop | produces 4 records to in-0
first | joins: group g rebalances
first | is assigned in-0 in-1 in group g
first | produces 1 record to out-0
first | fault: the broker handles its OffsetCommit, and the response is lost
first | gets no response when it commits in-0@1 for group g: the commit takes effect nevertheless
first | misses its session timeout: group g rebalances
second | joins: group g rebalances
second | is assigned in-0 in-1 in group g
second | fetches in-0@1..3, which first of its group has fetched before
second | produces 2 records to out-0
second | writes a key and value that the log has already: out-0@0..1
first | gets UNKNOWN_MEMBER_ID when it commits in-0@4 for group g: the commit has no effect
second | commits in-0@4 for group g`)
}

func TestCommitPastUnfetchedRecordsIsASkip(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	s.plain("shop", "in").produce("0", "1", "2", "3", "4")
	m := s.join("app")
	s.fetch("stranger", "in", 0, 0)
	s.fetch("app", "in", 3, 0)
	s.commit("app", m, 5)
	s.expect(`
shop | produces 5 records to in-0
app | joins: group g rebalances
app | is assigned in-0 in-1 in group g
app | commits in-0@5 for group g
app | commits past in-0@0..2, which no client of group g ever fetches`)
}

func TestConsumerAndStreamsProtocolsShowAssignments(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	consumer := &kmsg.ConsumerGroupHeartbeatRequest{
		Group: "c", MemberID: "m", RebalanceTimeoutMillis: 5000, SubscribedTopicNames: []string{"in"},
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	s.send("consumer", 1, consumer)
	s.send("consumer", 1, &kmsg.ConsumerGroupHeartbeatRequest{
		Group: "c", MemberID: "m", MemberEpoch: -1, RebalanceTimeoutMillis: -1,
	})
	none, process := []kmsg.TaskIDs{}, "p"
	s.send("streams", 0, &kmsg.StreamsGroupHeartbeatRequest{
		Group: "s", MemberID: "m", RebalanceTimeoutMillis: 5000, ProcessID: &process,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
				{SubtopologyID: "0", SourceTopics: []string{"in"}},
			},
		},
	})
	s.pass(time.Minute)
	s.expect(`
consumer | joins: group c rebalances
consumer | is assigned in-0 in-1 in group c
consumer | leaves or is removed: group c rebalances
streams | joins: group s rebalances
streams | is assigned tasks 0_0 0_1 in group s
streams | misses its session timeout: group s rebalances`)
}

func TestTransactionsEndInFourWays(t *testing.T) {
	s := newScript(t, oneBroker+"property transaction.abort.timed.out.transaction.cleanup.interval.ms=1000\n")
	s.findCoordinators()
	id := "tx"
	p := s.idempotent("old", &id)
	for _, commit := range []bool{false, true} {
		p.produce("a", "b")
		p.end(commit)
	}
	p.produce("c")
	successor := s.idempotent("new", &id)
	p.end(true)
	successor.produce("d")
	s.pass(7 * time.Second)
	s.fetch("careful", "out", 0, 1)
	s.fetch("careless", "out", 0, 0)
	s.expect(`
old | produces 2 records to out-0
old | aborts its transaction (tx); it wrote out-0@0..1, written again later
old | produces 3 records to out-0 +
old | commits a transaction (tx), 2 records in all
old | its transaction (tx) is aborted by fencing: new has started a new producer; it wrote out-0@6, of which 1 record is never written again
old | gets PRODUCER_FENCED for EndTxn of transactional id tx
new | produces 1 record to out-0
new | its transaction (tx) is aborted by timeout; it wrote out-0@8, of which 1 record is never written again
careless | fetches out-0@0..1,6,8 with read_uncommitted: their transaction aborts`)
}

func TestCommitAfterAnAbortNeedsAnotherFetch(t *testing.T) {
	for _, rewinds := range []bool{false, true} {
		s := newScript(t, oneBroker)
		s.findCoordinators()
		s.plain("shop", "in").produce("0", "1")
		id := "tx"
		p := s.idempotent("app", &id)
		s.fetch("app", "in", 0, 1)
		p.sendOffset(1)
		p.end(false)
		if rewinds {
			s.fetch("app", "in", 0, 1)
		}
		p.sendOffset(2)
		p.end(true)
		lines := s.timeline()
		has := func(k Kind) bool { return slices.ContainsFunc(lines, func(l Line) bool { return l.Kind == k }) }
		if has(NotRewound) == rewinds || has(FetchedAgain) != rewinds {
			t.Errorf("rewinds: %t\n%s", rewinds, strings.Join(lines.Strings(), "\n"))
		}
	}
}

func TestClientsTextStaysText(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	const hostile = "a\x1b[2J\n%d\u202e"
	id := hostile
	p := s.idempotent(hostile, &id)
	p.produce("a")
	p.end(false)
	s.plain("", "out").produce("b")
	lines := s.timeline()
	var printed strings.Builder
	lines.Print(&printed)
	for _, got := range []string{printed.String(), strings.Join(lines.Strings(), "\n")} {
		if strings.ContainsAny(got, "\x1b\u202e") || strings.Count(got, `a\u001b[2J\u000a%d\u202e`) != 3 ||
			!strings.Contains(got, "(no client id)") {
			t.Errorf("got:\n%s", got)
		}
	}
	if lines[0].Client != hostile {
		t.Errorf("JSON needs the client id as it is, not %q", lines[0].Client)
	}
}

func TestLongTimelineKeepsTheOnlyLineOfAKind(t *testing.T) {
	var lines Timeline
	for i := range 100 {
		lines = append(lines, Line{Count: 1, Kind: Duplicated, Text: fmt.Sprint(i), weight: harmful},
			Line{Count: 1, Kind: Commit, Text: "routine"})
	}
	lines = append(lines, Line{Count: 1, Kind: Rebalance, Text: "expired", weight: notable})
	var printed strings.Builder
	lines.Print(&printed)
	if few := lines.Highlights(); len(few) != 10 || last(few).Text != "expired" {
		t.Errorf("highlights: %v", few)
	}
	if !strings.HasSuffix(printed.String(), "expired\n141 of 201 lines omitted as less relevant; --json has all\n") {
		t.Errorf("got:\n%s", &printed)
	}
}
