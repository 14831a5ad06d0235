package verdict

import (
	"strconv"
	"time"
)

// change is another value of one setting.
type change struct {
	key, value string
	inClients  bool // the setting is in the clients' configuration, not in the brokers'
	apply      func(s *Setup)
}

const (
	// briskSession is the shortest session that the usual heartbeats, one in two seconds, can keep
	// up.
	briskSession = 6 * time.Second
	// briskTimeout is a request.timeout.ms that no healthy broker needs.
	briskTimeout = 10 * time.Second
)

// changes are the settings that may help a setup, each with the value that is worth a try. Whether it
// helps is for runs to say.
func (s *Setup) changes() (all []change) {
	try := func(isWorthIt bool, c change) {
		if isWorthIt {
			all = append(all, c)
		}
	}
	s.tryTopics(try)
	s.tryCoordinators(try)
	try(!s.hasSilence() && s.Session > briskSession && 3*s.Heartbeat <= briskSession, change{
		key: "broker.session.timeout.ms", value: millis(briskSession),
		apply: func(s *Setup) { s.Session = briskSession },
	})
	try(s.Producer.RequestTimeout > briskTimeout, change{
		key: "request.timeout.ms", value: millis(briskTimeout), inClients: true,
		apply: func(s *Setup) { s.Producer.RequestTimeout = briskTimeout },
	})
	try(s.racks() > 1 && !s.RacksAreKnown, change{
		key: "broker.rack", value: "RACK", apply: func(s *Setup) { s.RacksAreKnown = true },
	})
	return all
}

// tryTopics tries what decides which records a topic keeps.
func (s *Setup) tryTopics(try func(isWorthIt bool, c change)) {
	rf, isr, unclean := min(usual, s.brokers()), max(s.Topic.RF-1, 1), !s.Topic.Unclean
	try(s.Producer.Acks != -1, change{
		key: "acks", value: "all", inClients: true,
		apply: func(s *Setup) { s.Producer.Acks, s.Producer.Idempotent = -1, true },
	})
	try(s.Topic.RF < rf, change{
		key: "default.replication.factor", value: strconv.Itoa(rf),
		apply: func(s *Setup) { s.Topic.RF = rf },
	})
	try(s.Topic.MinISR != isr, change{
		key: "min.insync.replicas", value: strconv.Itoa(isr),
		apply: func(s *Setup) { s.Topic.MinISR, s.Offsets.MinISR = isr, isr },
	})
	try(s.Topic.RF > 1, change{
		key: "unclean.leader.election.enable", value: strconv.FormatBool(unclean),
		apply: func(s *Setup) { s.Topic.Unclean, s.Offsets.Unclean = unclean, unclean },
	})
	try(s.Topic.FlushMessages != 1, change{
		key: "log.flush.interval.messages", value: "1",
		apply: func(s *Setup) {
			s.Topic.FlushMessages, s.Offsets.FlushMessages, s.State.FlushMessages = 1, 1, 1
		},
	})
}

// tryCoordinators tries more replicas for what coordinators keep.
func (s *Setup) tryCoordinators(try func(isWorthIt bool, c change)) {
	rf := min(usual, s.brokers())
	try(s.Offsets.RF < rf, change{
		key: "offsets.topic.replication.factor", value: strconv.Itoa(rf),
		apply: func(s *Setup) { s.Offsets.RF = rf },
	})
	try(s.Producer.Transactional && s.State.RF < rf, change{
		key: "transaction.state.log.replication.factor", value: strconv.Itoa(rf),
		apply: func(s *Setup) { s.State.RF = rf },
	})
}

func millis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
