package kafkatools

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// positions are the offsets that the console consumer commits: for each assigned partition, the
// offset after the last printed record, or else the offset at which it began.
//
// The client library commits only partitions that had a record. Kafka commits all, and scripts rely
// on that: a first run sets a new group to the end, and a second run prints what came in between.
type positions struct {
	config consumerConfig
	admin  *kadm.Client

	committing sync.Mutex // keeps an older commit from overtaking a newer one

	mu   sync.Mutex
	next map[topicPartition]kgo.EpochOffset
}

// groupOptions connects p to a group's client. warn gets the failure of a commit in a rebalance.
func (p *positions) groupOptions(warn func(error)) []kgo.Opt {
	return []kgo.Opt{
		kgo.AdjustFetchOffsetsFn(p.onAssigned),
		kgo.OnPartitionsRevoked(func(_ context.Context, c *kgo.Client, revoked map[string][]int32) {
			warn(p.commit(c))
			p.forget(revoked)
		}),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, lost map[string][]int32) {
			p.forget(lost)
		}),
	}
}

func (p *positions) set(at topicPartition, next kgo.EpochOffset) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next[at] = next
}

func (p *positions) forget(partitions map[string][]int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.next, func(at topicPartition, _ kgo.EpochOffset) bool {
		return slices.Contains(partitions[at.topic], at.index)
	})
}

func (p *positions) clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.next)
}

// onAssigned applies auto.offset.reset where no offset is committed or it is outside the log. If a
// lookup fails, the client library repeats it, and the first record sets the position.
func (p *positions) onAssigned(
	ctx context.Context, assigned map[string]map[int32]kgo.Offset,
) (map[string]map[int32]kgo.Offset, error) {
	if len(assigned) == 0 || p.config.reset == "none" {
		return assigned, nil
	}
	starts, ends, resets := p.lookUp(ctx, slices.Sorted(maps.Keys(assigned)))
	for topic, offsets := range assigned { // order: each alone
		for index, offset := range offsets {
			lookUp := func(in kadm.ListedOffsets) (int64, bool) {
				found, ok := in.Lookup(topic, index)
				return found.Offset, ok && found.Err == nil
			}
			start, hasStart := lookUp(starts)
			end, hasEnd := lookUp(ends)
			committed := offset.EpochOffset()
			// With a leader epoch the client library finds where the log was truncated.
			isAfterEnd := hasEnd && committed.Offset > end && committed.Epoch < 0
			if reset, ok := lookUp(resets); ok && (hasStart && committed.Offset < start || isAfterEnd) {
				offsets[index] = kgo.NewOffset().At(reset)
			}
			if next := offsets[index].EpochOffset(); next.Offset >= 0 {
				p.set(topicPartition{topic, index}, next)
			}
		}
	}
	return assigned, nil
}

// lookUp returns the logs' start and end offsets and those of auto.offset.reset, as far as it can.
func (p *positions) lookUp(
	ctx context.Context, topics []string,
) (starts, ends, resets kadm.ListedOffsets) {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	starts, _ = p.admin.ListStartOffsets(ctx, topics...)
	ends, _ = p.admin.ListEndOffsets(ctx, topics...)
	switch {
	case p.config.reset == "earliest":
		resets = starts
	case p.config.readCommitted:
		resets, _ = p.admin.ListCommittedOffsets(ctx, topics...)
	default:
		resets = ends
	}
	return starts, ends, resets
}

func (p *positions) byTopic() map[string]map[int32]kgo.EpochOffset {
	p.mu.Lock()
	defer p.mu.Unlock()
	offsets := map[string]map[int32]kgo.EpochOffset{}
	for at, next := range p.next { // order: into a map
		if offsets[at.topic] == nil {
			offsets[at.topic] = map[int32]kgo.EpochOffset{}
		}
		offsets[at.topic][at.index] = next
	}
	return offsets
}

func (p *positions) commit(client *kgo.Client) (failure error) {
	const commitTimeout = 30 * time.Second // as long as Kafka's consumer tries when it closes
	p.committing.Lock()
	defer p.committing.Unlock()
	offsets := p.byTopic()
	if len(offsets) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), commitTimeout)
	defer cancel()
	client.CommitOffsetsSync(ctx, offsets, func(
		_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error,
	) {
		if failure = err; err == nil {
			failure = commitError(resp)
		}
	})
	if failure != nil {
		return fmt.Errorf("cannot commit the offsets of group %s: %w", p.config.group, failure)
	}
	return nil
}

func commitError(resp *kmsg.OffsetCommitResponse) (err error) {
	for _, topic := range resp.Topics {
		for _, partition := range topic.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(partition.ErrorCode))
		}
	}
	return err
}
