package coordinators

import (
	"cmp"
	"math"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The causes of a group coordinator's actions: it removes a member (A9), and deletes an offset or a
// group (I28), only for a request or after a timeout.

type memberKey struct{ group, member string }

// declaration is what the requests of a member id have said, on any node.
type declaration struct {
	session, rebalance time.Duration // the shortest so far; 0: unknown
	instance           string
	protocol           event.GroupType
	isErratic          bool // it has changed its instance id or its protocol
}

func (c *Causes) declaration(group, member string) *declaration {
	k := memberKey{group, member}
	if c.declared[k] == nil {
		c.declared[k] = &declaration{}
	}
	return c.declared[k]
}

func (c *Causes) declare(q *question, member string) {
	d := c.declaration(q.owner, member)
	if d.protocol == 0 {
		d.protocol, d.instance = q.protocol, q.instance
	}
	d.isErratic = d.isErratic || cmp.Or(q.protocol, d.protocol) != d.protocol ||
		(q.joins || q.instance != "") && q.instance != d.instance
	if q.session > 0 {
		d.session = min(cmp.Or(d.session, q.session), q.session)
	}
	if q.timeout > 0 {
		d.rebalance = min(cmp.Or(d.rebalance, q.timeout), q.timeout)
	}
}

func (c *Causes) onGroupEvent(s *shard, g *liveGroup, e *event.Event) {
	switch e.Kind {
	case event.MemberLeft:
		c.checkLeft(s, g, e)
	case event.MemberExpired:
		c.checkExpired(s, g, e)
	}
	if e.GroupType != event.ClassicGroup {
		return
	}
	switch e.Kind {
	case event.MemberJoined:
		g.classic[e.Member] = true
	case event.MemberLeft, event.MemberExpired:
		delete(g.classic, e.Member)
	case event.RebalanceBegan:
		g.isRebalancing = true
		for id := range g.heard { // order: each on its own
			g.moved[id] = c.Now
		}
	case event.GroupStable:
		g.isRebalancing = false
	case event.GroupEmpty: // its record may be missing
		g.isRebalancing, g.emptied = false, c.Inspector.UnixMilli(s.id)
	}
}

// checkLeft requires a request that removes the member, or that takes its place.
func (c *Causes) checkLeft(s *shard, g *liveGroup, e *event.Event) {
	d := c.declaration(g.id, e.Member)
	isFull := int64(len(g.classic)) >= c.number(s.server, "group.max.size")
	removes := func(q *question) bool {
		// A member that has not got its id yet has declared nothing.
		isItsInstance := q.instance != "" &&
			(q.instance == d.instance || d.isErratic || d.protocol == 0)
		return q.member == e.Member && (q.leaves || q.joins && isFull) ||
			isItsInstance && (q.leaves || q.joins)
	}
	if check := c.ledger.Compare(judge.A9); !s.isAsked(g.id, removes) {
		c.fail(check, s, g.id, "removed member %s of group %s (%s), though no request asks for that",
			e.Member, g.id, e.Reason)
	}
}

// reloadSessions notes that a load gives the members of a group the current session timeout. Classic
// members keep their own.
func (c *Causes) reloadSessions(s *shard, g *liveGroup) {
	for member := range g.heard { // order: each on its own
		if d := c.declaration(g.id, member); d.protocol != 0 && d.protocol != event.ClassicGroup {
			d.session = min(d.session, c.sessionOf(s.server, g.id, d.protocol))
		}
	}
}

// checkExpired requires that the member's timeout has passed.
func (c *Causes) checkExpired(s *shard, g *liveGroup, e *event.Event) {
	d := c.declaration(g.id, e.Member)
	since, timeout := g.moved[e.Member], d.rebalance
	if e.Reason == event.ReasonSessionTimeout {
		since, timeout = g.heard[e.Member], d.session
	}
	timeout = timeout.Truncate(time.Millisecond) // a declared timeout of 0 is kept as 1 ns
	if check := c.ledger.Compare(judge.A9); since > 0 && c.Now.Sub(since) < timeout {
		c.fail(check, s, g.id, "expired member %s of group %s (%s) after %s, but the timeout is %s",
			e.Member, g.id, e.Reason, c.Now.Sub(since), timeout)
	}
}

// checkGroupRecords applies a batch. A group that it deletes has neither members nor offsets.
func (c *Causes) checkGroupRecords(s *shard, changes []coordlog.Change) {
	var inUse []*liveGroup
	for _, change := range changes {
		g := s.group(coordlog.Owner(change.Key))
		if !g.isPresent() {
			g.createdBelow = s.replica.End
		}
		if change.New == nil && change.Old != nil {
			if k := coordlog.ParseKey(change.Key); k.Part == coordlog.OffsetPart {
				c.checkOffsetCause(s, g, k, change)
			} else if !g.isEmpty() || len(g.offsets) > 0 {
				inUse = append(inUse, g)
			}
		}
		if k := coordlog.ParseKey(change.Key); k.Part == coordlog.OffsetPart && change.New != nil {
			c.checkOwnOffset(s, g, k, change)
		}
		g.apply(change, c.Now)
	}
	for _, g := range inUse {
		if check := c.ledger.Compare(judge.I28); !g.Exists() {
			c.fail(check, s, g.id, "deleted group %s, which had members or offsets", g.id)
		}
	}
}

// checkOffsetCause requires a request, the deletion of the topic, or the end of the retention.
func (c *Causes) checkOffsetCause(s *shard, g *liveGroup, k coordlog.Key, change coordlog.Change) {
	topic := c.Inspector.Image(s.id).Topic(k.Name)
	o := coordlog.ReadOffset(change.Old.Value)
	if o.IsOwn && o.Offset < 0 {
		return // it was a placeholder
	}
	isGone := topic == nil || o.TopicID != "" && o.TopicID != string(topic.ID[:])
	deletes := func(q *question) bool {
		return q.api == kmsg.DeleteGroups || q.api == kmsg.OffsetDelete
	}
	left := g.expiry(change.Old, c.retention(s.server)) - change.Timestamp
	if check := c.ledger.Compare(judge.I28); left > 0 && !isGone && !s.isAsked(g.id, deletes) {
		c.fail(check, s, g.id, "deleted %s %d ms before it expires, though no request asks for that",
			k, left)
	}
}

// retention has no end with Lockstep's default, unless the node can be short of memory.
func (c *Causes) retention(n *server) time.Duration {
	const key = "offsets.retention.minutes"
	if cfg := c.nodes.Config(n.id); !cfg.HasKafkaDefaults() && !cfg.IsSet(key) &&
		cfg.StateMaxBytes() == 0 {
		return math.MaxInt64
	}
	return config.Duration(c.number(n, key), time.Minute)
}
