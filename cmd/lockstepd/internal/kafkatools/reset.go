package kafkatools

import (
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/twmb/franz-go/pkg/kadm"
)

// resetOffsets plans for all groups before it commits for any, so that a wrong topic or a
// partition without a leader changes nothing.
func (t *groupsTool) resetOffsets(ctx context.Context, groups []*consumerGroup) error {
	if !t.has("dry-run", "execute") {
		fmt.Fprintln(t.stderr, "WARN: No offset is changed without --execute.")
	}
	groups = slices.DeleteFunc(groups, func(g *consumerGroup) bool {
		isActive := g.state != "Empty" && g.state != "Dead"
		if isActive {
			t.reportGroup("Assignments can only be reset if the group '%s' is inactive, "+
				"but the current state is %s.", g.id, g.state)
		}
		return isActive
	})
	plans, err := t.plans(ctx, groups)
	if err != nil {
		return err
	}
	out := table{columns: []column{{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"NEW-OFFSET", 0}}}
	for i, g := range groups {
		if err = t.commit(ctx, g.id, plans[i]); err != nil {
			break // the output has the groups that were reset
		}
		for _, p := range sortedKeys(plans[i]) {
			out.add(g.id, p.topic, p.index, plans[i][p])
		}
	}
	if t.has("export") {
		return cmp.Or(err, t.export(&out))
	}
	t.show(&out)
	return err
}

func (t *groupsTool) commit(ctx context.Context, group string, plan offsetPlan) error {
	if !t.has("execute") || len(plan) == 0 {
		return nil
	}
	var offsets kadm.Offsets
	for p, offset := range plan {
		offsets.AddOffset(p.topic, p.index, offset, -1)
	}
	if err := t.admin.CommitAllOffsets(ctx, group, offsets); err != nil {
		return fmt.Errorf("committing the offsets of group %s: %w", group, err)
	}
	return nil
}

// export prints what --from-file reads. As in Kafka, the lines of a single --group omit it.
func (t *groupsTool) export(out *table) error {
	if t.has("group") && len(t.groups) == 1 {
		out.without("GROUP")
	}
	w := csv.NewWriter(t.stdout)
	var lines [][]string
	for _, row := range out.rows {
		var line []string
		for _, cell := range row {
			line = append(line, safetext.Line(fmt.Sprint(cell)))
		}
		lines = append(lines, line)
	}
	return w.WriteAll(lines)
}

// plans computes the new offsets of each group.
func (t *groupsTool) plans(ctx context.Context, groups []*consumerGroup) ([]offsetPlan, error) {
	if err := t.fetchOffsets(ctx, groups); err != nil {
		return nil, err
	}
	named, err := t.namedPartitions(ctx)
	if err != nil {
		return nil, err
	}
	scopes, all := make([][]topicPartition, len(groups)), map[topicPartition]bool{}
	for i, g := range groups {
		scopes[i] = t.scope(g, named)
		for _, p := range scopes[i] {
			all[p] = true
		}
	}
	logs, err := t.logRanges(ctx, sortedKeys(all))
	if err != nil {
		return nil, err
	}
	plans := make([]offsetPlan, len(groups))
	for i, g := range groups {
		if plans[i], err = t.plan(g, scopes[i], logs); err != nil {
			return nil, fmt.Errorf("group %s: %w", g.id, err)
		}
	}
	return plans, nil
}

// scope returns the partitions to reset. named are those of --topic.
func (t *groupsTool) scope(g *consumerGroup, named []topicPartition) []topicPartition {
	switch {
	case t.reset.scenario == "from-file":
		fromFile := t.reset.plans[safetext.Line(g.id)]
		if fromFile == nil {
			t.reportGroup("No reset plan for group %s found.", g.id)
		}
		return sortedKeys(fromFile)
	case t.has("all-topics"):
		return sortedKeys(g.committed)
	}
	return named
}

func (t *groupsTool) plan(
	g *consumerGroup, partitions []topicPartition, logs map[topicPartition]logRange,
) (offsetPlan, error) {
	o, plan := &t.reset, offsetPlan{}
	fromFile := o.plans[safetext.Line(g.id)]
	for _, p := range partitions {
		current, isCommitted := g.committed[p]
		switch log := logs[p]; {
		case o.scenario == "to-earliest":
			plan[p] = log.start
		case o.scenario == "to-current" && isCommitted:
			plan[p] = current.At
		case o.scenario == "to-offset":
			plan[p] = t.clamp(p, o.offset, log)
		case o.scenario == "from-file":
			plan[p] = t.clamp(p, fromFile[p], log)
		case o.scenario == "shift-by" && !isCommitted:
			return nil, fmt.Errorf("cannot shift partition %s: it has no committed offset", p)
		case o.scenario == "shift-by":
			plan[p] = t.clamp(p, current.At+min(o.shift, math.MaxInt64-current.At), log)
		case log.atTime >= 0:
			plan[p] = log.atTime
		default:
			if plan[p] = log.end; t.has("to-datetime", "by-duration") {
				printf(t.stderr, "Warn: %s has no record at or after that time; using its latest offset.\n",
					p.String())
			}
		}
	}
	return plan, nil
}

// logRange is the offsets of a partition that a reset depends on.
type logRange struct {
	start, end int64
	atTime     int64 // of the first record at or after the requested time; -1: none
}

func (t *groupsTool) logRanges(
	ctx context.Context, partitions []topicPartition,
) (map[topicPartition]logRange, error) {
	available, err := t.withLeader(ctx, partitions)
	if err != nil {
		return nil, err
	}
	for i, p := range partitions {
		if i == len(available) || available[i] != p {
			return nil, fmt.Errorf("partition %s does not exist or has no leader", p)
		}
	}
	starts, err := listOffsets(ctx, t.client, partitions, earliestOffset)
	if err != nil {
		return nil, err
	}
	// The end comes before the time: a record that arrives in between is then not skipped.
	ends, err := listOffsets(ctx, t.client, partitions, latestOffset)
	var atTime map[topicPartition]int64
	if err == nil && t.has("to-datetime", "by-duration") {
		atTime, err = listOffsets(ctx, t.client, partitions, t.reset.timestamp)
	}
	ranges := map[topicPartition]logRange{}
	for _, p := range partitions {
		at, found := atTime[p]
		if !found {
			at = -1
		}
		ranges[p] = logRange{starts[p], ends[p], at}
	}
	return ranges, err
}

func (t *groupsTool) clamp(p topicPartition, offset int64, log logRange) int64 {
	clamped := min(max(offset, log.start), log.end)
	if clamped != offset {
		printf(t.stderr, "Warn: offset %d is outside %s, which has %d to %d; using %d.\n",
			offset, p.String(), log.start, log.end, clamped)
	}
	return clamped
}
