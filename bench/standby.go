package main

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// standbyResult has the CPU use that a result has no other field for.
type standbyResult struct {
	AloneCores, ConsumerCores float64 // of the source
	FollowerCores             float64
}

func standbyRows() []row {
	cpu := func(name string, cores func(*result) float64) figure {
		return figure{name, ofCore, func(r *result) float64 { return 100 * cores(r) }}
	}
	age := figure{"age of the last cut", "s", func(r *result) float64 { return r.MedianMs / 1e3 }}
	worstAge := figure{"p99", "s", func(r *result) float64 { return r.P99Ms / 1e3 }}
	promotion := figure{"promotion", "s", failover.of}
	pause := figure{"time without writes", "s", failover.of}
	disaster := row{
		Name: "standby", section: &standbySection, measure: measureStandby, peers: kafkaOnly,
		Partitions: 1000, Size: kib, Rate: 20, For: time.Minute, fresh: true, alone: true, last: true,
		figures: []figure{
			throughput, age, worstAge, promotion,
			cpu("CPU of the source", func(r *result) float64 { return r.Standby.AloneCores }),
			cpu("with a consumer", func(r *result) float64 { return r.Standby.ConsumerCores }),
			cpu("with a standby", coresUsed.of),
			cpu("CPU of the follower", func(r *result) float64 { return r.Standby.FollowerCores }),
			{"its peak memory", "MB", resident.of},
		},
		goals: []goal{below(worstAge, 5), below(promotion, 10)},
	}
	move := disaster
	move.Name, move.measure, move.For = "standby, planned move", measureMove, 10*time.Second
	move.figures, move.goals = []figure{pause}, []goal{below(pause, 15)}
	return []row{disaster, move}
}

// measureStandby loses the source during the load, with transactions open in all partitions.
func measureStandby(ctx context.Context, t *trial) ([]result, error) {
	var r result
	err := t.withStandby(ctx, func(load *steadyTransactions, s *standby) (err error) {
		sleep(ctx, t.row.For/2) // a JVM warms up
		if err := t.measureReaders(ctx, &r.Standby); err != nil {
			return err
		}
		if err := s.follow(ctx); err != nil {
			return err
		}
		if err := s.watch(ctx, load, &r); err != nil {
			return err
		}
		load.cancel()
		t.cluster.nodes[0].Kill()
		r.FailoverSeconds, err = s.promote(ctx, time.Now())
		return err
	})
	return []result{r}, err
}

// measureMove stops the producers, and promotes the standby with --planned.
func measureMove(ctx context.Context, t *trial) ([]result, error) {
	var r result
	err := t.withStandby(ctx, func(load *steadyTransactions, s *standby) (err error) {
		if err := s.follow(ctx); err != nil {
			return err
		}
		sleep(ctx, t.row.For)
		stopped := time.Now()
		if err := load.finish(); err != nil {
			return err
		}
		r.FailoverSeconds, err = s.promote(ctx, stopped, "--planned")
		return err
	})
	return []result{r}, err
}

func (t *trial) withStandby(
	ctx context.Context, f func(*steadyTransactions, *standby) error,
) error {
	if err := t.createTopic(ctx, t.row); err != nil {
		return err
	}
	dir := filepath.Join(t.cluster.dir, "standby")
	site, err := harness.NewCluster(ctx, dir, harness.Lockstepd{Binary: t.runner.binary}, 1, 1)
	if err != nil {
		return err
	}
	defer site.Close()
	load, err := startTransactions(ctx, t.row, t.cluster.addrs())
	if err != nil {
		return err
	}
	return errors.Join(f(load, &standby{t, site.Nodes[0]}), load.abandon())
}

// coresFor is the CPU use of some processes while f runs.
func coresFor(f func(), pids ...int) (float64, error) {
	began := time.Now()
	before, err := cpuOf(pids...)
	f()
	after, failed := cpuOf(pids...)
	return float64(after-before) / float64(time.Since(began)), errors.Join(err, failed)
}

// measureReaders measures the source without a reader, and with a stock consumer.
func (t *trial) measureReaders(ctx context.Context, r *standbyResult) (err error) {
	pids, length := t.cluster.pids(), t.row.For/4
	if r.AloneCores, err = coresFor(func() { sleep(ctx, length) }, pids...); err != nil {
		return err
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(t.cluster.addrs()...), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	if err != nil {
		return err
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	r.ConsumerCores, err = coresFor(func() {
		for ctx.Err() == nil {
			consumer.PollFetches(ctx)
		}
	}, pids...)
	return err
}
