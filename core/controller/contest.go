package controller

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/internal/loginfo"
)

// contest decides an election by logs. It is a pure function of its fields.
//
// A former member of the ELR that returned, and went down again before it reported, is awaited only
// until the timeout. KIP-966's balanced recovery would wait for it without a limit.
type contest struct {
	candidates []candidate // all replicas, the preferred one first
	lastLeader int32       // none if it is unknown, or has lost its log directory
	lastEpoch  int32       // the last leader epoch with a leader
	hasELR     bool        // an absent replica is known to have all committed records
	unclean    bool        // the topic or an operator allows an unclean election
	forced     bool        // an operator requested it for this partition
	overdue    bool        // unclean.recovery.timeout.ms has passed
	// lostISR: lockstepd recover has cleared the ISR, so any absent replica may have been in it.
	lostISR bool
}

// candidate is a replica, as far as the controller knows it.
type candidate struct {
	id       int32
	live     bool         // its broker may lead now
	log      *loginfo.Log // nil: not reported
	mute     bool         // it is live and cannot be queried: Apache Kafka, or an older release
	replaced bool         // its broker has registered a new directory in place of another
}

func (c candidate) isAwaited() bool { return c.log == nil && !c.mute }
func (c candidate) isMute() bool    { return c.mute }
func (c candidate) isSlow() bool    { return c.live && c.isAwaited() }
func (c candidate) hasData() bool   { return c.log != nil && !c.log.IsEmpty() }

// decide returns the leader, or none and the brokers that the election waits for.
func (k *contest) decide() (leader int32, waitsFor []int32) {
	switch {
	case k.unclean:
		return k.decideAmongLive()
	case k.hasELR:
		return none, nil
	case slices.ContainsFunc(k.candidates, candidate.isMute):
		return k.decideWithoutLogs()
	}
	return k.decideAmongAll()
}

// decideAmongAll elects the most complete log of all replicas. After the timeout it gives up on
// absent replicas, but never on the last leader, and never in favor of an empty log.
func (k *contest) decideAmongAll() (leader int32, waitsFor []int32) {
	best := k.mostComplete(k.candidates)
	awaited := k.ids(candidate.isAwaited)
	mayGiveUp := k.overdue && !k.lostISR && len(best) > 0 && best[0].hasData() &&
		!slices.Contains(awaited, k.lastLeader) && !slices.ContainsFunc(k.candidates, candidate.isSlow)
	if len(awaited) > 0 && !mayGiveUp {
		return none, awaited
	}
	for _, c := range best {
		if c.live {
			return c.id, nil
		}
		waitsFor = append(waitsFor, c.id)
	}
	return none, waitsFor
}

// decideWithoutLogs handles a live replica that cannot be queried. Where no replica can, the last
// leader leads as in Kafka, unless it has lost its disk. Where some can, neither choice is safe:
// the partition waits until the broker is upgraded, or for an unclean election.
func (k *contest) decideWithoutLogs() (leader int32, waitsFor []int32) {
	mute := k.ids(candidate.isMute)
	unknown := k.ids(func(c candidate) bool { return c.log == nil })
	areAllMute := len(mute) == len(k.candidates) || k.overdue && len(unknown) == len(k.candidates)
	if areAllMute && slices.Contains(mute, k.lastLeader) {
		return k.lastLeader, nil
	}
	return none, unknown
}

// decideAmongLive is an unclean election: it elects the most complete log of the live replicas. An
// empty log waits for replicas that may have data, until the timeout or an operator's request.
//
// A replica that cannot be queried goes first. It would truncate without a copy, and the others
// keep one.
func (k *contest) decideAmongLive() (leader int32, waitsFor []int32) {
	if k.awaitsLive() {
		return none, k.ids(candidate.isSlow)
	}
	if mute := k.ids(func(c candidate) bool { return c.mute && !c.replaced }); len(mute) > 0 {
		return mute[max(0, slices.Index(mute, k.lastLeader))], nil
	}
	live := k.filter(func(c candidate) bool { return c.live })
	best := k.mostComplete(live)
	if len(best) > 0 && best[0].hasData() {
		return best[0].id, nil
	}
	if at := slices.IndexFunc(live, candidate.isSlow); at >= 0 {
		return live[at].id, nil
	}
	absent := k.ids(func(c candidate) bool { return !c.live && (c.log == nil || c.hasData()) })
	if len(live) == 0 || len(absent) > 0 && !k.overdue && !k.forced {
		return none, absent
	}
	return live[0].id, nil
}

// passesOver reports whether a leader wins only because the election may lose records: another
// replica has not reported, or has a more complete log.
func (k *contest) passesOver(leader int32) bool {
	isLeader := func(c candidate) bool { return c.id == leader }
	isUnknown := func(c candidate) bool { return c.log == nil }
	return (k.unclean || k.overdue) && (slices.ContainsFunc(k.candidates, isUnknown) ||
		!slices.ContainsFunc(k.mostComplete(k.candidates), isLeader))
}

// awaitsLive reports whether an unclean election still waits for the report of a live replica.
func (k *contest) awaitsLive() bool {
	return !k.overdue && slices.ContainsFunc(k.candidates, candidate.isSlow)
}

// mostComplete returns the candidates with the best reported log: the last leader first.
func (k *contest) mostComplete(among []candidate) (best []candidate) {
	var logs []*loginfo.Log
	var lastLeader *loginfo.Log
	for _, c := range among {
		if c.log != nil {
			logs = append(logs, c.log)
		}
		if c.id == k.lastLeader {
			lastLeader = c.log
		}
	}
	logs = loginfo.MostComplete(logs, lastLeader, k.lastEpoch)
	for _, c := range among {
		switch {
		case !slices.Contains(logs, c.log):
		case c.id == k.lastLeader:
			best = slices.Insert(best, 0, c)
		default:
			best = append(best, c)
		}
	}
	return best
}

func (k *contest) filter(keep func(candidate) bool) (kept []candidate) {
	for _, c := range k.candidates {
		if keep(c) {
			kept = append(kept, c)
		}
	}
	return kept
}

func (k *contest) ids(keep func(candidate) bool) (ids []int32) {
	for _, c := range k.filter(keep) {
		ids = append(ids, c.id)
	}
	return ids
}

// String lists what each replica has reported, for the log.
func (k *contest) String() string {
	parts := make([]string, len(k.candidates))
	for i, c := range k.candidates {
		switch {
		case c.log != nil:
			parts[i] = fmt.Sprintf("broker %d has %s", c.id, c.log)
		case c.mute:
			parts[i] = fmt.Sprintf("broker %d runs Apache Kafka or an older release and cannot be queried", c.id)
		default:
			parts[i] = fmt.Sprintf("broker %d has not reported", c.id)
		}
	}
	return strings.Join(parts, ", ")
}
