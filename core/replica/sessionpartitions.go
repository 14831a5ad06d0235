package replica

import (
	"maps"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// Session is the partitions of a fetch session that this broker serves (KIP-227). Its requests
// look only at the active partitions; see idle.go. The zero value is an empty session.
type Session struct {
	Buggify *buggify.Sites // may be nil

	members []*member // the active ones first
	active  int
	index   map[memberKey]*member
	ranks   int64 // handed out so far

	reader    reader
	current   *SessionFetch // the latest request, until its response
	lastFetch scheduler.Instant
	responses int64
}

// memberKey is a partition as requests name it: by the topic's id, or else by its name.
type memberKey struct {
	event.Partition
	topicID [16]byte
}

func keyOf(id event.Partition, topicID [16]byte) memberKey {
	if topicID != [16]byte{} {
		id.Topic = ""
	}
	return memberKey{id, topicID}
}

// member is one partition of a session.
type member struct {
	session *Session
	slot    int   // in session.members
	rank    int64 // a response serves the lowest first
	entry   FetchEntry

	// What the client has from earlier responses.
	isKnown                       bool
	highWatermark, logStartOffset int64
	sent                          underWay

	idleAt   *Partition // nil: active
	idleSlot int        // in idleAt.idle
	credited int64      // session.responses at the last credit
}

// Len counts the partitions.
func (s *Session) Len() int { return len(s.members) }

// Put adds a partition, or replaces its entry.
func (s *Session) Put(e FetchEntry) {
	s.supersede()
	key := keyOf(e.Partition, e.TopicID)
	x := s.find(key)
	if x == nil {
		if s.index == nil {
			s.index = map[memberKey]*member{}
		}
		x = &member{session: s, slot: len(s.members), rank: s.nextRank()}
		s.index[key], s.members = x, append(s.members, x)
		s.swap(x.slot, s.active)
		s.active++
	}
	x.activate()
	if !e.Coordination.IsSet { // a follower sends it only when it changes
		e.Coordination = x.entry.Coordination
	}
	if e.Rewinds {
		x.isKnown, x.sent = false, underWay{}
	}
	x.entry = e
}

// Forget removes a partition, if the session has it.
func (s *Session) Forget(id event.Partition, topicID [16]byte) {
	s.supersede()
	key := keyOf(id, topicID)
	x := s.index[key]
	if x == nil {
		return
	}
	x.activate()
	s.active--
	last := len(s.members) - 1
	s.swap(x.slot, s.active)
	s.swap(x.slot, last)
	s.members[last], s.members = nil, s.members[:last]
	delete(s.index, key)
	if len(s.members) < cap(s.members)/4 {
		s.shrink()
	}
}

// shrink frees the memory of forgotten partitions, which no limit counts. A map never does.
func (s *Session) shrink() {
	s.members = append([]*member(nil), s.members...)
	s.index = maps.Collect(maps.All(s.index)) // order: a copy
}

// ActivateAll has the next request look at every partition, and lets a request that is under way
// end on its own. The partitions then hold no reference to the session, so it may be dropped.
func (s *Session) ActivateAll() {
	for s.active < len(s.members) {
		s.members[s.active].activate()
	}
	s.current = nil
}

// supersede serves a client that sends a request before it has the last response.
func (s *Session) supersede() {
	if s.current != nil {
		s.ActivateAll()
	}
}

// fewMembers is how many partitions are sooner compared than hashed.
const fewMembers = 8

func (s *Session) find(key memberKey) *member {
	if len(s.members) > s.Buggify.Threshold("replica/few-members", fewMembers) {
		return s.index[key]
	}
	for _, x := range s.members {
		if e := &x.entry; e.Partition.Index == key.Index && keyOf(e.Partition, e.TopicID) == key {
			return x
		}
	}
	return nil
}

func (s *Session) nextRank() int64 {
	s.ranks++
	return s.ranks
}

func (s *Session) swap(i, j int) {
	all := s.members
	all[i], all[j] = all[j], all[i]
	all[i].slot, all[j].slot = i, j
}
