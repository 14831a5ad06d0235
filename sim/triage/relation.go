package triage

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/exchange"
	"github.com/lockstep/lockstep/sim/trace"
)

// The rules of this file weigh an event or a request by its relation to the violation's subject.
// They list no kinds of event and no APIs, so they also cover those that are added later.

// weighRelatedEvent weighs an entry of any kind.
func (c *cone) weighRelatedEvent(e *trace.Entry, d *detail) (int, string) {
	hasPartition := e.Partition != "" && e.Partition != event.MetadataPartition.String()
	isNamed := func(word string) bool { return c.names[word] }
	switch {
	case e.Kind == "appended" && c.turns[e.Seq] && config.IsInternal(topicOf(e.Partition)):
		return 58, "stored a related change"
	case !trace.IsNews(e) || e.Node < 0:
		return 0, ""
	case c.isOurs(e) && e.Len > 0 && c.holds(e):
		return 84, "covers the record's offset"
	case c.partition != "" && slices.Contains(c.partitions, e.Partition):
		return 62, "an event of the partition"
	case slices.ContainsFunc(wordIn.FindAllString(e.Note+" "+d.subject, -1), isNamed):
		return 62, "has a name from the violation"
	case (hasPartition || d.subject != "") && c.isNarrow(): // it is about something else
		return 0, ""
	case c.turns[e.Seq]:
		return 64, "in the turn of a related event"
	case c.suspects[e.Peer] && !hasPartition:
		return 66, "about that node"
	case c.suspects[e.Node] || isNamed(topicOf(e.Partition)):
		return 52, "of that node or topic"
	case c.nodes[e.Peer] || c.nodes[e.Node]:
		return 50, "a node that takes part"
	case c.isNarrow():
		return 0, ""
	}
	return 32, "another event"
}

// weighRelatedRequest weighs a request of any API. It weighs more for each name or value that it
// shares with the violation, and for an error.
func (c *cone) weighRelatedRequest(x *exchange.Exchange) (weight int, why string) {
	hasPartitions := len(x.Request.Parts) > 0 || x.Response != nil && len(x.Response.Parts) > 0
	matches := x.Matches(c.names)
	switch {
	case c.hasOffset(x):
		weight, why = 60, "covers the record's offset"
	case c.turns[x.Turn]:
		weight, why = 56, "in the turn of a related event"
	case c.shownPartition(x) != "":
		weight, why = 48, "a request about the partition"
	case hasPartitions && c.partition != "", len(x.Request.Groups) > 0 && c.group != "":
		return 0, "" // it is about something else
	case matches > 0:
		weight, why = 44, "has a name from the violation"
	case c.suspects[x.Client]:
		weight, why = 32, "a request of that host"
	case c.isNarrow():
		return 0, ""
	default:
		weight, why = 28, "another request"
	}
	if c.suspects[x.Client] {
		matches++
	}
	if x.Error(c.shownPartition(x)) != "" {
		matches++
	}
	return c.discountStart(x.Received, min(weight+12*matches, 85)), why
}

// discountStart lowers a weight during the cluster's start, unless the violation is there, too.
func (c *cone) discountStart(t scheduler.Instant, weight int) int {
	if t < c.began && c.began < c.violation.T {
		return weight - 25
	}
	return weight
}

// isNarrow reports whether the violation has a partition or a group.
func (s *subject) isNarrow() bool { return s.partition != "" || s.group != "" }

// hasOffset reports whether a request or its response has one of the violation's offsets.
func (s *subject) hasOffset(x *exchange.Exchange) bool {
	return s.isCovered(x.Request.Find(s.partition)) || s.isCovered(x.Response.Find(s.partition))
}

func topicOf(partition string) string {
	return partition[:max(strings.LastIndexByte(partition, '-'), 0)]
}
