package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// tieredNode is the topics of one node, on which Apache Kafka and lockstepd run in turns.
type tieredNode struct {
	kept        *tieredTopic
	dropped     *tieredTopic           // Kafka tiers it, lockstepd deletes it
	listed      map[int64]listedOffset // by the previous server
	ownSegments []int64                // the base offsets of the segments that lockstepd has copied
}

// tieredTakeOver has each server read, extend and expire the remote segments of the other. Each
// start begins a leader epoch in the middle of a segment.
func tieredTakeOver(ctx context.Context, e *env) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: the data is one node's", errSkip)
	}
	kafka, lockstepd := e.apacheKafka(), e.lockstepd()
	c, err := formatOne(ctx, e.newDir(), kafka)
	if err != nil {
		return err
	}
	defer c.Close()
	node := c.Nodes[0]
	store, data := filepath.Join(node.Dir, "store"), node.DataDir
	c.Settings = tieredSettings(store)
	n := &tieredNode{kept: newTieredTopic(e, store, data), dropped: newTieredTopic(e, store, data)}
	for _, turn := range []struct {
		name   string
		broker harness.Broker
		step   tieredStep
	}{
		{"Kafka", kafka, n.begin},
		{"Kafka after a restart", kafka, n.extend},
		{"lockstepd", lockstepd, n.takeOver},
		{"lockstepd after a restart", lockstepd, n.extendAndExpire},
		{"Kafka after lockstepd", kafka, n.takeBack},
		{"lockstepd at the end", lockstepd, n.agree},
	} {
		run := func(e *env) error { return n.run(ctx, e, turn.step) }
		if err := e.runWith(ctx, node, turn.broker, run); err != nil {
			return fmt.Errorf("%s: %w", turn.name, err)
		}
	}
	return nil
}

type tieredStep func(context.Context, *env) error

// run runs a step and checks the records. It leaves closed segments that the next server must copy,
// and the offsets that it must return.
func (n *tieredNode) run(ctx context.Context, e *env, step tieredStep) (err error) {
	if err := step(ctx, e); err != nil {
		return err
	}
	if err := n.kept.writeWithoutCopies(ctx, e); err != nil {
		return err
	}
	if n.listed, err = n.kept.listOffsets(ctx, e); err != nil {
		return err
	}
	return n.kept.check(ctx, e)
}

func (n *tieredNode) begin(ctx context.Context, e *env) error {
	for _, t := range []*tieredTopic{n.kept, n.dropped} {
		if err := t.create(ctx, e); err != nil {
			return err
		}
		if err := t.fill(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

func (n *tieredNode) agree(ctx context.Context, e *env) error {
	return n.kept.agree(ctx, e, n.listed)
}

// extend checks that the server continues where the previous one has stopped copying.
func (n *tieredNode) extend(ctx context.Context, e *env) error {
	if err := n.agree(ctx, e); err != nil {
		return err
	}
	before := n.kept.objects()
	if err := n.kept.alter(ctx, e, "remote.copy.lag.ms=0", "local.retention.bytes=1"); err != nil {
		return err
	}
	if err := n.kept.fill(ctx, e); err != nil {
		return err
	}
	after := n.kept.objects()
	if len(after) <= len(before) || !slices.Equal(after[:len(before)], before) {
		return fmt.Errorf("the store had %s, and has %s after more copies",
			describeObjects(before), describeObjects(after))
	}
	return nil
}

func (n *tieredNode) takeOver(ctx context.Context, e *env) error {
	ofKafka := len(n.kept.remoteSegments())
	if err := n.extend(ctx, e); err != nil {
		return err
	}
	n.ownSegments = n.kept.remoteSegments()[ofKafka:]
	err := e.withAdmin(func(admin *kadm.Client) error {
		_, err := admin.DeleteTopic(ctx, n.dropped.name)
		return err
	})
	if err != nil {
		return err
	}
	return n.dropped.awaitObjects(ctx, nil)
}

// extendAndExpire lets retention.bytes delete the two oldest segments, which Kafka has copied.
func (n *tieredNode) extendAndExpire(ctx context.Context, e *env) error {
	if err := n.extend(ctx, e); err != nil {
		return err
	}
	return n.expire(ctx, e, n.kept.remoteSegments()[2])
}

// takeBack lets Kafka's retention delete up to the second segment that lockstepd has copied. That
// Kafka's expiration has run proves that it keeps the other segments.
func (n *tieredNode) takeBack(ctx context.Context, e *env) error {
	if err := n.extend(ctx, e); err != nil {
		return err
	}
	return n.expire(ctx, e, n.ownSegments[1])
}

// expire sets retention.bytes to the size of the log from start on, and waits until the store has
// exactly the objects from there on.
func (n *tieredNode) expire(ctx context.Context, e *env, start int64) error {
	t := n.kept
	remaining := slices.DeleteFunc(t.objects(), func(path string) bool {
		return baseOffset(path) < start
	})
	size, err := logBytes(append(t.localFiles(), remaining...))
	if err != nil {
		return err
	}
	if err := t.alter(ctx, e, fmt.Sprint("retention.bytes=", size)); err != nil {
		return err
	}
	if err := t.awaitObjects(ctx, remaining); err != nil {
		return err
	}
	t.start = start
	return t.alter(ctx, e, "retention.bytes=-1")
}

// awaitObjects waits until the store has exactly these objects of the topic.
func (t *tieredTopic) awaitObjects(ctx context.Context, want []string) error {
	var got []string
	err := await(ctx, func() (bool, error) {
		got = t.objects()
		return len(got) <= len(want), nil
	})
	if err != nil || !slices.Equal(got, want) {
		return fmt.Errorf("the store has %s, want %s", describeObjects(got), describeObjects(want))
	}
	return nil
}

// logBytes adds the sizes of the log files among the paths.
func logBytes(paths []string) (size int, err error) {
	for _, path := range paths {
		if filepath.Ext(path) != ".log" {
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return 0, err
		}
		size += int(info.Size())
	}
	return size, nil
}

// describeObjects lists objects for an error message.
func describeObjects(paths []string) string {
	return fmt.Sprintf("%d objects with the logs of %v", len(paths), segmentsOf(paths))
}
