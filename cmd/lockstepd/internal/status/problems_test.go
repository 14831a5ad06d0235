package status

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

var errRefused = errors.New("refused")

// healthy has brokers in two racks, and one partition on the first three.
func healthy(brokers int) *Report {
	r := &Report{Cluster: "c", Quorum: &Quorum{Leader: 1}}
	for id := range int32(brokers) {
		r.Brokers = append(r.Brokers, &Broker{
			ID: id + 1, Rack: fmt.Sprint("r", id%2), Address: fmt.Sprint("n", id), State: Up, Replicas: 1,
			Disks: []Disk{{Path: "/d", Total: 1e12, Free: 5e11}},
		})
	}
	r.Quorum.Voters = []Voter{{1, VoterUp, 0}, {3, VoterUp, 0}, {100, VoterUp, 0}}
	r.Brokers[0].Leaders = 1
	r.partitions = []*partition{{
		partitionID: partitionID{"t", 0}, leader: 1, minISR: 2,
		replicas: []int32{1, 2, 3}, isr: []int32{1, 2, 3},
	}}
	return r
}

// fail gives brokers a state, and removes them from the ISR.
func (r *Report) fail(state BrokerState, ids ...int32) {
	for _, id := range ids {
		b, p := r.broker(id), r.partitions[0]
		if b.State = state; state == Down || state == Unreachable {
			b.failure = errRefused
		}
		p.isr = slices.DeleteFunc(p.isr, func(other int32) bool { return other == id })
	}
}

type mishap struct {
	name  string
	plant func(*Report)
	want  []string // each problem as "kind: a part of its cause"
}

var mishaps = []mishap{
	{"none", func(*Report) {}, nil},
	{"a node that is a voter too is down", func(r *Report) {
		r.fail(Down, 3)
		r.Quorum.Voters[1].State = VoterDown
	}, []string{"broker-down: has stopped", "partitions-under-replicated: broker 3 is down"}},
	{"a rack is down", func(r *Report) { r.fail(Down, 2, 4) }, []string{
		"broker-down: rack r1 has failed", "broker-down: rack r1 has failed",
		"partitions-under-replicated: broker 2 is down",
	}},
	{"a removed broker is registered", func(r *Report) {
		r.fail(Down, 4)
		r.broker(4).Replicas = 0
	}, []string{"broker-down: unregister"}},
	{"two brokers are fenced", func(r *Report) { r.fail(Fenced, 2, 3) }, []string{
		"partitions-under-min-isr: broker 2 is fenced, broker 3 is fenced",
		"broker-fenced: cannot reach", "broker-fenced: cannot reach",
	}},
	{"a leader advertises a wrong address", func(r *Report) {
		r.broker(1).State, r.broker(1).failure = Unreachable, errRefused
	}, []string{"broker-unreachable: advertised", "partitions-offline: broker 1 is unreachable"}},
	{"a broker has just crashed", func(r *Report) { r.fail(Unreachable, 2) }, []string{
		"broker-unreachable: has stopped", "partitions-under-replicated: broker 2 is unreachable",
	}},
	{"two brokers advertise one address", func(r *Report) { r.broker(3).Address = "n0" },
		[]string{"broker-shares-address: advertised.listeners"}},
	{"retention has overtaken two groups", func(r *Report) {
		r.Groups = []*Group{{State: "Empty", Deleted: 5}, {State: "Stable", Deleted: 5}}
	}, []string{"group-overtaken: too slow"}},
	{"a follower lags", func(r *Report) { r.fail(Up, 2) },
		[]string{"partitions-under-replicated: broker 2 is running, but"}},
	{"an election waits", func(r *Report) { r.partitions[0].leader = -1 },
		[]string{"partitions-offline: all committed records"}},
	{"an election waits for a broker", func(r *Report) {
		r.fail(Down, 3)
		r.partitions[0].leader = -1
	}, []string{"partitions-offline: broker 3 is down, and the live replicas", "broker-down: "}},
	{"a topic has one replica", func(r *Report) { r.keep("t", 1, 1, false) },
		[]string{"topics-few-replicas: fewer brokers"}},
	{"a topic acknowledges with one replica", func(r *Report) { r.keep("t", 3, 1, false) },
		[]string{"topics-low-min-isr: older release"}},
	{"a disk is full", func(r *Report) {
		r.fail(Up, 2)
		r.broker(2).Disks[0].Free = 1 << 20
	}, []string{"disk-full: retention", "partitions-under-replicated: broker 2 has a full disk"}},
	{"a disk is nearly full", func(r *Report) { r.broker(2).Disks[0].Free = 5e10 },
		[]string{"disk-nearly-full: retention"}},
	{"a disk's size is unknown", func(r *Report) { r.broker(2).Disks[0] = Disk{Total: -1, Free: -1} },
		nil},
	{"a disk has failed", func(r *Report) { r.broker(4).Disks[0].IsOffline = true },
		[]string{"disk-offline: has failed"}},
	{"a disk hangs", func(r *Report) { r.broker(4).diskFailure = errTimeout },
		[]string{"disk-hangs: hangs"}},
	{"a replica is being added", func(r *Report) {
		r.partitions[0].replicas, r.partitions[0].adding = []int32{1, 2, 3, 4}, []int32{4}
	}, nil},
	{"a new replica's broker is fenced", func(r *Report) {
		r.partitions[0].replicas, r.partitions[0].adding = []int32{1, 2, 3, 4}, []int32{4}
		r.fail(Fenced, 4)
	}, []string{"broker-fenced: ", "reassignment-stuck: broker 4 is fenced"}},
	{"a broker has lost its leaderships", func(r *Report) {
		r.partitions[0].leader, r.broker(1).Leaders, r.broker(2).Leaders = 2, 0, 1
	}, []string{"broker-leads-nothing: stalled"}},
	{"a controller is down", func(r *Report) { r.Quorum.Voters[2].State = VoterDown },
		[]string{"voter-down: cannot reach controller 1"}},
	{"a controller lags", func(r *Report) { r.Quorum.Voters[2].State = VoterBehind },
		[]string{"voter-behind: catches up"}},
	{"no controller is active", func(r *Report) { r.Quorum, r.noController = nil, errTimeout },
		[]string{"no-controller: majority"}},
	{"groups need more brokers", func(r *Report) { r.offsetsReplicas = 5 },
		[]string{"no-offsets-topic: is 5, and the cluster has 4 brokers"}},
}

func (m mishap) problems() []Problem {
	r := healthy(4)
	m.plant(r)
	r.diagnose(90)
	return slices.Concat(r.Problems, r.Notes)
}

func TestEachMishapIsNamedWithItsCause(t *testing.T) {
	for _, m := range mishaps {
		got := m.problems()
		if !slices.EqualFunc(got, m.want, func(p Problem, want string) bool {
			kind, cause, _ := strings.Cut(want, ": ")
			return p.Kind == kind && strings.Contains(p.Cause, cause)
		}) {
			t.Errorf("%s: got %+v, want %q", m.name, got, m.want)
		}
	}
}

func TestRejectedHandshakeIsNoSilence(t *testing.T) {
	alert := &net.OpError{Op: "remote error", Err: errors.New("tls: certificate required")}
	if p := noBroker(alert); isSilence(alert) || !strings.Contains(p.Cause, "client certificate") {
		t.Errorf("%+v", p)
	}
}

func TestManualListsEachKind(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/status.md")
	if err != nil {
		t.Fatal(err)
	}
	problems := []Problem{noBroker(errRefused)}
	for _, m := range mishaps {
		problems = append(problems, m.problems()...)
	}
	for _, p := range problems {
		if !strings.Contains(string(page), "`"+p.Kind+"`") {
			t.Errorf("docs/status.md lacks %s", p.Kind)
		}
	}
}

func TestTextOfALargeClusterShowsItsTroubleOnOneScreen(t *testing.T) {
	r := healthy(200)
	r.fail(Down, 2, 150, 151, 152, 153)
	for i := range 1000 {
		r.Groups = append(r.Groups, &Group{ID: fmt.Sprint("line\nerror \x1b[2J\t", i)})
	}
	r.diagnose(90)
	text := r.Text(100)
	if lines := strings.Count(text, "\n"); lines > 40 || !strings.Contains(text, "\n153 ") ||
		!strings.Contains(text, "(and 3 more like it)") {
		t.Errorf("%d lines:\n%s", lines, text)
	}
	if strings.Contains(text, "\nerror") || strings.ContainsAny(text, "\x1b\t") {
		t.Errorf("a group's name is not escaped:\n%q", text)
	}
}

func TestVotersAreJudgedByTheLeadersClock(t *testing.T) {
	voter := func(id int32, end, fetched, caughtUp int64) kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
		return kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: id, LogEndOffset: end, LastFetchTimestamp: fetched, LastCaughtUpTimestamp: caughtUp,
		}
	}
	q := &kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 1}
	q.CurrentVoters = append(q.CurrentVoters, voter(5, -1, -1, -1), voter(1, 100, 60_000, 60_000),
		voter(2, 99, 59_600, 59_500), voter(3, 100, 50_000, 50_000), voter(4, 10, 59_900, -1))
	want := []Voter{
		{1, VoterUp, 0}, {2, VoterUp, 1}, {3, VoterDown, 0}, {4, VoterBehind, 90}, {5, VoterDown, -1},
	}
	if got := quorumOf(q).Voters; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
