package kafkatools

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

func (t *groupsTool) describe(ctx context.Context, groups []*consumerGroup) (err error) {
	var ends map[topicPartition]int64
	if !t.has("members", "state") {
		if ends, err = t.offsetsAndEnds(ctx, groups); err != nil {
			return err
		}
	}
	for _, g := range groups {
		switch g.state {
		case "Dead":
			t.reportGroup("Consumer group '%s' does not exist.", g.id)
			continue
		case "Empty":
			printf(t.stderr, "\nConsumer group '%s' has no active members.\n", g.id)
		case "Stable":
		default:
			printf(t.stderr, "\nWarning: Consumer group '%s' is rebalancing.\n", g.id)
		}
		switch {
		case t.has("members"):
			t.showMembers(g)
		case t.has("state"):
			t.showState(g)
		default:
			t.showOffsets(g, ends)
		}
	}
	return nil
}

// offsetsAndEnds fetches the groups' offsets, and returns the end offsets of their partitions. It
// requests the ends last, so that no lag is negative.
func (t *groupsTool) offsetsAndEnds(
	ctx context.Context, groups []*consumerGroup,
) (map[topicPartition]int64, error) {
	if err := t.fetchOffsets(ctx, groups); err != nil {
		return nil, err
	}
	all := map[topicPartition]kadm.Offset{}
	for _, g := range groups {
		maps.Copy(all, g.committed)
		for _, m := range g.members {
			for _, p := range m.assigned {
				all[p] = kadm.Offset{}
			}
		}
	}
	available, err := t.withLeader(ctx, sortedKeys(all))
	if err != nil {
		return nil, err
	}
	return listOffsets(ctx, t.client, available, latestOffset)
}

// showOffsets prints the partitions of each member, and then the offsets that have no member.
func (t *groupsTool) showOffsets(g *consumerGroup, ends map[topicPartition]int64) {
	owners, unassigned := slices.Clone(g.members), maps.Clone(g.committed)
	slices.SortStableFunc(owners, func(a, b groupMember) int {
		return len(b.assigned) - len(a.assigned)
	})
	for _, m := range owners {
		for _, p := range m.assigned {
			delete(unassigned, p)
		}
	}
	out := table{columns: []column{
		{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"LEADER-EPOCH", 15}, {"CURRENT-OFFSET", 15},
		{"LOG-END-OFFSET", 15}, {"LAG", 15}, {"CONSUMER-ID", 15}, {"HOST", 15}, {"CLIENT-ID", 0},
	}}
	for _, m := range append(owners, groupMember{assigned: sortedKeys(unassigned)}) {
		for _, p := range m.assigned {
			o, hasOffset := g.committed[p]
			end, hasEnd := ends[p]
			out.add(g.id, p.topic, p.index, known(o.LeaderEpoch, hasOffset && o.LeaderEpoch >= 0),
				known(o.At, hasOffset), known(end, hasEnd), known(end-o.At, hasOffset && hasEnd),
				m.id, m.host, m.clientID)
		}
	}
	if !t.has("verbose") {
		out.without("LEADER-EPOCH")
	}
	if len(out.rows) > 0 {
		t.show(&out)
	}
}

// known is a table cell that may have no value.
func known(value any, isKnown bool) any {
	if !isKnown {
		return nil
	}
	return value
}

func (t *groupsTool) showMembers(g *consumerGroup) {
	out := table{columns: []column{
		{"GROUP", 15}, {"CONSUMER-ID", 15}, {"GROUP-INSTANCE-ID", 17}, {"HOST", 15}, {"CLIENT-ID", 15},
		{"#PARTITIONS", 15}, {"CURRENT-EPOCH", 15}, {"CURRENT-ASSIGNMENT", 20}, {"TARGET-EPOCH", 15},
		{"TARGET-ASSIGNMENT", 20}, {"UPGRADED", 0},
	}}
	hasStatic, protocols := false, map[any]bool{}
	for _, m := range g.members {
		hasStatic, protocols[m.upgraded] = hasStatic || m.instanceID != "", true
		out.add(g.id, m.id, m.instanceID, m.host, m.clientID, len(m.assigned), m.epoch,
			formatAssignment(m.assigned), g.targetEpoch, formatAssignment(m.target), m.upgraded)
	}
	if !hasStatic && !t.has("json") {
		out.without("GROUP-INSTANCE-ID")
	}
	if !t.has("verbose") || len(protocols) < 2 && !t.has("json") {
		out.without("UPGRADED")
	}
	if !t.has("verbose") {
		out.without("CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT")
	}
	t.show(&out)
}

// formatAssignment prints sorted partitions as "a:0,1;b:0".
func formatAssignment(partitions []topicPartition) string {
	var b strings.Builder
	for i, p := range partitions {
		switch {
		case i == 0:
			fmt.Fprintf(&b, "%s:%d", p.topic, p.index)
		case p.topic != partitions[i-1].topic:
			fmt.Fprintf(&b, ";%s:%d", p.topic, p.index)
		default:
			fmt.Fprintf(&b, ",%d", p.index)
		}
	}
	return b.String()
}

func (t *groupsTool) showState(g *consumerGroup) {
	out := table{columns: []column{
		{"GROUP", 15}, {"COORDINATOR (ID)", 25}, {"ASSIGNMENT-STRATEGY", 20}, {"STATE", 20},
		{"GROUP-EPOCH", 15}, {"TARGET-ASSIGNMENT-EPOCH", 25}, {"#MEMBERS", 0},
	}}
	c := g.coordinator
	out.add(g.id, fmt.Sprintf("%s:%d  (%d)", c.Host, c.Port, c.NodeID), g.assignor, g.state,
		g.epoch, g.targetEpoch, len(g.members))
	if !t.has("verbose") {
		out.without("GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH")
	}
	t.show(&out)
}
