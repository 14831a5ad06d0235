package main

import (
	"context"
	"fmt"
)

// prepareUploads has the cluster create __remote_log_metadata and connect to its store.
func prepareUploads(ctx context.Context, t *trial) error {
	r := t.row.withTopic(keepingLocally(1))
	if err := t.fillNumbered(ctx, r, 3*r.Segment); err != nil {
		return err
	}
	if _, err := t.cluster.awaitTail(ctx, 1); err != nil {
		return err
	}
	return t.cluster.deleteTieredTopic(ctx)
}

// measureUploads runs the row's load on a tiered topic and on one that is not. Both topics roll
// segments of the same size, and keep as much on disk.
func measureUploads(ctx context.Context, t *trial) ([]result, error) {
	kept := 2 * t.row.Segment
	var with, without []result
	err := t.inTurns(func() (err error) {
		with, err = t.whileUploading(ctx, t.row.withTopic(keepingLocally(kept)))
		return err
	}, func() (err error) {
		retention := map[string]string{"retention.bytes": fmt.Sprint(kept)}
		without, err = t.onNewTopic(ctx, t.row.withTopic(retention))
		return err
	})
	if err != nil {
		return nil, err
	}
	with[0].UntieredP99Ms = without[0].P99Ms
	return with, nil
}

// whileUploading runs a load on a new tiered topic, and records how much the store has at its end.
func (t *trial) whileUploading(ctx context.Context, r *row) ([]result, error) {
	c := t.cluster
	if err := c.createTopic(ctx, r); err != nil {
		return nil, err
	}
	results, err := t.load(ctx, r)
	if err != nil {
		return nil, err
	}
	early, err := c.remote.segments(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.awaitCopies(ctx); err != nil {
		return nil, err
	}
	all, err := c.remote.segments(ctx)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("the store has no segment after %d bytes", results[0].Bytes)
	}
	results[0].UploadedShare = float64(sizeOf(early)) / float64(results[0].Bytes)
	results[0].Segments = len(all)
	return results, c.deleteTieredTopic(ctx)
}
