package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

func deletionRow() row {
	some := figure{"CPU time for one of 500", "µs", func(r *result) float64 { return r.Cost.Some }}
	many := figure{"for one of 5,000", "µs", func(r *result) float64 { return r.Cost.Many }}
	growth := many.over(some, "5,000 ÷ 500")
	return row{
		Name: "topic deletion", section: &sizeSection, measure: measureDeletions,
		Partitions: 5000, nodes: 3, fresh: true, alone: true, last: true, rounds: 1,
		figures: []figure{some, many, growth}, goals: []goal{below(growth, 1.3)},
	}
}

// measureDeletions deletes the same number of topics from a cluster with a tenth of the row's
// partitions, and from one with all of them. Each topic has one partition.
func measureDeletions(ctx context.Context, t *trial) ([]result, error) {
	c, each := t.cluster, max(t.row.Partitions/50, 1)
	var costs [windows][2]float64
	var names []string
	for size, topics := range []int{t.row.Partitions / 10, t.row.Partitions} {
		kept := len(names)
		for len(names) < max(topics+windows*each/2, windows*each) { // so many topics on average
			names = append(names, fmt.Sprint(topic, size, "x", len(names)))
		}
		if err := c.createTopics(ctx, names[kept:], len(names)); err != nil {
			return nil, fmt.Errorf("creating topics: %w", err)
		}
		if err := t.awaitWriteBack(ctx); err != nil {
			return nil, err
		}
		for i := range costs {
			cpu, err := c.cpuFor(func() error {
				return c.deleteTopics(ctx, names[:each], len(names)-each)
			})
			if err != nil {
				return nil, fmt.Errorf("deleting topics: %w", err)
			}
			names, costs[i][size] = names[each:], float64(cpu/time.Microsecond)/float64(each)
		}
	}
	var results []result
	for _, c := range costs {
		results = append(results, result{Cost: bySize{Some: c[0], Many: c[1]}})
	}
	return results, nil
}

// createTopics returns when the new topics have leaders, and each node has the logs of all topics.
func (c *cluster) createTopics(ctx context.Context, names []string, total int) error {
	const atOnce = 500
	return c.admin(func(_ *kgo.Client, admin *kadm.Client) error {
		for some := range slices.Chunk(names, atOnce) {
			created, err := admin.CreateTopics(ctx, 1, int16(len(c.nodes)), nil, some...)
			for _, t := range created {
				err = cmp.Or(err, unlessRepeated(t.Err))
			}
			if err == nil {
				err = awaitLeaders(ctx, admin, len(some), some...)
			}
			if err != nil {
				return err
			}
		}
		return c.awaitLogs(ctx, total)
	})
}

// deleteTopics sends a request for each topic, and returns when each node has so many logs left.
func (c *cluster) deleteTopics(ctx context.Context, names []string, left int) error {
	return c.admin(func(_ *kgo.Client, admin *kadm.Client) error {
		for _, name := range names {
			if _, err := admin.DeleteTopic(ctx, name); unlessRepeated(err) != nil {
				return err
			}
		}
		return c.awaitLogs(ctx, left)
	})
}

func (c *cluster) awaitLogs(ctx context.Context, each int) error {
	return harness.Poll(ctx, "the directories of the topics", func() error {
		if got, want := len(c.files(topic+"*")), each*len(c.nodes); got != want {
			return fmt.Errorf("there are %d, not %d", got, want)
		}
		return nil
	})
}
