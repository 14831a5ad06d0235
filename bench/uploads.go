package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// keptSegments stay on disk in the rows of uploads.
const keptSegments = 2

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
	var with, without []result
	err := t.inTurns(func() (err error) {
		with, err = t.whileUploading(ctx, t.row.withTopic(keepingLocally(keptSegments*t.row.Segment)))
		return err
	}, func() (err error) {
		without, err = t.onNewTopic(ctx, t.row.untiered())
		return err
	})
	if err != nil {
		return nil, err
	}
	with[0].UntieredP99Ms = without[0].P99Ms
	return with, nil
}

func (r *row) untiered() *row {
	return r.withTopic(map[string]string{"retention.bytes": fmt.Sprint(keptSegments * r.Segment)})
}

// measureBesidePlainCopies runs the row's load on a topic that is not tiered. Meanwhile this
// process copies a file to the store and reads it back, as often as the load fills a segment.
func measureBesidePlainCopies(ctx context.Context, t *trial) ([]result, error) {
	r, c := t.row.untiered(), t.cluster
	segment := filepath.Join(c.dir, "plain-segment")
	content := bytes.Repeat(rawBatch(r.Size), int(r.Segment)/r.Size)
	if err := errors.Join(os.WriteFile(segment, content, 0o644), c.createTopic(ctx, r)); err != nil {
		return nil, err
	}
	loading, stop := context.WithCancel(ctx)
	defer stop()
	copied := make(chan error, 1)
	go func() { copied <- t.copyEachSegment(ctx, loading, segment, int64(len(content))) }()
	results, err := t.load(ctx, r)
	stop()
	return results, errors.Join(err, <-copied, c.deleteTopic(ctx))
}

// copyEachSegment copies a file each time that the topic has a new segment, while loading lasts.
func (t *trial) copyEachSegment(ctx, loading context.Context, name string, size int64) error {
	const interval = 50 * time.Millisecond
	for active := int64(0); loading.Err() == nil; sleep(loading, interval) {
		log, err := t.cluster.nodes[0].localLog()
		if err != nil {
			return err
		}
		if log.active == active {
			continue
		}
		active = log.active
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		key := fmt.Sprint("plain-", time.Now().UnixNano())
		if err := errors.Join(t.cluster.remote.copyPlainly(ctx, key, file, size), file.Close()); err != nil {
			return err
		}
	}
	return nil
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
