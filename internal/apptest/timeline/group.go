package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// groups is the members of all groups.
type groups struct {
	clients     map[member]string // client ids
	assignments map[member]string // the latest, as text
	changes     []change
	hasMembers  map[string]bool     // by group
	joined      map[string][]string // groups, by client id
	reads       map[reader][]string // groups
}

type member struct{ group, id string }

// reader is the consumers of one topic with one client id.
type reader struct{ client, topic string }

// change is a coordinator's event about a group.
type change struct {
	event.Event
	at scheduler.Instant
}

func newGroups() groups {
	return groups{
		clients: map[member]string{}, assignments: map[member]string{}, hasMembers: map[string]bool{},
		joined: map[string][]string{}, reads: map[reader][]string{},
	}
}

func addOnce(all []string, s string) []string {
	if slices.Contains(all, s) {
		return all
	}
	return append(all, s)
}

func (g *groups) onMember(m member, client string) {
	if m.id != "" {
		g.clients[m] = client
	}
	g.hasMembers[m.group], g.joined[client] = true, addOnce(g.joined[client], m.group)
}

// areTogether reports whether two client ids read a topic for the same group, and for no other.
func (g *groups) areTogether(a, b, topic string) bool {
	ofA, ofB := g.reads[reader{a, topic}], g.reads[reader{b, topic}]
	return len(ofA) == 1 && slices.Equal(ofA, ofB)
}

// mayFetchFor reports whether a client's fetches may be for a group. Any client's may, if the group
// only stores offsets.
func (g *groups) mayFetchFor(group, client string) bool {
	return !g.hasMembers[group] || slices.Contains(g.joined[client], group)
}

func (b *builder) onGroupRequest(c *call) {
	var m member
	switch req := c.Body.(type) {
	case *kmsg.JoinGroupRequest:
		m = member{req.Group, req.MemberID}
	case *kmsg.SyncGroupRequest:
		m = member{req.Group, req.MemberID}
	case *kmsg.HeartbeatRequest:
		m = member{req.Group, req.MemberID}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		m = member{req.Group, req.MemberID}
	case *kmsg.ShareGroupHeartbeatRequest:
		m = member{req.GroupID, req.MemberID}
	case *kmsg.StreamsGroupHeartbeatRequest:
		m = member{req.Group, req.MemberID}
		b.onTopology(c.client, req)
	default:
		return
	}
	b.groups.onMember(m, c.client)
	c.done = func() { b.onGroupResponse(c, m) }
}

func (b *builder) onTopology(client string, req *kmsg.StreamsGroupHeartbeatRequest) {
	if req.Topology == nil {
		return
	}
	for _, sub := range req.Topology.Subtopologies {
		for _, topic := range sub.SourceTopics {
			b.groups.onReads(client, topic, req.Group)
		}
		for _, t := range sub.RepartitionSourceTopics {
			b.groups.onReads(client, t.Topic, req.Group)
		}
	}
}

func (g *groups) onReads(client, topic, group string) {
	g.reads[reader{client, topic}] = addOnce(g.reads[reader{client, topic}], group)
}

func (b *builder) onGroupResponse(c *call, m member) {
	var code int16
	var assigned []string
	assign := func(topic string, id [16]byte, indexes []int32) {
		for _, index := range slices.Sorted(slices.Values(indexes)) {
			p := b.logs.name(topic, id, index)
			b.groups.onReads(c.client, p.Topic, m.group)
			assigned = append(assigned, p.String())
		}
	}
	switch resp := c.response.(type) {
	case *kmsg.JoinGroupResponse:
		code = resp.ErrorCode
		b.groups.onMember(member{m.group, resp.MemberID}, c.client)
	case *kmsg.HeartbeatResponse:
		code = resp.ErrorCode
	case *kmsg.SyncGroupResponse:
		var a kmsg.ConsumerMemberAssignment
		isConsumer := resp.ProtocolType == nil || *resp.ProtocolType == "consumer"
		if code = resp.ErrorCode; code == 0 && isConsumer && a.ReadFrom(resp.MemberAssignment) == nil {
			for _, t := range a.Topics {
				assign(t.Topic, [16]byte{}, t.Partitions)
			}
			b.onAssigned(c, m, list(assigned))
		}
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if code = resp.ErrorCode; resp.MemberID != nil {
			m.id = *resp.MemberID // version 0 leaves the id to the coordinator
			b.groups.onMember(m, c.client)
		}
		if resp.Assignment != nil {
			for _, t := range resp.Assignment.Topics {
				assign("", t.TopicID, t.Partitions)
			}
			b.onAssigned(c, m, list(assigned))
		}
	case *kmsg.ShareGroupHeartbeatResponse:
		if code = resp.ErrorCode; resp.Assignment != nil {
			for _, t := range resp.Assignment.TopicPartitions {
				assign("", t.TopicID, t.Partitions)
			}
			b.onAssigned(c, m, list(assigned))
		}
	case *kmsg.StreamsGroupHeartbeatResponse:
		if code = resp.ErrorCode; resp.ActiveTasks != nil {
			b.onAssigned(c, m, tasks(resp.ActiveTasks))
		}
	}
	if code != kerr.RebalanceInProgress.Code && code != kerr.MemberIDRequired.Code {
		b.onError(c, code, "group "+m.group)
	}
}

// tasks names tasks as Kafka Streams does: subtopology and partition.
func tasks(all []kmsg.TaskIDs) string {
	var names []string
	for _, t := range all {
		for _, index := range slices.Sorted(slices.Values(t.Partitions)) {
			names = append(names, fmt.Sprintf("%s_%d", t.SubtopologyID, index))
		}
	}
	if names == nil {
		return ""
	}
	return "tasks " + list(names)
}

// onAssigned reports a member's assignment when it changes.
func (b *builder) onAssigned(c *call, m member, assignment string) {
	// A member of the newer protocols usually begins without partitions.
	old, isKnown := b.groups.assignments[m]
	if old == assignment && (isKnown || c.Key != kmsg.SyncGroup.Int16()) {
		return
	}
	b.groups.assignments[m] = assignment
	b.add(entry{
		at: c.ended, client: c.client, kind: Assignment, weight: background,
		say: text(fmt.Sprintf("is assigned %s in group %s", cmp.Or(assignment, "nothing"), m.group)),
	})
}

// onError reports an error that no other line covers. Clients hide the retriable ones.
func (b *builder) onError(c *call, code int16, subject string) {
	if code == 0 || isRetriable(code) {
		return
	}
	what := fmt.Sprintf("gets %s for %s of %s", errorName(code), kmsg.NameForKey(c.Key), subject)
	b.add(entry{
		at: c.ended, client: c.client, kind: Error, weight: notable, say: text(what),
		failed: failedCall{c, code},
	})
}

func isRetriable(code int16) bool {
	return kerr.TypedErrorForCode(code).Retriable || isRoutineError(errorName(code))
}

// onGroupEvent ignores a coordinator that has been replaced: its changes never take effect.
func (b *builder) onGroupEvent(node int32, e *event.Event) {
	index := coordinator.PartitionFor(e.Group, max(b.logs.offsetsPartitions, 1))
	if b.logs.of(event.Partition{Topic: config.ConsumerOffsets, Index: index}).leader != node {
		return
	}
	changes, now := b.groups.changes, b.now()
	switch e.Kind {
	case event.RebalanceBegan:
		if n := len(changes) - 1; n >= 0 && changes[n].at == now && changes[n].Member == e.Member &&
			changes[n].Group == e.Group {
			changes = changes[:n] // the rebalance names the member's departure as its cause
		}
	case event.MemberExpired, event.MemberLeft:
		delete(b.groups.assignments, member{e.Group, e.Member})
	default:
		return
	}
	b.groups.changes = append(changes, change{*e, now})
}

// causes complete a sentence that starts with a client id, or with "a member".
var causes = map[event.Reason]string{
	event.ReasonJoined:           "joins",
	event.ReasonLeft:             "leaves or is removed",
	event.ReasonSessionTimeout:   "misses its session timeout",
	event.ReasonRebalanceTimeout: "does not rejoin or revoke within its rebalance timeout",
	event.ReasonSyncTimeout:      "sends no SyncGroup in time",
	event.ReasonRejoined:         "rejoins",
	event.ReasonSubscription:     "changes its subscription or metadata",
	event.ReasonReplaced:         "replaces the static member with its instance id",
	event.ReasonAway:             "leaves as a static member",
}

// groupCauses are the causes that concern no member.
var groupCauses = map[event.Reason]string{
	event.ReasonTopics:         "the subscribed topics have changed",
	event.ReasonSettings:       "a setting has changed",
	event.ReasonLostAssignment: "the group's log has lost the assignment",
	event.ReasonGroupFull:      "there are too many members",
	event.ReasonWriteFailed:    "the coordinator could not write the assignment",
	event.ReasonMigration:      "the protocol changes to classic",
}

func (b *builder) describeGroups() {
	for _, c := range b.groups.changes {
		if !b.groups.hasMembers[c.Group] {
			continue // a group of the schedule's simulated clients
		}
		client, isKnown := b.groups.clients[member{c.Group, c.Member}]
		cause := cmp.Or(causes[c.Reason], groupCauses[c.Reason], c.Reason.String())
		if !isKnown && causes[c.Reason] != "" {
			cause = "a member " + cause
		}
		e := entry{at: c.at, client: client, kind: Rebalance, weight: background}
		switch c.Reason {
		case event.ReasonSessionTimeout, event.ReasonRebalanceTimeout, event.ReasonSyncTimeout,
			event.ReasonReplaced:
			e.weight = notable
		}
		result := "rebalances"
		if c.Kind != event.RebalanceBegan {
			result = "removes the member"
		}
		e.say = text(fmt.Sprintf("%s: group %s %s", cause, c.Group, result))
		b.add(e)
	}
}
