package share

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
)

// sessionKey is a member of a group.
type sessionKey struct{ group, member string }

func (k sessionKey) compare(o sessionKey) int {
	return cmp.Or(cmp.Compare(k.group, o.group), cmp.Compare(k.member, o.member))
}

// session is the partitions that a member fetches from this broker.
type session struct {
	conn  any
	group string           // all keys share its bytes
	epoch int32            // of the next request
	keys  []sharestate.Key // the first is served first, and then goes to the end
	// untold are the partitions that no answer has named yet. The next one does, also if it has no records of them.
	untold []sharestate.Key
}

// maxSessionKeys bounds the partitions in all share sessions of a broker.
const maxSessionKeys = 500_000

const bytesPerKey = 512

// weight is the partitions of a session. A long group id counts as further ones.
func (s *session) weight() int { return len(s.keys) + 2*len(s.group)/bytesPerKey }

// sessionKeyLimit is maxSessionKeys, or as many partitions as the memory budget allows the fetch
// sessions of consumers, if those are fewer.
func (m *Manager) sessionKeyLimit() int {
	if bytes := m.env.Memory.FetchSessions; bytes > 0 {
		return int(min(bytes/bytesPerKey, maxSessionKeys))
	}
	return maxSessionKeys
}

// The epochs of requests that are not within a session.
const (
	epochOpens  = 0
	epochCloses = -1
)

// enter finds the session of a request, or opens it.
func (m *Manager) enter(r *Request) (*session, error) {
	k := sessionKey{r.Group, r.Member}
	s := m.sessions[k]
	if r.Epoch == epochOpens {
		if r.OnlyAcks {
			return nil, kerr.InvalidShareSessionEpoch
		}
		if r.hasAcks() {
			return nil, kerr.InvalidRequest
		}
		if s == nil && len(m.sessions) >= m.cfg.MaxSessions {
			return nil, kerr.ShareSessionLimitReached
		}
		if s == nil {
			m.members[r.Group]++
		} else {
			m.sessionKeys -= s.weight()
		}
		s = &session{conn: r.Conn, group: r.Group}
		m.sessions[k] = s
		m.sessionKeys += s.weight()
	}
	switch {
	case s == nil:
		return nil, kerr.ShareSessionNotFound
	case r.Epoch != epochCloses && r.Epoch != s.epoch:
		return nil, kerr.InvalidShareSessionEpoch
	}
	if r.Epoch == epochCloses {
		return s, nil
	}
	if s.epoch++; s.epoch == math.MaxInt32 {
		s.epoch = 1
	}
	if r.OnlyAcks {
		return s, nil
	}
	before := len(s.keys)
	s.update(r)
	if m.sessionKeys += len(s.keys) - before; m.sessionKeys > m.sessionKeyLimit() {
		m.release(k, func(sharestate.Key, error) {})
		return nil, fmt.Errorf("the share sessions of this broker can have at most %d partitions: %w",
			m.sessionKeyLimit(), kerr.ShareSessionLimitReached)
	}
	return s, nil
}

// update adds what a fetch names to the session, and then takes out what it forgets: a partition is both if
// the member acknowledges the last that it had of it.
func (s *session) update(r *Request) {
	if len(r.Parts) > 0 {
		has := setOf(s.keys)
		for i := range r.Parts {
			if k := r.Parts[i].Key; !has[partitionOf(k)] {
				has[partitionOf(k)], k.Group = true, s.group
				s.keys, s.untold = append(s.keys, k), append(s.untold, k)
			}
		}
	}
	if len(r.Forgotten) == 0 {
		return
	}
	forgotten := setOf(r.Forgotten)
	isForgotten := func(k sharestate.Key) bool { return forgotten[partitionOf(k)] }
	// The copies free the memory of the forgotten partitions, which no limit counts.
	s.keys = append([]sharestate.Key(nil), slices.DeleteFunc(s.keys, isForgotten)...)
	s.untold = append([]sharestate.Key(nil), slices.DeleteFunc(s.untold, isForgotten)...)
}

// topicPartition is a key without its group, which is the same throughout a session.
type topicPartition struct {
	topic [16]byte
	index int32
}

func partitionOf(k sharestate.Key) topicPartition { return topicPartition{k.Topic, k.Partition} }

func setOf(keys []sharestate.Key) map[topicPartition]bool {
	set := make(map[topicPartition]bool, len(keys))
	for _, k := range keys {
		set[partitionOf(k)] = true
	}
	return set
}

// rotate has another partition be served first next time.
func (s *session) rotate() {
	if len(s.keys) > 1 {
		s.keys = append(s.keys[1:], s.keys[0])
	}
}

// release ends a session. told is called for each partition that gets back what the member had.
func (m *Manager) release(k sessionKey, told func(sharestate.Key, error)) {
	s := m.sessions[k]
	invariant.Check(s != nil && m.members[k.group] > 0, "a share session of group %q ends twice", k.group)
	delete(m.sessions, k)
	m.sessionKeys -= s.weight()
	if m.members[k.group]--; m.members[k.group] == 0 {
		delete(m.members, k.group)
	}
	for _, key := range s.keys {
		if p := m.partitions[key]; p != nil && !p.loading {
			p.releaseAll(k.member, func(err error) { told(key, err) })
		}
	}
	if m.members[k.group] > 0 {
		return
	}
	for _, key := range slices.SortedFunc(maps.Keys(m.partitions), sharestate.Key.Compare) {
		if key.Group == k.group {
			m.partitions[key].endIfUnused()
		}
	}
}
