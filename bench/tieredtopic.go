package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// leastSegment is the smallest segment.bytes that Apache Kafka accepts.
const leastSegment = mib

// keepingLocally is the configuration of a tiered topic that keeps so many bytes on disk.
func keepingLocally(bytes int64) map[string]string {
	return map[string]string{
		"remote.storage.enable": "true", "local.retention.bytes": fmt.Sprint(bytes),
	}
}

// withTopic is the row with further topic settings. No record of its topic expires by its age.
func (r row) withTopic(settings map[string]string) *row {
	r.Topic = maps.Clone(r.Topic)
	r.Topic["retention.ms"], r.Topic["min.insync.replicas"] = "-1", "1"
	maps.Copy(r.Topic, settings)
	return &r
}

func (c *cluster) alterTopic(ctx context.Context, settings map[string]string) error {
	if c.program == bareProgram {
		return c.alterBare(ctx, settings)
	}
	var changes []kadm.AlterConfig
	for key, value := range settings {
		changes = append(changes, kadm.AlterConfig{Name: key, Value: &value})
	}
	return c.admin(func(_ *kgo.Client, admin *kadm.Client) error {
		responses, err := admin.AlterTopicConfigs(ctx, changes, topic)
		if err == nil && responses[0].Err != nil {
			err = fmt.Errorf("setting %v: %w: %s", settings, responses[0].Err, responses[0].ErrMessage)
		}
		return err
	})
}

// fillNumbered creates the row's topic, and writes so many bytes of numbered records.
func (t *trial) fillNumbered(ctx context.Context, r *row, bytes int64) error {
	fill := *r
	fill.Kind, fill.Bytes, fill.For = numberedKind, bytes, time.Hour
	if err := t.cluster.createTopic(ctx, &fill); err != nil {
		return err
	}
	_, err := t.job(&fill).run(ctx)
	return err
}

// localLog is the files that a node has of the topic's first partition.
type localLog struct {
	start, active int64 // the base offsets of the oldest and of the newest segment
	bytes, oldest int64 // the sizes of all segments, and of the oldest
}

func (n *node) localLog() (localLog, error) {
	files, err := logFiles(filepath.Join(n.DataDir, topic+"-0"))
	if err != nil {
		return localLog{}, err
	}
	if len(files) == 0 {
		return localLog{}, fmt.Errorf("node %d has no segment", n.ID)
	}
	start, err1 := baseOffset(files[0])
	active, err2 := baseOffset(files[len(files)-1])
	return localLog{start, active, sizeOf(files), files[0].size}, errors.Join(err1, err2)
}

func baseOffset(file object) (int64, error) {
	return strconv.ParseInt(strings.TrimSuffix(file.key, logSuffix), 10, 64)
}

// awaitTail waits until the leader has copied all closed segments, and local retention has deleted
// those beyond so many bytes. It returns the segments that stay on disk.
func (c *cluster) awaitTail(ctx context.Context, bytes int64) (tail localLog, err error) {
	leader := c.preferredLeader(0)
	err = leader.await(ctx, "to delete the segments that it has copied", func() (err error) {
		if tail, err = leader.localLog(); err == nil && tail.bytes-tail.oldest >= bytes {
			err = fmt.Errorf("it has %d bytes on disk, and should keep %d", tail.bytes, bytes)
		}
		return err
	})
	if err != nil {
		return tail, err
	}
	if tail.start == 0 {
		return tail, fmt.Errorf("all %d bytes are local: segment.bytes is too large", tail.bytes)
	}
	return tail, c.awaitCopies(ctx)
}

// awaitCopies waits until the leader reports that the store has all closed segments.
func (c *cluster) awaitCopies(ctx context.Context) error {
	leader := c.preferredLeader(0)
	return c.admin(func(_ *kgo.Client, admin *kadm.Client) error {
		return leader.await(ctx, "to copy its closed segments", func() error {
			local, err := leader.localLog()
			if err != nil {
				return err
			}
			offsets, err := admin.ListLatestRemoteOffsets(ctx, topic)
			if err != nil {
				return err
			}
			last, found := offsets.Lookup(topic, 0)
			if !found || last.Err != nil || last.Offset+1 < local.active {
				return fmt.Errorf("it has copied up to offset %d of %d (error: %v)",
					last.Offset+1, local.active, last.Err)
			}
			return nil
		})
	})
}

// deleteTieredTopic returns when the topic's segments have left the store too.
func (c *cluster) deleteTieredTopic(ctx context.Context) error {
	if err := c.deleteTopic(ctx); err != nil {
		return err
	}
	return harness.Poll(ctx, "the deletion of the remote segments", func() error {
		left, err := c.remote.segments(ctx)
		if err == nil && len(left) > 0 {
			err = fmt.Errorf("%s exists", left[0].key)
		}
		return err
	})
}
