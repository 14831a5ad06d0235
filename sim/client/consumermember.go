package client

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
)

// This file is a member's part in the consumer protocol (KIP-848): it revokes the partitions that
// it is not to have, and reads those that are new. Its generation is its member epoch.

// useHeartbeats prepares the n-th member of a group for the consumer protocol.
func (m *member) useHeartbeats(n int) {
	m.protocol = &consumerProtocol{rebalance: m.o.Rebalance, assignor: m.o.AssignorOf(n)}
	m.heartbeats = &heartbeater{
		groupClient: &m.groupClient, protocol: m.protocol, assignee: m, interval: m.beatInterval(),
		onError: m.onFenced,
	}
	m.byRegex = m.o.Regex && n%3 != 2
	m.subscribe(m.o.TopicNames(&m.all.schedule.Options))
}

// subscribe replaces the subscription, from the next heartbeat on.
func (m *member) subscribe(topics []string) {
	m.topicNames, m.protocol.topics = topics, topics
	if m.byRegex {
		regex := "(" + strings.Join(topics, "|") + "|absent-.*)"
		m.protocol.topics, m.protocol.regex = []string{}, &regex
	}
	m.heartbeats.resend()
}

// resubscribe has the member read a random part of its group's topics, or one that does not exist.
func (m *member) resubscribe() {
	var topics []string
	for _, name := range append(m.o.TopicNames(&m.all.schedule.Options), "absent") {
		if m.features.IntN(3) > 0 {
			topics = append(topics, name)
		}
	}
	if len(topics) > 0 {
		m.all.Note(m.Loop.ID(), "member-subscribes", strings.Join(topics, ","))
		m.subscribe(topics)
	}
}

// subscribeToAll ends the changes of the subscription.
func (m *member) subscribeToAll() {
	if all := m.o.TopicNames(&m.all.schedule.Options); !slices.Equal(all, m.topicNames) {
		m.subscribe(all)
	}
}

func unitOf(s *share) coordlog.Unit {
	return coordlog.Unit{Name: string(s.part.topic.id[:]), Index: s.part.ID.Index}
}

func (m *member) owned() (units []coordlog.Unit) {
	for _, s := range m.shares {
		if s.held {
			units = append(units, unitOf(s))
		}
	}
	return units
}

func (m *member) onHeartbeat(sent scheduler.Instant, resp heartbeatResponse, joined bool) {
	if joined {
		m.commitLater()
	}
	if !resp.assigns {
		m.reportAllKept(sent)
		return
	}
	unknown := slices.ContainsFunc(resp.assignment, func(u coordlog.Unit) bool {
		return !slices.ContainsFunc(m.topics, func(t *topic) bool { return string(t.id[:]) == u.Name })
	})
	if unknown {
		m.heartbeats.full = true // so that it is told again
		m.refresh()
	}
	var told []*share // without partitions that an operator has added
	for _, u := range resp.assignment {
		if at := slices.IndexFunc(m.shares, func(s *share) bool { return unitOf(s) == u }); at >= 0 {
			told = append(told, m.shares[at])
		}
	}
	m.reconcile(sent, told)
}

// reconcile gives up what the member is not to have, after it has committed how far it has read, and takes what is new. The coordinator is to
// hear of either soon.
func (m *member) reconcile(sent scheduler.Instant, told []*share) {
	var gained []*share
	for _, s := range m.shares {
		if slices.Contains(told, s) && !s.held {
			gained = append(gained, s)
		}
	}
	lost := m.markRevoked(told) && !m.revocation.postpone()
	if lost {
		m.releaseRevoked()
	}
	m.reportAllKept(sent)
	m.hold(gained)
	m.reportOwned(ordinals(told), sent)
	if lost || len(gained) > 0 {
		m.heartbeats.beatIn(time.Millisecond)
	}
	if len(gained) > 0 {
		m.startReading(gained)
	}
}

// startReading asks how far the group has come in partitions, and reads on there those that are still the member's then.
func (m *member) startReading(gained []*share) {
	leases := make(map[*share]int, len(gained))
	for _, s := range gained {
		leases[s] = s.lease
	}
	m.fetchOffsets(gained, func(told []fetchedOffset) {
		for _, t := range told {
			if t.share.held && t.share.lease == leases[t.share] {
				t.share.begin(t)
			}
		}
		m.pollAll()
	})
}
