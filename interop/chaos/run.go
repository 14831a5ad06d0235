package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/workload"
)

// run drives the cluster and its clients through the phases.
type run struct {
	options
	*cluster.Cluster
	old, current cluster.Release

	history *history.Writer
	clients *workload.Clients
	started time.Time
	random  *rand.Rand        // of the current phase
	older   map[string][]byte // the first content that a Damage has seen at each path
}

// record performs a run and saves its history. A violation is part of the history, not an error.
func record(ctx context.Context, o options) (err error) {
	r := &run{
		options: o, started: time.Now(), older: map[string][]byte{},
		old:     cluster.Release{Binary: o.binaries[0]},
		current: cluster.Release{Binary: o.binaries[1], Settings: "log.scrub.interval.ms=10000\n"},
	}
	if r.Cluster, err = cluster.New(ctx, o.dir, r.old); err != nil {
		return err
	}
	defer r.Close()
	if r.history, err = history.Create(o.dir); err != nil {
		return err
	}
	r.logf("%d nodes with seed %d", cluster.Size, o.seed) // the summary quotes the first event
	switch failure := r.phases(ctx); {
	case ctx.Err() != nil:
		err = ctx.Err()
	case errors.Is(failure, cluster.ErrCrashed):
		r.history.Addf(history.Crash, "%v", failure)
	case errors.Is(failure, cluster.ErrStalled):
		r.history.Addf(history.Stall, "%v", failure)
	default:
		err = failure
	}
	return errors.Join(err, r.history.Close())
}

func (r *run) phases(ctx context.Context) error {
	if err := r.startCluster(ctx); err != nil {
		return err
	}
	r.clients = workload.Start(ctx, r.Brokers, r.seed, r.history)
	defer r.clients.Close()
	for i, phase := range []func() error{
		func() error { return nil }, // the clients start without faults
		func() error { return r.faultsUntil(ctx, 0.05, commonFaults()) },
		func() error { return r.roll(ctx, history.Upgrade, r.current) },
		func() error { return r.afterUpgrade(ctx) },
		func() error { return r.roll(ctx, history.Rollback, r.old) },
		func() error { return r.faultsUntil(ctx, 1, commonFaults()) },
	} {
		// The number of rounds in a phase depends on the machine, and must not change later phases.
		r.random = rand.New(rand.NewPCG(r.seed, uint64(i)))
		if err := phase(); err != nil {
			return err
		}
		if err := r.Await(ctx, "the clients", r.clients.Progress()); err != nil {
			return err
		}
	}
	return r.finish(ctx)
}

func (r *run) startCluster(ctx context.Context) error {
	if err := r.Each((*cluster.Node).Start); err != nil {
		return err
	}
	if err := r.Await(ctx, "the nodes to start", r.Healthy); err != nil {
		return err
	}
	return r.Await(ctx, "the topics", func(ctx context.Context) error {
		return r.CreateTopics(ctx, workload.Partitions)
	})
}

// roll replaces the nodes one at a time, with faults while the releases are mixed.
func (r *run) roll(ctx context.Context, kind string, to cluster.Release) error {
	for _, i := range r.random.Perm(cluster.Size) {
		if _, err := r.round(ctx, pick(r.random, commonFaults())); err != nil {
			return err
		}
		n := r.Nodes[i]
		r.logf("%s node %d", kind, n.ID)
		if err := n.Stop(ctx); err != nil {
			return err
		}
		if n.Release = to; to == r.current && checksAllReads(n) {
			n.Release.Settings += "log.fetch.verify.enable=true\n"
		}
		if err := n.Start(); err != nil {
			return err
		}
		r.count(kind, n)
		if err := r.awaitRecovery(ctx); err != nil {
			return err
		}
	}
	return nil
}

// afterUpgrade is the main phase. It begins with each kind of fault.
func (r *run) afterUpgrade(ctx context.Context) error {
	r.clients.StartConsumer(history.Late)
	kinds := slices.Concat(commonFaults(), zoneFaults(), linkFaults())
	kinds = append(kinds, history.Damage, outage)
	for _, i := range r.random.Perm(len(kinds)) {
		for range 10 { // the check fails the run if no attempt has an effect
			if effective, err := r.round(ctx, kinds[i]); err != nil {
				return err
			} else if effective {
				break
			}
		}
	}
	kinds = slices.Concat(kinds, commonFaults(), slices.Repeat([]string{history.Damage}, 7))
	return r.faultsUntil(ctx, 0.85, kinds)
}

// faultsUntil injects faults until a fraction of the run's duration has passed.
func (r *run) faultsUntil(ctx context.Context, fraction float64, kinds []string) error {
	for time.Since(r.started).Seconds() < fraction*r.duration.Seconds() {
		if _, err := r.round(ctx, pick(r.random, kinds)); err != nil {
			return err
		}
	}
	return nil
}

// logf prints a progress line, and adds it to the history.
func (r *run) logf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.history.Add(history.Event{Kind: history.Note, Text: text})
	fmt.Printf("chaos: %6v %s\n", time.Since(r.started).Round(time.Second), text)
}
