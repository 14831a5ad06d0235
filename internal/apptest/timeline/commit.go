package timeline

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// commits is all offset commits that clients have sent.
type commits struct {
	all     []*commit
	waiting []*commit // a coordinator may still append them
	scratch record.Scratch
}

// commit is an OffsetCommit or TxnOffsetCommit request.
type commit struct {
	*call
	group   string
	offsets offsets
	failure string  // empty if it was acknowledged
	written *batch  // nil if no coordinator appended it
	applied offsets // those that it appended
}

func (b *builder) onOffsetCommit(c *call, req *kmsg.OffsetCommitRequest) {
	k := b.newCommit(c, req.Group)
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			name := b.logs.name(t.Topic, t.TopicID, p.Partition)
			k.offsets = append(k.offsets, span(name, p.Offset, p.Offset))
		}
	}
	c.done = func() {
		if resp, ok := c.response.(*kmsg.OffsetCommitResponse); ok {
			k.failure = ""
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					k.failure = cmp.Or(k.failure, errorName(p.ErrorCode))
				}
			}
		}
	}
}

func (b *builder) onTxnOffsetCommit(c *call, req *kmsg.TxnOffsetCommitRequest) {
	b.txns.onUse(req.TransactionalID, c)
	k := b.newCommit(c, req.Group)
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			name := b.logs.name(t.Topic, t.TopicID, p.Partition)
			k.offsets = append(k.offsets, span(name, p.Offset, p.Offset))
		}
	}
	c.done = func() {
		if resp, ok := c.response.(*kmsg.TxnOffsetCommitResponse); ok {
			k.failure = ""
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					k.failure = cmp.Or(k.failure, errorName(p.ErrorCode))
				}
			}
		}
	}
}

func (b *builder) newCommit(c *call, group string) *commit {
	k := &commit{call: c, group: group, failure: noResponse}
	b.commits.all, b.commits.waiting = append(b.commits.all, k), append(b.commits.waiting, k)
	return k
}

// onAppended finds the commits in a batch of __consumer_offsets.
func (c *commits) onAppended(node int32, t *batch) {
	if t.partition.Topic != config.ConsumerOffsets || t.isMarker {
		return
	}
	c.waiting = slices.DeleteFunc(c.waiting, func(k *commit) bool {
		return k.isFaked || k.written != nil || k.failure != noResponse
	})
	_ = t.raw.Each(&c.scratch, func(r record.Record) error { // the coordinator has built the batch
		var key kmsg.OffsetCommitKey
		if len(r.Value) < 10 || key.ReadFrom(r.Key) != nil || key.Version > 1 {
			return nil // another type of record
		}
		offset := int64(binary.BigEndian.Uint64(r.Value[2:])) // after the version
		want := span(event.Partition{Topic: key.Topic, Index: key.Partition}, offset, offset)
		var found *commit
		for _, k := range c.waiting {
			isLike := k.conn.broker == node && k.group == key.Group && slices.Contains(k.offsets, want)
			// Prefer a commit whose client still waits: the network may have dropped the others.
			if isLike && (k.written == nil || k.written == t) && (found == nil || found.ended != 0) {
				found = k
			}
		}
		if found != nil {
			found.written, found.applied = t, append(found.applied, want)
		}
		return nil
	})
}

func (b *builder) tookEffect(k *commit) bool {
	t := k.written
	return t != nil && b.logs.isReplicated(t) && t.isDecided() && !t.isAborted()
}

// describeCommits runs last, because a commit matters more next to a loss of its client.
func (b *builder) describeCommits() {
	nearLoss := b.commitsAroundLosses()
	for _, k := range b.commits.all {
		if e, ok := b.describeCommit(k); ok {
			if nearLoss[k] {
				e.weight = notable
			}
			b.add(e)
		}
	}
	b.describeSkips()
}

func (b *builder) describeCommit(k *commit) (e entry, ok bool) {
	e = entry{at: k.sent, client: k.client, kind: Commit, offsets: k.offsets}
	what := func(o offsets) string {
		if k.Key == kmsg.TxnOffsetCommit.Int16() {
			return fmt.Sprintf("%s for group %s in a transaction", o, k.group)
		}
		return fmt.Sprintf("%s for group %s", o, k.group)
	}
	if k.failure == "" && k.written != nil && !k.written.inLog {
		e.kind, e.weight = CommitFailed, notable
		e.say = func(o offsets, _ int) string {
			return fmt.Sprintf("commits %s: acknowledged by %s and lost later", what(o),
				schedule.NodeName(k.conn.broker))
		}
		return e, true
	}
	if k.failure == "" {
		e.say = func(o offsets, _ int) string { return "commits " + what(o) }
		return e, len(k.offsets) > 0 && (k.written == nil || !k.written.isAborted())
	}
	e.kind, e.weight = CommitFailed, notable
	result := "the commit has no effect"
	switch {
	case b.tookEffect(k) && len(k.applied) < len(k.offsets):
		result = "the commit takes effect only for " + k.applied.merged().String()
	case b.tookEffect(k):
		result = "the commit takes effect nevertheless"
	case k.written != nil && k.written.inLog && !k.written.isAborted():
		result = "the outcome is still open at the end"
	case isRoutineError(k.failure):
		e.weight = background
	}
	e.say = func(o offsets, _ int) string {
		return fmt.Sprintf("gets %s when it commits %s: %s", k.failure, what(o), result)
	}
	return e, !b.isCutOff(k.call)
}

// isRoutineError reports whether every client retries after an error without the application.
func isRoutineError(name string) bool {
	return name == kerr.NotCoordinator.Message || name == kerr.CoordinatorLoadInProgress.Message ||
		name == kerr.ConcurrentTransactions.Message
}

// commitsAroundLosses finds, for each write that never arrived, the commits of its client id just
// before and after it. One of them makes the group pass the input of that write.
func (b *builder) commitsAroundLosses() map[*commit]bool {
	byClient, near := map[string][]*commit{}, map[*commit]bool{}
	for _, k := range b.commits.all {
		if b.tookEffect(k) {
			byClient[k.client] = append(byClient[k.client], k)
		}
	}
	for _, e := range b.entries {
		if e.weight == harmful && (e.kind == ProduceFailed || e.kind == TxnAborted) {
			all := byClient[e.client]
			i, _ := slices.BinarySearchFunc(all, e, func(k *commit, e entry) int {
				return cmp.Compare(k.sent, e.at)
			})
			for _, k := range all[max(i-1, 0):min(i+1, len(all))] {
				near[k] = true
			}
		}
	}
	return near
}
