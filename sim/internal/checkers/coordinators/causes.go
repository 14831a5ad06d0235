package coordinators

import (
	"fmt"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// Causes confirms the cause of a coordinator's own actions (groupcauses.go, txncauses.go) and of
// its negative responses (denials.go).
//
// Its model of a node is the requests that the node handles, the node's own logs, and its clock.
// A deposed coordinator decides from the same facts, so the rules hold during any fault.
type Causes struct {
	*Checker
	nodes    Nodes
	servers  map[int32]*server
	declared map[memberKey]*declaration
	// createdWith is the first number of partitions, by topic id.
	createdWith map[string]int64
}

// Nodes tells Causes how a node is set up.
type Nodes interface {
	Config(node int32) *config.Config
	// ClockSets returns how often a fault has set the node's wall clock.
	ClockSets(node int32) uint64
}

// server is one process of a node.
type server struct {
	id     int32
	shards map[event.Partition]*shard // that it has loaded
	calls  []*call                    // that it has not responded to yet

	tokens []token
	looked scheduler.Instant // at the tokens
}

// shard is the state that a coordinator's own log gives, with the records that are not committed.
type shard struct {
	*server
	log     *CoordinatorLog
	replica *logmodel.Replica
	store   *coordlog.Store
	groups  map[string]*liveGroup
	txns    map[string]*coordlog.Transaction
	// openedAt is when the coordinator began or loaded the last transaction of an id.
	openedAt map[string]scheduler.Instant
	// pendingUntil is the end of the last batch before which a group had offsets in a transaction.
	pendingUntil map[string]int64
}

// NewCauses starts the rules. The caller must pass each request and response to Handle.
func (c *Checker) NewCauses(nodes Nodes) *Causes {
	x := &Causes{c, nodes, map[int32]*server{}, map[memberKey]*declaration{}, map[string]int64{}}
	logmodel.Add(&c.On.Audit, x.auditAddedPartitions)
	logmodel.Add(&c.On.Event, x.onEvent)
	logmodel.Add(&c.On.After[event.CoordinatorLoaded], x.onLoaded)
	logmodel.Add(&c.On.After[event.Appended], x.onAppended)
	return x
}

func (c *Causes) server(node int32) *server {
	if c.servers[node] == nil {
		c.servers[node] = &server{id: node, shards: map[event.Partition]*shard{}}
	}
	return c.servers[node]
}

// shardOf returns the shard of a group or transactional id, or nil if the node has not loaded it.
func (c *Causes) shardOf(n *server, topic, owner string) *shard {
	if len(n.shards) == 0 {
		return nil
	}
	t := c.Inspector.Image(n.id).Topic(topic)
	if t == nil {
		return nil
	}
	index := coordinator.PartitionFor(owner, len(t.Partitions))
	return n.shards[event.Partition{Topic: topic, Index: index}]
}

// number returns a numeric key of a node. It parses the text, as the core's copy may be wrong.
func (c *Causes) number(n *server, key string) int64 {
	text, _ := c.nodes.Config(n.id).Value(key)
	value, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic(fmt.Sprintf("check: %s is %q, not a number", key, text))
	}
	return value
}

func millis[T int32 | int64](ms T) time.Duration {
	return config.Duration(int64(ms), time.Millisecond)
}

func (c *Causes) onEvent(node *logmodel.Node, e *event.Event) {
	switch e.Kind {
	case event.NodeStarting:
		delete(c.servers, node.ID)
	case event.TopicCreated:
		c.createdWith[string(e.TopicID[:])] = e.Len
	case event.CoordinatorUnloaded:
		delete(c.server(node.ID).shards, e.Partition)
		c.reconsider(c.server(node.ID))
	}
	if e.GroupType == 0 {
		return
	}
	if s := c.shardOf(c.server(node.ID), config.ConsumerOffsets, e.Group); s != nil {
		c.onGroupEvent(s, s.group(e.Group), e)
		c.reconsider(s.server)
	}
}

// onLoaded begins to follow a coordinator, unless compaction has changed its log during the load.
// The log then no longer shows what the coordinator has read.
func (c *Causes) onLoaded(r *logmodel.Replica, _ *event.Event) {
	l := c.CoordinatorLog(r.Partition)
	if l == nil || l.kind == coordlog.Shares || l.shortened[r.Node.ID] >= r.Since {
		return
	}
	s := &shard{
		server: c.server(r.Node.ID), log: l, replica: r, store: l.replay(r, r.End),
		groups: map[string]*liveGroup{}, txns: map[string]*coordlog.Transaction{},
		pendingUntil: map[string]int64{}, openedAt: map[string]scheduler.Instant{},
	}
	s.shards[r.Partition.ID] = s
	for _, change := range coordlog.NewStore(l.kind).Diff(s.store) {
		s.apply(change, c.Now)
	}
	for _, g := range s.groups { // order: each on its own
		g.restartTimers(c.Now)
		c.reloadSessions(s, g)
	}
	c.reconsider(s.server)
}

func (c *Causes) onAppended(r *logmodel.Replica, _ *event.Event) {
	if r.Role != logmodel.Leading || c.CoordinatorLog(r.Partition) == nil {
		return
	}
	s := c.server(r.Node.ID).shards[r.Partition.ID]
	if s == nil {
		return
	}
	for _, group := range s.store.PendingGroups() {
		s.pendingUntil[group] = r.End
	}
	changes := s.store.Apply(s.log.written(r.Last()))
	if s.log.kind == coordlog.Groups {
		c.checkGroupRecords(s, changes)
	} else {
		c.checkTxnRecords(s, changes)
	}
	c.reconsider(s.server)
}

func (s *shard) apply(change coordlog.Change, now scheduler.Instant) {
	switch owner := coordlog.Owner(change.Key); {
	case s.log.kind == coordlog.Groups:
		s.group(owner).apply(change, now)
	case change.New == nil:
		delete(s.txns, owner)
	default:
		if isOngoing(change.New.Txn) && !isOngoing(s.txns[owner]) {
			s.openedAt[owner] = now
		}
		s.txns[owner] = change.New.Txn
	}
}

// fail reports what a coordinator has done to a group or transactional id. The records of a group
// may contradict each other if the coordinator has missed some.
func (c *Causes) fail(check judge.Comparison, s *shard, owner, format string, args ...any) {
	promise := coordinatorPromises[s.log.kind]
	if s.log.kind != coordlog.Groups || !c.IsIncomplete(judge.I28, s.log, owner, 0) {
		check.Fail(promise, c.Did(s.id, "decided that"), "the coordinator of %s on broker "+
			"%d %s", s.replica.Partition.ID, s.id, fmt.Sprintf(format, args...))
	}
}
