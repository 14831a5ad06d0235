package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// windows is the number of measurements in a round whose set-up is expensive.
const windows = 3

// bySize is the CPU time of an operation in µs, by the number of other partitions or topics.
type bySize struct{ None, Some, Many float64 }

func idleRow() row {
	none := figure{"CPU time of a write", "µs", func(r *result) float64 { return r.Cost.None }}
	some := figure{"with 2,000 idle partitions", "µs", func(r *result) float64 { return r.Cost.Some }}
	many := figure{"with 10,000", "µs", func(r *result) float64 { return r.Cost.Many }}
	bySome, byMany := some.over(none, "2,000 ÷ none"), many.over(none, "10,000 ÷ none")
	idle := figure{"idle CPU of a node with 10,000", ofCore, func(r *result) float64 {
		return r.CPUMsPerSecond / 10
	}}
	return row{
		Name: "idle partitions", section: &sizeSection, measure: measureIdle,
		Partitions: 10_000, Acks: all, Size: kib, For: 30 * time.Second,
		nodes: 3, fresh: true, alone: true, last: true, rounds: 1,
		figures: []figure{none, some, many, bySome, byMany, idle},
		goals:   []goal{below(bySome, 1.3), below(byMany, 1.3), below(idle, 2)},
	}
}

// measureIdle writes to the first partition of a topic while that has no other partitions, a fifth
// of the row's, and all of them. Then it leaves the cluster without clients for the row's time.
func measureIdle(ctx context.Context, t *trial) ([]result, error) {
	r := *t.row
	r.Kind, r.Partitions, r.For = serialKind, 1, t.row.For/15
	if err := t.createTopic(ctx, &r); err != nil {
		return nil, err
	}
	var costs [windows][3]float64
	for size, idle := range []int{0, t.row.Partitions / 5, t.row.Partitions} {
		if err := t.growTopic(ctx, &r, 1+idle); err != nil {
			return nil, err
		}
		for i := range costs {
			m, err := t.job(&r).run(ctx)
			if err != nil {
				return nil, err
			}
			costs[i][size] = m[0].Cores * 1e6 / m[0].RequestsPerSecond
			t.say(fmt.Sprintf("%.0f µs with %d idle partitions", costs[i][size], idle))
		}
	}
	cores, err := t.cluster.coresDuring(ctx, t.row.For)
	var results []result
	for _, c := range costs {
		results = append(results,
			result{Cost: bySize{c[0], c[1], c[2]}, CPUMsPerSecond: cores * 1e3 / float64(r.nodes)})
	}
	return results, err
}

// serialWrites sends each request when it has the response to the one before.
func serialWrites(j job) result {
	frame, perBatch := produceFrame(j.Row)
	c := j.connect(0)
	defer c.Close()
	sent := int64(-1)
	m := j.startMeter()
	j.produceInTurn(c, frame, func() bool { sent++; return sent == 0 || !m.late.Load() })
	return m.result(sent*perBatch, sent)
}

// growTopic adds partitions to the topic and to r, and writes a record to each partition.
func (t *trial) growTopic(ctx context.Context, r *row, partitions int) error {
	const atOnce = 2000
	c := t.cluster
	for r.Partitions < partitions {
		first := r.partitions()
		r.Partitions = min(r.Partitions+atOnce, partitions)
		if err := c.addPartitions(ctx, r, first); err != nil {
			return fmt.Errorf("adding partitions: %w", err)
		}
	}
	if err := c.writeToAll(ctx, r); err != nil {
		return err
	}
	if err := c.awaitTopic(ctx, r); err != nil {
		return err
	}
	return t.awaitWriteBack(ctx)
}

func (c *cluster) addPartitions(ctx context.Context, r *row, first int32) error {
	grown := kmsg.CreatePartitionsRequestTopic{Topic: topic, Count: r.partitions()}
	for p := first; p < r.partitions(); p++ {
		grown.Assignment = append(grown.Assignment,
			kmsg.CreatePartitionsRequestTopicAssignment{Replicas: c.replicasOf(r, p)})
	}
	req := kmsg.NewPtrCreatePartitionsRequest()
	req.Topics, req.TimeoutMillis = append(req.Topics, grown), 120_000
	return c.admin(func(client *kgo.Client, _ *kadm.Client) error {
		resp, err := req.RequestWith(ctx, client)
		if err == nil {
			err = kerr.ErrorForCode(resp.Topics[0].ErrorCode)
		}
		if err != nil {
			return err
		}
		return c.awaitTopic(ctx, r)
	})
}

// awaitWriteBack waits for the background work that follows the creation of many partitions.
func (t *trial) awaitWriteBack(ctx context.Context) error {
	const watch, limit = 3 * time.Second, 36 * time.Second
	const fewCores, fewBytes = 0.1, 16 * mib
	for range limit / watch {
		cores, err := t.cluster.coresDuring(ctx, t.runner.scaled(watch))
		if err != nil {
			return err
		}
		dirty, err := procBytes("meminfo", "Dirty")
		if err != nil || cores < fewCores && dirty < fewBytes {
			return err
		}
	}
	return nil
}

// coresDuring waits, and returns the number of cores that all nodes have used meanwhile.
func (c *cluster) coresDuring(ctx context.Context, d time.Duration) (float64, error) {
	began := time.Now()
	cpu, err := c.cpuFor(func() error { sleep(ctx, d); return ctx.Err() })
	return cpu.Seconds() / time.Since(began).Seconds(), err
}
