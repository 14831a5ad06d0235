package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/workload"
)

// awaitRecovery waits for a healthy cluster, and records the groups' offsets. During a fault, a
// deposed coordinator may return old ones.
func (r *run) awaitRecovery(ctx context.Context) error {
	return r.Await(ctx, "the cluster to recover", func(ctx context.Context) error {
		if err := r.Healthy(ctx); err != nil {
			return err
		}
		_, err := r.queryOffsets(ctx, history.Groups()...)
		return err
	})
}

// finish lets the clients complete their work, records the final state, and stops the nodes.
func (r *run) finish(ctx context.Context) error {
	r.logf("waiting for the clients to finish")
	for _, step := range []struct {
		what string
		try  func(context.Context) error
	}{
		{"the producers", r.clients.Drain},
		{"the groups", r.groupsFinished},
		{"the local start offsets", r.startFinalConsumer},
		{"the consumers", r.consumersFinished},
		{"the cluster to recover", r.Healthy},
		{"the final offsets", r.recordEnds},
	} {
		if err := r.Await(ctx, step.what, step.try); errors.Is(err, cluster.ErrStalled) {
			r.history.Addf(history.Stall, "%v", err) // the final state may show the cause
		} else if err != nil {
			return err
		}
	}
	r.clients.Close()
	return r.Each(func(n *cluster.Node) error { return n.Stop(ctx) })
}

// queryOffsets records the committed offsets of groups, and returns the lowest of each partition.
func (r *run) queryOffsets(ctx context.Context, groups ...string) (map[int32]int64, error) {
	r.history.Add(history.Event{Kind: history.Query})
	responses := r.Admin.FetchManyOffsets(kadm.RequireStable(ctx), groups...)
	lowest := map[int32]int64{}
	for i, group := range groups {
		response := responses[group]
		err := cmp.Or(response.Err, response.Fetched.Error())
		if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return nil, fmt.Errorf("fetching the offsets of %s: %w", group, err)
		}
		for index := range int32(workload.Partitions) {
			p := history.Partition{Topic: history.Plain, Index: index}
			e := history.Event{Kind: history.Fetched, Group: group, Partition: p, Offset: -1}
			if committed, ok := response.Fetched.Lookup(p.Topic, index); ok {
				e.Offset = committed.At
			}
			r.history.Add(e)
			if i == 0 || e.Offset < lowest[index] {
				lowest[index] = e.Offset
			}
		}
	}
	return lowest, nil
}

func (r *run) groupsFinished(ctx context.Context) error {
	lowest, err := r.queryOffsets(ctx, history.Groups()...)
	if err != nil {
		return err
	}
	ends, err := r.Admin.ListEndOffsets(ctx, history.Plain)
	ends.Each(func(end kadm.ListedOffset) {
		if at := lowest[end.Partition]; at < end.Offset {
			err = fmt.Errorf("a group is at offset %d of %s-%d, which ends at %d",
				at, end.Topic, end.Partition, end.Offset)
		}
	})
	return cmp.Or(err, ends.Error())
}

// startFinalConsumer first records which offsets that consumer must read from the remote tier.
func (r *run) startFinalConsumer(ctx context.Context) error {
	starts, err := r.Admin.ListLocalLogStartOffsets(ctx, history.Tiered)
	if err = cmp.Or(err, starts.Error()); err != nil {
		return err
	}
	starts.Each(func(start kadm.ListedOffset) {
		p := history.Partition{Topic: start.Topic, Index: start.Partition}
		r.history.Add(history.Event{Kind: history.Remote, Partition: p, Offset: start.Offset})
	})
	r.clients.StartConsumer(history.Final)
	return nil
}

// consumersFinished also implies that no transaction is open, since that would block them.
func (r *run) consumersFinished(ctx context.Context) error {
	ends, err := r.Admin.ListEndOffsets(ctx, history.Topics()...)
	ends.Each(func(end kadm.ListedOffset) {
		p := history.Partition{Topic: end.Topic, Index: end.Partition}
		err = cmp.Or(err, end.Err, r.clients.Consumed(p, end.Offset))
	})
	return err
}

func (r *run) recordEnds(ctx context.Context) error {
	if _, err := r.queryOffsets(ctx, r.clients.Bookmarks()...); err != nil {
		return err
	}
	ends, err := r.Ends(ctx)
	if err != nil {
		return err
	}
	metadata, err := r.MetadataEnd(ctx)
	if err != nil {
		return err
	}
	for _, end := range append(ends, metadata) {
		r.history.Add(end)
	}
	return nil
}
