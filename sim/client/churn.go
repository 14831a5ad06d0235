package client

import (
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The troubles of a member, which come by themselves while the schedule's faults strike:
//
// it crashes, and somebody new comes after a while; a static one takes the place that it had;
//
// it leaves, and comes back;
//
// it subscribes to other topics, if the options say so;
//
// it stalls: a zombie that sends no heartbeats, and when it wakes commits what it believes to own, or
//
// it dies for good, if the options say so: nobody comes in its place, so the group has to notice by itself.

// troubleLater has the next trouble come at some time.
func (m *member) troubleLater() {
	if m.o.Churn == 0 {
		return
	}
	m.Loop.After(1+time.Duration(m.churn.Int64N(2*int64(m.o.Churn))), m.trouble)
}

// trouble is the next trouble. It draws the same whatever the member is about.
func (m *member) trouble() {
	what, d := m.churn.IntN(4), m.o.Session/4+time.Duration(m.churn.Int64N(2*int64(m.o.Session)))
	m.troubleLater()
	if !m.active || m.stalled || m.state == out {
		return
	}
	if m.o.Resubscribe && m.native && m.features.IntN(2) == 0 {
		m.resubscribe()
		return
	}
	switch {
	case what == 0:
		m.crash(d)
	case what == 1 && m.coordinator != nil && m.id != "":
		m.leave(d)
	case what > 1 && m.state == steady:
		m.stall(d)
	}
}

// crash ends the process; what it had asked may happen all the same.
func (m *member) crash(d time.Duration) {
	m.all.Note(m.Loop.ID(), "member-crashed", m.id)
	m.end()
	m.Loop.After(d, m.enter)
}

// dieLater has the member die for good at some time of the main phase, if it is one of those that do.
func (m *member) dieLater() {
	if m.mortal {
		r := m.all.world.Stream(m.all.schedule.Seed, "death/"+m.Name)
		m.Loop.After(1+time.Duration(r.Int64N(int64(m.all.schedule.Options.Planned()))), m.die)
	}
}

func (m *member) die() {
	m.all.Note(m.Loop.ID(), "member-died", m.id)
	m.dead = true
	m.end()
}

// end is the end of the member's process.
func (m *member) end() {
	for _, s := range m.shares {
		s.drop(true)
	}
	m.disown()
	m.become(out)
	m.coordinator = nil
	for _, l := range append(append([]*Link(nil), m.links...), m.coordinators...) {
		if l != nil && l.conn != nil {
			conn := l.conn
			l.lost()
			conn.Close()
		}
	}
}

// leave says goodbye.
func (m *member) leave(d time.Duration) {
	m.all.Note(m.Loop.ID(), "member-leaves", m.id)
	m.commit()
	if m.native {
		m.heartbeats.leave()
		m.Loop.After(d, m.enter)
		return
	}
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Version, req.Group, req.MemberID = 1, schedule.GroupID(m.group), m.id
	if m.o.Version >= schedule.FirstStaticVersion {
		req.Version = 3
		who := kmsg.NewLeaveGroupRequestMember()
		who.MemberID, who.InstanceID = m.id, m.instance
		req.Members = append(req.Members, who)
	}
	m.disown()
	m.become(out)
	m.ask(req, m.Timeout, func(kmsg.Response, error) {})
	m.Loop.After(d, m.enter)
}

// stall has the member do nothing for a while but read.
func (m *member) stall(d time.Duration) {
	m.all.Note(m.Loop.ID(), "member-stalls", m.id)
	m.stalled = true
	m.Loop.After(d, func() {
		m.stalled = false
		m.commit()
	})
}
