package kafkatools

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

func (t *groupsTool) describe(ctx context.Context, groups []*consumerGroup) error {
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
			if err := t.showOffsets(ctx, g); err != nil {
				return err
			}
		}
	}
	return nil
}

// showOffsets prints the partitions of each member, and then the offsets that have no member.
func (t *groupsTool) showOffsets(ctx context.Context, g *consumerGroup) error {
	committed, err := t.committed(ctx, g.id)
	if err != nil {
		return err
	}
	owners, unassigned := slices.Clone(g.members), maps.Clone(committed)
	slices.SortStableFunc(owners, func(a, b groupMember) int { return len(b.assigned) - len(a.assigned) })
	var all []topicPartition
	for _, m := range owners {
		all = append(all, m.assigned...)
	}
	for _, p := range all {
		delete(unassigned, p)
	}
	rest := slices.SortedFunc(maps.Keys(unassigned), topicPartition.compare)
	available, err := t.withLeader(ctx, append(all, rest...))
	if err != nil {
		return err
	}
	ends, err := t.listOffsets(ctx, available, latestOffset)
	if err != nil {
		return err
	}
	out := table{columns: []column{
		{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"LEADER-EPOCH", 15}, {"CURRENT-OFFSET", 15},
		{"LOG-END-OFFSET", 15}, {"LAG", 15}, {"CONSUMER-ID", 15}, {"HOST", 15}, {"CLIENT-ID", 0},
	}}
	for _, m := range append(owners, groupMember{assigned: rest}) {
		for _, p := range m.assigned {
			o, hasOffset := committed[p]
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
	return nil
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
