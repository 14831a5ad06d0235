package controller

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
)

// mesh is a cluster whose brokers send a heartbeat each second, with their stalled links.
type mesh struct {
	*world
	alive   []int32
	stalled map[int32][]handover.Link
	told    []int32 // that they are cut off, by the last responses
}

// newMesh has a broker for each rack in the list, from 1 on, and the topic "a" on the first three.
func newMesh(t *testing.T, racks ...string) *mesh {
	m := &mesh{stalled: map[int32][]handover.Link{}}
	m.world = newWorld(t, func(c *Config) {
		c.LeaderRebalanceInterval = time.Second
		c.FastFailover = FastFailover{Enabled: true, ReplicaLag: 30 * time.Second}
		c.HasOtherVoters = func() bool { return true }
	})
	for i := range racks {
		req := registration(int32(i+1), 0)
		req.Rack = &racks[i]
		m.register(req)
		m.alive = append(m.alive, req.BrokerID)
	}
	m.pass(time.Second)
	m.topic("a", 1, 2, 3)
	return m
}

func (m *mesh) pass(d time.Duration) {
	m.eachSecond(d, func() {
		m.told = nil
		for _, id := range m.alive {
			if handover.IsCutOff(m.heartbeat(id, func(r *kmsg.BrokerHeartbeatRequest) {
				handover.SetStalledLinks(r, m.stalled[id])
			})) {
				m.told = append(m.told, id)
			}
		}
	})
}

// cut stalls the links between a broker and some others, in both directions.
func (m *mesh) cut(id int32, others ...int32) {
	for _, other := range others {
		m.stalled[id] = append(m.stalled[id], handover.Link{To: other})
		m.stalled[other] = append(m.stalled[other], handover.Link{To: id})
	}
}

func (m *mesh) cutFromController(ids ...int32) {
	for _, id := range ids {
		m.stalled[id] = append(m.stalled[id], handover.Link{To: self, IsController: true})
	}
}

func (m *mesh) expectCutOff(want ...int32) {
	m.t.Helper()
	if !slices.Equal(m.told, want) {
		m.t.Fatalf("brokers %v are cut off, want %v", m.told, want)
	}
}

const settled = 5 * time.Second

func TestALeaderThatNoFollowerReachesIsReplacedUntilLongAfterItsRecovery(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.stalled[2], m.stalled[3] = []handover.Link{{To: 1}}, []handover.Link{{To: 1}}
	m.pass(3 * time.Second)
	m.expectCutOff()
	m.pass(2 * time.Second)
	m.expectCutOff(1)
	m.expect("a", 2, []int32{2, 3}, nil)
	m.alter("a", []int32{1, 2, 3})
	m.pass(20 * time.Minute)
	m.expect("a", 2, []int32{1, 2, 3}, nil)
	clear(m.stalled)
	m.pass(4 * time.Minute)
	m.expectCutOff()
	m.expect("a", 2, []int32{1, 2, 3}, nil)
	m.pass(2 * time.Minute)
	m.expect("a", 1, []int32{1, 2, 3}, nil)
	if n := m.HandOvers()[handover.CutOff]; n != 1 {
		t.Errorf("counted %d hand-overs", n)
	}
}

func TestOneEndOfAStalledLinkLeadsNothingAndLeavesTheOthersISRs(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.topic("b", 2, 1, 3)
	m.topic("c", 3, 1, 2)
	m.topic("single", 1)
	m.cut(1, 2)
	m.pass(settled)
	m.expectCutOff(1)
	m.expect("a", 3, []int32{2, 3}, nil) // 2 lacks the last acks=1 records
	m.expect("b", 2, []int32{2, 3}, nil)
	m.expect("c", 3, []int32{3, 1, 2}, nil)
	m.expect("single", 1, []int32{1}, nil)
}

func TestAFollowerThatIsCutOffAndSilentLeavesTheISRByItsLeadersReport(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.stalled[1], m.stalled[2] = []handover.Link{{To: 3}}, []handover.Link{{To: 3}}
	m.pass(settled)
	m.expectCutOff(3)
	m.expect("a", 1, []int32{1, 2, 3}, nil) // its own requests get through
	m.alive = []int32{1, 2}
	m.pass(8 * time.Second) // less than its session
	m.expect("a", 1, []int32{1, 2}, nil)
	if m.Image().Broker(3).Fenced {
		t.Error("the broker is fenced, so the test shows nothing")
	}
}

func TestALeaderStaysIfItsSuccessorCouldNotCommit(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.alive = m.alive[:2] // broker 3 dies, and its session still runs
	m.cut(1, 2)
	m.pass(settled)
	m.expectCutOff(1)
	if leader := m.partition("a").Leader; leader != 1 {
		t.Errorf("broker %d leads", leader)
	}
}

func TestALeaderThatCommitsStaysIfItsSuccessorWouldWaitForAReplicaToCatchUp(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.alter("a", []int32{1, 2})
	m.stalled[1] = []handover.Link{{To: 2}}
	m.pass(settled)
	m.expectCutOff(1)
	m.expect("a", 1, []int32{1, 2}, nil)
}

func TestALeaderWithoutTheControllerKeepsOnlyThePartitionsThatNeedIt(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.topic("pair", 1, 2)
	m.cutFromController(1)
	m.pass(settled)
	m.expect("a", 2, []int32{2, 3}, nil)
	m.expect("pair", 1, []int32{1, 2}, nil)
	kept := handover.KeptOf(m.heartbeat(1, func(r *kmsg.BrokerHeartbeatRequest) {
		handover.SetStalledLinks(r, m.stalled[1])
	}))
	if kept.MayHave(m.committed.Topic("a").ID, 0) || !kept.MayHave(m.committed.Topic("pair").ID, 0) {
		t.Error("the response does not say that broker 1 has kept only the pair")
	}
}

func TestTwoReplicasWithoutTheControllerKeepAPartitionThatNeedsThem(t *testing.T) {
	m := newMesh(t, "x", "x", "y")
	m.cutFromController(1, 2)
	m.pass(time.Minute)
	m.expectCutOff(1, 2)
	m.expect("a", 1, []int32{1, 2, 3}, nil)
}

func TestALeaderThatCanCommitAloneKeepsItsUnreplicatedRecords(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.write([]metadata.Record{&metadata.ConfigRecord{
		ResourceType: metadata.ResourceTopic, ResourceName: "a", Name: keyMinInsyncReplicas,
		Value: new("1"),
	}}, func(error) {})
	m.cut(1, 2, 3)
	m.pass(settled)
	m.expect("a", 1, []int32{1}, nil)
}

func TestAnEligibleReplicaReplacesALeaderThatHasShrunkItsISR(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.alter("a", []int32{1})
	m.cut(1, 2, 3)
	m.pass(settled)
	m.expect("a", 2, []int32{2}, []int32{1, 3})
}

func TestARackExplainsTheLinksOfItsBrokers(t *testing.T) {
	m := newMesh(t, "x", "y", "z", "x")
	m.cut(1, 2, 3)
	m.cut(4, 2, 3)
	m.pass(settled)
	m.expectCutOff(1, 4)
}

func TestABrokerThatHasRecoveredIsNotCutOffAgainWithItsRack(t *testing.T) {
	for _, id := range []int32{4, self} { // the second is on the controller's node
		m := newMesh(t, "x", "y", "z")
		req := registration(id, 0)
		req.Rack = new("x")
		m.register(req)
		m.alive = append(m.alive, id)
		m.pass(time.Second)
		m.cutFromController(1)
		m.cut(id, 2)
		m.pass(settled)
		m.expectCutOff(1, id)
		clear(m.stalled)
		m.pass(2 * time.Second)
		m.cutFromController(1)
		m.pass(settled)
		m.expectCutOff(1)
		if n := m.count(event.NodeCutOff); n != 3 {
			t.Errorf("broker %d: the controller has called a broker cut off %d times, want 3", id, n)
		}
	}
}

func TestLinksWithoutACommonCauseMoveNothing(t *testing.T) {
	m := newMesh(t, "w", "x", "y", "z")
	m.cut(1, 2)
	m.cut(3, 4)
	m.pass(time.Minute)
	m.expectCutOff()
	m.expect("a", 1, []int32{1, 2, 3}, nil)
	if n := m.count(event.HandOverWithheld); n != 1 {
		t.Errorf("the reason is logged %d times", n)
	}
}

func TestAWrongGuessIsCorrectedButLeadershipsDoNotCircle(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.cut(1, 2)
	m.pass(settled)
	m.cut(2, 3)
	m.pass(settled)
	m.expectCutOff(2)
	clear(m.stalled)
	m.cut(3, 1, 2)
	m.pass(50 * time.Second)
	m.expectCutOff(2)
	m.pass(15 * time.Second)
	m.expectCutOff(3)
}

func TestABrokerThatCannotUseTheControllerIsFencedWhileNoPartitionNeedsIt(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.cutFromController(1)
	m.pass(time.Minute)
	m.expect("a", 2, []int32{2, 3}, nil)
	if !m.committed.Broker(1).Fenced || m.count(event.BrokerFenced) != 1 {
		t.Fatalf("%d fences", m.count(event.BrokerFenced))
	}
	m.alter("a", []int32{2})
	m.pass(time.Minute)
	if m.committed.Broker(1).Fenced || m.count(event.BrokerFenced) != 1 {
		t.Errorf("%d fences while the ISR is too small", m.count(event.BrokerFenced))
	}
}

func TestAControllerThatTwoRacksCannotUseResignsOnce(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.cutFromController(1, 2)
	m.pass(30 * time.Second)
	if m.count(event.NodeCutOff) != 1 || m.count(event.BrokerFenced) != 0 || !m.q.resigned {
		t.Errorf("%d decisions, %d fences, resigned: %v", m.count(event.NodeCutOff),
			m.count(event.BrokerFenced), m.q.resigned)
	}
}

func TestBrokersThatLoadTheMetadataSlowlyDoNotMakeTheControllerResign(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.register(registration(4, 0))
	m.register(registration(5, 0))
	m.cutFromController(4, 5)
	for range 30 {
		m.pass(time.Second)
		for id := int32(4); id <= 5; id++ {
			m.heartbeat(id, func(r *kmsg.BrokerHeartbeatRequest) {
				r.CurrentMetadataOffset = 0
				handover.SetStalledLinks(r, m.stalled[id])
			})
		}
	}
	if m.count(event.NodeCutOff) != 0 {
		t.Error("the controller has acted")
	}
}

func TestTheResignationOfAnOlderLeaderAsCutOffIsDeclined(t *testing.T) {
	m := newMesh(t, "x", "y", "z")
	m.resignLeader("a", handover.CutOff, kerr.OperationNotAttempted, 2, 3)
}

// No follower reaches broker 1, and its heartbeats are late.
func TestAMetadataFetchShowsThatTheEndOfAStalledLinkIsAlive(t *testing.T) {
	for _, fetches := range []bool{true, false} {
		m := newMesh(t, "x", "y", "z")
		m.alive = m.alive[1:]
		m.stalled[2], m.stalled[3] = []handover.Link{{To: 1}}, []handover.Link{{To: 1}}
		for range settled / time.Second {
			if fetches {
				m.OnMetadataFetch(1)
			}
			m.pass(time.Second)
		}
		if leader := m.partition("a").Leader; m.isCutOff(1) != fetches || (leader != 1) != fetches {
			t.Errorf("fetches: %t, cut off: %t, leader %d", fetches, m.isCutOff(1), leader)
		}
	}
}
