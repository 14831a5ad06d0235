package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// joinTimes are the seconds until a new replica is in the ISR.
type joinTimes struct {
	Small    float64 // a quarter of the log, with the short tail
	Large    float64 // the whole log, with the short tail
	LongTail float64 // the whole log, with four times that tail
	Untiered float64 // the whole log
}

// measureJoins adds a replica to a small tiered log, and to a large log of which less and less is
// local. A result has one time of each case.
func measureJoins(ctx context.Context, t *trial) ([]result, error) {
	const rounds, factor = 3, 4
	c, large := t.cluster, t.row.Fill
	shortTail := large / factor / factor
	var small, untiered, longTail, whole []float64
	join := func(seconds *[]float64, tail int64) func() error {
		return func() (err error) {
			*seconds, err = t.joinWithTail(ctx, tail, cmp.Or(t.runner.repeat, rounds))
			return err
		}
	}
	for _, step := range []func() error{
		func() error { return t.fillNumbered(ctx, t.row.withTopic(nil), large/factor) },
		join(&small, shortTail),
		func() error { return c.deleteTieredTopic(ctx) },
		func() error { return t.fillNumbered(ctx, t.row.withTopic(nil), large) },
		join(&untiered, wholeLog),
		join(&longTail, factor*shortTail),
		join(&whole, shortTail),
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	var results []result
	for i := range small {
		results = append(results,
			result{JoinSeconds: joinTimes{small[i], whole[i], longTail[i], untiered[i]}})
	}
	return results, c.deleteTopic(ctx)
}

// wholeLog is the tail of a topic without tiering.
const wholeLog = -1

// joinWithTail has the leader keep so many bytes on disk, and measures a new replica several times.
func (t *trial) joinWithTail(ctx context.Context, bytes int64, rounds int) ([]float64, error) {
	c := t.cluster
	tail, err := c.preferredLeader(0).localLog()
	if err == nil && bytes != wholeLog {
		if err = c.alterTopic(ctx, keepingLocally(bytes)); err == nil {
			tail, err = c.awaitTail(ctx, bytes)
		}
	}
	if err != nil {
		return nil, err
	}
	var times []float64
	for range rounds {
		seconds, err := t.join(ctx, tail)
		if err != nil {
			return nil, err
		}
		times = append(times, seconds)
	}
	t.say(fmt.Sprintf("%d MiB are local, from offset %d", tail.bytes/mib, tail.start))
	return times, nil
}

// join returns the time from a reassignment until the leader reports the new replica in its ISR.
// It then removes that replica.
func (t *trial) join(ctx context.Context, tail localLog) (seconds float64, err error) {
	leader, follower := t.cluster.nodes[0], t.cluster.nodes[1]
	if err := t.settle(ctx); err != nil {
		return 0, err
	}
	stop, err := supplyPages(ctx, tail.bytes)
	if err != nil {
		return 0, err
	}
	defer stop()
	began := time.Now()
	if err := leader.reassign(ctx, leader.ID, follower.ID); err != nil {
		return 0, err
	}
	seconds = time.Since(began).Seconds()
	if err := follower.checkHas(tail); err != nil {
		return 0, err
	}
	if err := leader.reassign(ctx, leader.ID); err != nil {
		return 0, err
	}
	return seconds, follower.await(ctx, "to delete its replica", func() error {
		if left, _ := filepath.Glob(filepath.Join(follower.DataDir, topic+"-*")); len(left) > 0 {
			return fmt.Errorf("%s: %w", left[0], os.ErrExist)
		}
		return nil
	})
}

// checkHas returns an error unless a follower has fetched the leader's tail and nothing before it.
// The follower rolls at other offsets, so its local retention may have deleted one more segment.
func (n *node) checkHas(tail localLog) error {
	own, err := n.localLog()
	if err == nil && (own.start < tail.start || own.bytes > tail.bytes ||
		own.bytes <= tail.bytes-tail.oldest) {
		err = fmt.Errorf("node %d is in the ISR with %d bytes from offset %d; the leader has %d from %d",
			n.ID, own.bytes, own.start, tail.bytes, tail.start)
	}
	return err
}

// reassign returns when the node reports these replicas of the first partition, all in sync.
func (n *node) reassign(ctx context.Context, replicas ...int32) error {
	client, err := pollingClient(n.Addr)
	if err != nil {
		return err
	}
	defer client.Close()
	responses, err := kadm.NewClient(client).AlterPartitionAssignments(ctx,
		kadm.AlterPartitionAssignmentsReq{topic: {0: replicas}})
	if err = errors.Join(err, responses.Error()); err != nil {
		return fmt.Errorf("reassigning to %v: %w", replicas, err)
	}
	return n.await(ctx, fmt.Sprint("to report the ISR ", replicas), func() error {
		return checkInSync(ctx, client, replicas)
	})
}

func checkInSync(ctx context.Context, client *kgo.Client, replicas []int32) error {
	req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(topic)}}}
	resp, err := req.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return err
	}
	if len(resp.Topics[0].Partitions) == 0 {
		return errors.New("it lists no partition")
	}
	p := resp.Topics[0].Partitions[0]
	if !slices.Equal(p.Replicas, replicas) || len(p.ISR) != len(replicas) {
		return fmt.Errorf("it has the replicas %v and the ISR %v", p.Replicas, p.ISR)
	}
	return nil
}
