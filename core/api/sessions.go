package api

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/fetchwindow"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Session epochs with a meaning (KIP-227). Others count the fetches of a session, 1 after the first.
const (
	epochNewSession  = 0
	epochSessionless = -1
)

// sessionEviction is how long a session must be unused before another may take its slot
// (min.incremental.fetch.session.eviction.ms).
const sessionEviction = 2 * time.Minute

// maxSessionParts bounds the partitions that the sessions of all consumers remember, and likewise
// those of all followers.
const maxSessionParts = 1 << 18

const (
	sessionPartCost = 256 // bytes, with its entry in the index
	// A longer name is of no topic. A session does not keep it, nor such a rack.
	longestTopicName = 249
)

// session is a client's incremental fetch (KIP-227): what it fetches and what it was last told of it, so that requests
// and answers name only what changed.
type session struct {
	cache       *sessions
	id          int32
	epoch       int32 // expected of the next request
	byID        bool  // topics are named by id (v13+)
	follower    bool
	hasLongName bool // see longestTopicName
	owner       *conn
	pipeline    *fetchPipeline // nil: its client gets no window
	parts       replica.Session
	viewer      viewer // of the last request
	lastUsed    scheduler.Instant
}

// viewer is all that decides which topics a request may read.
type viewer struct {
	acls      *auth.ACLs
	principal auth.Principal
	host      string
	isNode    bool
}

// sessionParts counts the partitions of some sessions.
type sessionParts struct{ held, limit int }

// counted returns where the session's partitions count.
func (x *session) counted() *sessionParts {
	if x.follower {
		return &x.cache.followers
	}
	return &x.cache.consumers
}

// sessions caches the fetch sessions of a broker.
type sessions struct {
	byID  map[int32]*session
	slots int
	// The partitions of all sessions. Consumers cannot take the room of followers.
	consumers, followers sessionParts
	clock                scheduler.Clock
	rand                 *rand.Rand
	buggify              *buggify.Sites
}

func (s *sessions) init(slots int, clock scheduler.Clock, rand *rand.Rand) {
	s.byID, s.slots, s.clock, s.rand = map[int32]*session{}, slots, clock, rand
	s.consumers.limit, s.followers.limit = maxSessionParts, maxSessionParts
}

// limitTo gives consumers and followers half of so many bytes each; 0 changes nothing.
func (s *sessions) limitTo(bytes int64, x *buggify.Sites) {
	parts := x.Threshold("api/session-partitions", maxSessionParts)
	if bytes > 0 {
		parts = int(min(bytes/2/sessionPartCost, int64(parts)))
	}
	s.consumers.limit, s.followers.limit, s.buggify = parts, parts, x
}

// create makes a session, or returns nil if all slots are taken by sessions that may not be evicted for it.
func (s *sessions) create(owner *conn, req *kmsg.FetchRequest) *session {
	x := &session{cache: s, epoch: 1, byID: req.Version >= 13, owner: owner, lastUsed: s.clock.Now()}
	x.hasLongName, x.parts.Buggify = len(req.Rack) > longestTopicName, s.buggify
	x.follower = req.ReplicaID >= 0 || req.Version >= 15 && req.ReplicaState.ID >= 0
	if s.isFull(x) || len(s.byID) >= s.slots && !s.evictFor(x) {
		return nil
	}
	for x.id == 0 || s.byID[x.id] != nil {
		x.id = s.rand.Int32N(math.MaxInt32) + 1
	}
	s.byID[x.id] = x
	return x
}

// evictFor frees a slot for x: that of the session unused for the longest, if that is long; for a follower that of a
// consumer in any case.
func (s *sessions) evictFor(x *session) bool {
	var victim *session
	for _, y := range s.byID { // order: the least by a total order
		if (victim == nil || y.isLessWorthThan(victim)) && (y.isStale(x.lastUsed) || x.follower && !y.follower) {
			victim = y
		}
	}
	if victim == nil {
		return false
	}
	s.remove(victim.id)
	return true
}

func (x *session) isStale(now scheduler.Instant) bool { return now.Sub(x.lastUsed) > sessionEviction }

func (x *session) isLessWorthThan(y *session) bool {
	if x.lastUsed != y.lastUsed {
		return x.lastUsed < y.lastUsed
	}
	return x.id < y.id
}

func (s *sessions) remove(id int32) {
	if x := s.byID[id]; x != nil {
		x.counted().held -= x.parts.Len()
		delete(s.byID, id)
		if x.pipeline != nil {
			x.pipeline.end()
		}
		x.parts.ActivateAll()
	}
}

// isFull reports that there is no room for x. Its client then sends full fetch requests.
func (s *sessions) isFull(x *session) bool {
	return x.hasLongName || x.counted().held >= x.counted().limit
}

// closed ends the sessions of a connection. Kafka keeps them until they are evicted, but no client goes on with one: librdkafka has
// none, the others and our followers begin anew, with a full fetch, on another connection.
func (s *sessions) closed(c *conn) {
	for id, x := range s.byID { // order: independent deletions
		if x.owner == c {
			s.remove(id)
		}
	}
}

// find returns the session that a request continues.
func (s *sessions) find(req *kmsg.FetchRequest) (*session, *kerr.Error) {
	if s.buggify.Fires(buggify.SessionEvicted) {
		s.remove(req.SessionID)
	}
	x := s.byID[req.SessionID]
	switch {
	case x == nil:
		return nil, kerr.FetchSessionIDNotFound
	case x.epoch != req.SessionEpoch:
		return nil, kerr.InvalidFetchSessionEpoch
	case x.byID != (req.Version >= 13):
		return nil, kerr.FetchSessionTopicIDError
	}
	x.epoch = nextSessionEpoch(x.epoch)
	x.lastUsed = s.clock.Now()
	return x, nil
}

func nextSessionEpoch(epoch int32) int32 {
	if epoch == math.MaxInt32 {
		return 1
	}
	return epoch + 1
}

// update takes over what an incremental request adds and changes, then what it forgets.
func (x *session) update(req *kmsg.FetchRequest, s *Server) {
	x.hasLongName = len(req.Rack) > longestTopicName
	for i := range req.Topics {
		t := &req.Topics[i]
		name := s.topicName(req, t)
		for j := range t.Partitions {
			x.put(fetchEntry(name, t.TopicID, &t.Partitions[j]))
		}
	}
	for i := range req.ForgottenTopics {
		t := &req.ForgottenTopics[i]
		for _, index := range t.Partitions {
			x.forget(event.Partition{Topic: t.Topic, Index: index}, t.TopicID)
		}
	}
}

func (x *session) put(entry replica.FetchEntry) {
	before := x.parts.Len()
	x.parts.Put(entry)
	x.counted().held += x.parts.Len() - before
	x.hasLongName = x.hasLongName || len(entry.Partition.Topic) > longestTopicName
}

func (x *session) forget(p event.Partition, topicID [16]byte) {
	before := x.parts.Len()
	x.parts.Forget(p, topicID)
	x.counted().held += x.parts.Len() - before
}

func fetchEntry(topic string, id [16]byte, p *kmsg.FetchRequestTopicPartition) replica.FetchEntry {
	coordination, _ := wire.FindCoordination(&p.UnknownTags)
	return replica.FetchEntry{
		Coordination:       coordination,
		Rewinds:            fetchwindow.IsRewind(p),
		Partition:          event.Partition{Topic: topic, Index: p.Partition},
		TopicID:            id,
		Offset:             p.FetchOffset,
		LastFetchedEpoch:   p.LastFetchedEpoch,
		CurrentLeaderEpoch: max(p.CurrentLeaderEpoch, -1), // here every negative epoch means that it is not said
		LogStartOffset:     p.LogStartOffset,
		MaxBytes:           int(p.PartitionMaxBytes),
	}
}
