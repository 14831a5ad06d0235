package main

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// round injects a fault, waits for the recovery, and reports whether the fault had an effect.
func (r *run) round(ctx context.Context, kind string) (effective bool, err error) {
	random := rand.New(rand.NewPCG(r.random.Uint64(), 0))
	sleep(ctx, time.Second+time.Duration(random.Int64N(int64(3*time.Second))))
	if kind == history.Damage {
		effective, err = r.damage(ctx, random)
	} else {
		effective, err = r.disturb(ctx, random, kind)
	}
	if err != nil {
		return false, cmp.Or(r.Each((*cluster.Node).Crashed), err)
	}
	return effective, r.awaitRecovery(ctx)
}

// disturb plans and injects faults of processes and packets. It reports whether all had an effect.
func (r *run) disturb(ctx context.Context, random *rand.Rand, kind string) (bool, error) {
	var faults map[int32]fault
	if err := r.Await(ctx, "a controller", func(ctx context.Context) error {
		quorum, err := r.Quorum(ctx)
		if err == nil {
			faults = plan(random, kind, quorum.LeaderID)
		}
		return err
	}); err != nil {
		return false, err
	}
	var effects atomic.Int32
	err := r.Each(func(n *cluster.Node) error {
		f, ok := faults[n.ID]
		if !ok {
			return nil
		}
		sleep(ctx, f.delay)
		r.logf("node %d: %v", n.ID, f)
		effective, err := inject(ctx, n, f)
		if effective {
			r.count(f.kind, n)
			effects.Add(1)
		}
		return err
	})
	return int(effects.Load()) == len(faults), err
}

// inject starts a fault, and ends it after its length.
func inject(ctx context.Context, n *cluster.Node, f fault) (effective bool, err error) {
	switch f.kind {
	case history.Kill, history.ZoneCrash:
		if err := n.Kill(); err != nil {
			return false, err
		}
		sleep(ctx, f.length)
		return true, n.Start()
	case history.Pause:
		if err := n.Process.Pause(); err != nil {
			return false, err
		}
		sleep(ctx, f.length)
		return true, n.Process.Resume()
	default:
		if err := n.Host.Block(ctx, f.filter); err != nil {
			return false, err
		}
		sleep(ctx, f.length)
		packets, err := n.Host.Unblock(ctx)
		return packets > 0, err
	}
}

// count records a fault that had an effect.
func (r *run) count(kind string, n *cluster.Node) {
	r.history.Add(history.Event{Kind: history.Fault, Text: kind, Nodes: []int32{n.ID}})
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
