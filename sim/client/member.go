package client

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
)

// member is a consumer that shares partitions with the others of its group: it joins, reads what it is given from where the group
// has come to, commits how far it has read, and joins again when the coordinator says so.
type member struct {
	*consumer
	groupClient
	o      *schedule.GroupOptions
	mortal bool // it dies for good in the main phase
	dead   bool // it has
	active bool // troubles happen
	churn  *rand.Rand
	// wasKilled: a fault has crashed the member at some time.
	wasKilled bool
	// features decides about subscriptions and protocols, so that the other troubles stay the same.
	features *rand.Rand

	native     bool         // it speaks the consumer protocol now, else the classic one
	heartbeats *heartbeater // nil: it never does
	protocol   *consumerProtocol
	topicNames []string // to which it subscribes by the consumer protocol
	byRegex    bool

	revocation revocation
	past       pastAssignments

	shares       []*share // by ordinal
	beat, saving scheduler.Timer
	beats        int
	verifying    bool // asks, at the end, whether what was committed is there
	verified     bool
	copier       *copier // nil: it only reads
	besides      int     // transactions that had a chance to meet a commit outside of them
}

// share is a member's part in a partition.
type share struct {
	*Position
	subscribed bool
	committed  int64             // the last offset of which the coordinator said that it is; none
	held       bool              // it is the member's to read
	revoking   bool              // it is held, but not in the member's assignment any more
	since      scheduler.Instant // when it was told so
	unprocessed
}

func newMember(a *Clients, group, n int) *member {
	o := &a.schedule.Options
	name := schedule.MemberName(n)
	m := &member{o: &o.Groups[group], churn: a.world.Stream(a.schedule.Seed, "churn/"+name)}
	how := schedule.PlainConsumer()
	how.Committed = m.o.Copies()
	m.consumer = consumerOn(newClient(a, name, schedule.MemberNode(o, n)), how, -1)
	m.groupClient = groupClient{client: m.Client, groupID: schedule.GroupID(group), history: a.groups, group: group}
	m.revocation = newRevocation(&m.groupClient, m.o.Revoke, m.finishRevocation)
	m.past = newPastAssignments(m.Client, m.o.Stale)
	if m.o.Resubscribe || m.o.Migrate {
		m.features = a.world.Stream(a.schedule.Seed, "features/"+name)
	}
	if m.o.Static {
		m.instance = &name
	}
	if m.o.First {
		m.defers()
	}
	subscribed := m.o.TopicNames(o)
	for _, p := range m.Positions {
		p.phase = parked
		s := &share{Position: p, committed: -1}
		for _, t := range subscribed {
			s.subscribed = s.subscribed || t == p.part.topic.name
		}
		m.shares = append(m.shares, s)
	}
	return m
}

// start begins the member's life, with troubles.
func (m *member) start() {
	m.active = true
	m.consumer.start()
	m.enter()
	m.troubleLater()
	m.dieLater()
}

// stop ends the troubles; the member stays in its group.
func (m *member) stop() {
	m.revocation.stop()
	if m.active = false; m.o.Resubscribe && m.heartbeats != nil {
		m.subscribeToAll()
	}
}

// enter joins the group as somebody who was never in it.
func (m *member) enter() {
	if m.dead {
		return
	}
	m.past.forget()
	if m.o.Migrate && m.id != "" && m.features.IntN(2) == 0 {
		m.native = !m.native
		m.heartbeats.stopTimer()
	}
	if m.native {
		m.heartbeats.enter()
		return
	}
	m.id, m.generation = "", -1
	m.join()
}

// disown gives up all partitions.
func (m *member) disown() {
	m.revocation.cancel()
	for _, s := range m.shares {
		s.release()
	}
	if m.copier != nil {
		m.copier.reset()
	}
}

// release gives a partition up.
func (s *share) release() {
	if s.phase != parked {
		s.tell(false)
	}
	s.phase, s.committed, s.held, s.revoking = parked, -1, false, false
	s.drop(false)
	s.lease++
}

// tell tells the watcher whether the partition has an owner in the member.
func (s *share) tell(owned bool) {
	c := s.consumer
	c.all.Watching.Owned(slices.IndexFunc(c.all.members, func(m *member) bool { return m.consumer == c }), s.Ordinal, owned, c.Loop.Now())
}

// hold says since when partitions are the member's.
func (m *member) hold(owned []*share) {
	for _, s := range owned {
		s.held, s.since = true, m.all.world.Now()
	}
}

// onTrouble goes on after an error that concerns the membership.
func (m *member) onTrouble(err error) {
	if m.native {
		m.heartbeats.rejoin(err)
		return
	}
	m.all.Note(m.Loop.ID(), "group-trouble", err.Error())
	m.onFenced(err)
	switch {
	case isCoordinatorLost(err):
		m.coordinator = nil
	case err == kerr.FencedInstanceID:
		m.reportFenced()
		m.id, m.generation = "", -1
	case err == kerr.UnknownMemberID:
		m.id, m.generation = "", -1
	default:
		m.checkError(err, err == kerr.IllegalGeneration || err == kerr.RebalanceInProgress ||
			err == kerr.CoordinatorLoadInProgress)
	}
	m.disown()
	m.become(joining)
	m.later(m.join)
}

// onFenced runs before the member drops its assignment because of an error.
func (m *member) onFenced(err error) {
	m.revocation.onError(err)
	m.past.forget()
}

func ordinals(shares []*share) (all []int) {
	for _, s := range shares {
		all = append(all, s.Ordinal)
	}
	return all
}

// reportAllKept notes a heartbeat that has succeeded.
func (m *member) reportAllKept(sent scheduler.Instant) {
	if m.o.HasNatives() {
		for _, s := range m.shares {
			if m.isOwner(s) {
				m.reportKept(s.Ordinal, s.since, sent)
			}
		}
	} else if m.history != nil && m.asksTheLeader() {
		m.all.reportAll(m.history.GoesOn(m.group, m.generation, m.owner(), sent, m.all.world.Now()))
	}
}

// unsettled says what is not well with a member; empty if nothing is.
func (m *member) unsettled() string {
	if m.dead {
		return ""
	}
	if m.state != steady || m.stalled {
		return fmt.Sprintf("%s of group %s is %s", m.Name, schedule.GroupID(m.group), memberStates[m.state])
	}
	if s := m.consumer.unsettled(m.all.cluster); s != "" {
		return s
	}
	if m.copier != nil {
		if s := m.copier.unsettled(); s != "" {
			return s
		}
	}
	for _, s := range m.shares {
		if s.phase != parked && s.committed != s.Offset {
			return fmt.Sprintf("%s is at %d of %s, and has committed %d", m.Name, s.Offset, s.part.ID, s.committed)
		}
	}
	return ""
}

// unverified has a member ask, when all else is well, whether what the group has committed is there. It says so until that is answered.
func (m *member) unverified() string {
	leader := m.all.cluster.Leader(m.all.schedule.Options.OffsetsPartition(m.group))
	switch {
	case m.verified || m.dead:
		return ""
	case leader == nil || m.coordinator == nil || m.coordinator.Broker != leader.ID:
		return fmt.Sprintf("%s has not found the coordinator of group %s", m.Name, schedule.GroupID(m.group))
	case !m.verifying:
		m.verifying = true
		m.Loop.After(0, func() { m.recheck(true, func(ok bool) { m.verified, m.verifying = ok, false }) })
	}
	return fmt.Sprintf("%s has not fetched the committed offsets of group %s", m.Name, schedule.GroupID(m.group))
}
