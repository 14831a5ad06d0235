package check

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// restored is a healthy restored cluster, compared with its source: see backup.go.
type restored struct {
	*Backup
	logs         map[*source]*diskLog // of the leaders
	retentionRan bool
}

// Judge returns what is wrong with a restored cluster; empty if nothing is. Every partition of the
// image must have a leader. The source's run must be over.
func (b *Backup) Judge(in Inspector, img *metadata.Image, retentionRan bool) (wrong string) {
	r := &restored{Backup: b, logs: map[*source]*diskLog{}, retentionRan: retentionRan}
	for _, x := range b.sources {
		p := img.Partition(x.id)
		switch {
		case x.isCopied && p != nil && img.Topic(x.id.Topic).ID == x.topicID:
			r.logs[x] = readLog(in, p.Leader, x.id)
			x.staysCompacted = b.state.configured(img, x.id.Topic).Compact
		case x.required > 0 && !x.deleted:
			return fmt.Sprintf("%s had records before the backup began, and the restored cluster lacks it",
				x.id)
		}
	}
	for _, x := range b.sources {
		// A backup cannot know of a loss that happened after it had confirmed the leader.
		if r.logs[x] != nil && !b.state.exempt(judge.BackupSourceLost, x.epoch < x.validThen) {
			wrong = cmp.Or(wrong, r.judgeExtra(x), r.judgeMissing(x), r.judgeKeys(x))
		}
	}
	return cmp.Or(wrong, r.judgeTransactions(), r.judgeOffsets(), r.judgeShares())
}

// judgeExtra looks for records that the source did not have when the backup ended.
func (r *restored) judgeExtra(x *source) string {
	for _, b := range r.logs[x].batches {
		base := b.BaseOffset()
		if base >= x.end || base < x.committed.unknown || x.committed.isHole(base) {
			continue
		}
		i := sort.Search(len(x.batchesThen), func(i int) bool {
			return x.batches[x.batchesThen[i]].base >= base
		})
		if i < len(x.batchesThen) {
			own := &x.batches[x.batchesThen[i]]
			isSame := x.staysCompacted || own.hasForm(form{b.CRC(), int32(len(b))})
			if own.base == base && own.epoch == b.LeaderEpoch() && isSame {
				continue
			}
		}
		return fmt.Sprintf("the restored cluster has record %s of leader epoch %d, which the source "+
			"had truncated",
			recordName(x.id, base), b.LeaderEpoch())
	}
	return ""
}

// mayDelete reports whether the restored cluster may have deleted a record of the source.
func (r *restored) mayDelete(x *source, next int64) bool {
	keep := x.retention.or(x.topic.retention())
	isLimited := keep.bytes > 0 || keep.ms > 0 && (keep.ms != defaultRetentionMs || !r.keepsForEver)
	isPruned := x.id.Topic == config.ShareGroupState // judgeShares checks what is left
	return next <= x.startThen || next <= r.logs[x].start && (isPruned || isLimited && r.retentionRan)
}

// judgeMissing looks for the records that were committed before the backup began.
func (r *restored) judgeMissing(x *source) string {
	for _, id := range x.batchesThen[:x.required] {
		b := &x.batches[id]
		switch {
		case r.mayDelete(x, b.next):
		case b.next > x.end:
			return fmt.Sprintf("record %s (%s) was committed before the backup began, and the backup "+
				"ends at %d",
				recordName(x.id, b.base), r.state.knownAs(x.partition, b), x.end)
		case !x.staysCompacted && !b.gone && r.logs[x].batchAt(b.base) == nil:
			return fmt.Sprintf("record %s (%s) is missing from the restored cluster, whose log "+
				"starts at %d",
				recordName(x.id, b.base), r.state.knownAs(x.partition, b), r.logs[x].start)
		}
	}
	return ""
}

// judgeKeys is judgeMissing for a compacted log: each key has its last value from before the
// backup, or a later one, unless a tombstone has deleted it.
func (r *restored) judgeKeys(x *source) string {
	if x.cleaned.keys == nil || r.whole(x) == nil {
		return ""
	}
	latest := map[int32]int64{} // by key: one more than the offset of its last record or tombstone
	r.logs[x].each(func(b record.Batch, rec record.Record) {
		if key, ok := x.cleaned.keys[string(rec.Key)]; ok {
			latest[key] = b.BaseOffset() + int64(rec.OffsetDelta) + 1
		}
	})
	for text, key := range x.cleaned.keys { // order: into a map
		if x.id.Topic == config.ConsumerOffsets && !isOffsetKey([]byte(text)) {
			latest[key] = math.MaxInt64 // the coordinator deletes the members, which never come back
		}
	}
	for _, id := range x.batchesThen {
		for _, k := range x.cleaned.records[id] {
			if k.tombstone && k.offset < x.end {
				latest[k.key] = max(latest[k.key], k.offset+1)
			}
		}
	}
	for _, id := range x.batchesThen[:x.required] {
		b := &x.batches[id]
		isKept := !b.transactional || r.hasSoundTransactions() && r.wasCommittedBefore(x, b)
		if !isKept || r.mayDelete(x, b.next) {
			continue
		}
		for _, k := range x.cleaned.records[id] {
			if k.key != none && latest[k.key] <= k.offset {
				return fmt.Sprintf("the restored cluster has neither record %s nor a later one of its key",
					recordName(x.id, k.offset))
			}
		}
	}
	return ""
}

func (b *Backup) ordinal(x *batch) int { return b.ordinals[batchKey{x.base, x.crc}] }

// wasCommittedBefore reports whether a batch's transaction was committed before the backup began.
func (r *restored) wasCommittedBefore(x *source, b *batch) bool {
	return x.outcome(b) == Committed && int(b.producer) < len(r.decided) &&
		r.ordinal(b) < r.decided[b.producer]
}

// hasSoundTransactions reports whether the source itself kept its transactions atomic.
func (r *restored) hasSoundTransactions() bool {
	return !r.MayHang() && !r.state.exempt(judge.LateTransaction, r.state.ledger.HasWaived(judge.LateRequest))
}

// outcomeOf returns how a transactional batch of the source has ended in the restored cluster. A
// batch after the cut counts as aborted. It returns false if the batch was deleted or compacted.
func (r *restored) outcomeOf(x *source, b *batch) (Outcome, bool) {
	if b.base >= x.end {
		return Aborted, true
	}
	o, ok := r.logs[x].outcomes[b.base]
	return o, ok
}

// judgeTransactions compares the outcomes of each transaction's batches.
func (r *restored) judgeTransactions() string {
	if !r.hasSoundTransactions() {
		return ""
	}
	type txnKey struct{ producer, ordinal int }
	committed, dropped := map[txnKey]string{}, map[txnKey]string{} // a record of each
	for _, x := range r.sources {
		if r.logs[x] == nil {
			continue
		}
		open := map[int32]int{} // by producer: the ordinal of its first batch since a marker
		for _, id := range x.committed.batches {
			b := &x.batches[id]
			if b.control {
				delete(open, b.producer)
			}
			if !b.transactional || b.control {
				continue
			}
			if _, ok := open[b.producer]; !ok {
				open[b.producer] = r.ordinal(b)
			}
			o, isKnown := r.outcomeOf(x, b)
			key, name := txnKey{int(b.producer), r.ordinal(b)}, recordName(x.id, b.base)
			switch {
			case !isKnown:
			case o == Committed && x.outcome(b) != Committed:
				return fmt.Sprintf("record %s is committed in the restored cluster, and was aborted in the "+
					"source", name)
			case x.outcome(b) != Committed, open[b.producer] != key.ordinal: // or a retry after the decision
			case o == Committed:
				committed[key] = name
			case r.wasCommittedBefore(x, b):
				return fmt.Sprintf("the transaction of record %s was committed before the backup began, and "+
					"is not "+
					"in the restored cluster", name)
			default:
				dropped[key] = name
			}
			if committed[key] != "" && dropped[key] != "" {
				return fmt.Sprintf("the restored cluster has committed record %s, but not %s of the same "+
					"transaction",
					committed[key], dropped[key])
			}
		}
	}
	return ""
}

// whole returns a copied partition that has never lost records, or nil.
func (r *restored) whole(x *source) *source {
	if x == nil || r.logs[x] == nil ||
		r.state.exempt(judge.BackupSourceLost, len(x.committed.lost.offsets) > 0) {
		return nil
	}
	return x
}

// isOffsetKey reports whether a key of __consumer_offsets is that of a committed offset.
func isOffsetKey(key []byte) bool { return len(key) > 2 && key[0] == 0 && key[1] <= 1 }

// judgeOffsets compares the offsets of groups with the logs that they are about.
func (r *restored) judgeOffsets() (wrong string) {
	for _, offsets := range r.sources {
		if offsets.id.Topic != config.ConsumerOffsets || r.logs[offsets] == nil {
			continue
		}
		r.logs[offsets].each(func(b record.Batch, rec record.Record) {
			k, v := kmsg.NewOffsetCommitKey(), kmsg.NewOffsetCommitValue()
			isCommit := isOffsetKey(rec.Key) && k.ReadFrom(rec.Key) == nil && v.ReadFrom(rec.Value) == nil
			if !isCommit || b.IsTransactional() && r.logs[offsets].outcomes[b.BaseOffset()] != Committed {
				return
			}
			if x := r.whole(r.source(event.Partition{Topic: k.Topic, Index: k.Partition})); x != nil {
				wrong = cmp.Or(wrong, r.judgeOffset(x, k.Group, v.Offset, b.IsTransactional()))
			}
		})
	}
	return wrong
}

func (r *restored) judgeOffset(x *source, group string, offset int64, inTransaction bool) string {
	if offset > x.end {
		return fmt.Sprintf("group %s has committed offset %d of %s, and the backup of that log ends "+
			"at %d",
			group, offset, x.id, x.end)
	}
	if !inTransaction || !r.hasSoundTransactions() {
		return ""
	}
	// The transactions that the group has read last are the ones that a cut can miss.
	const recent = 50
	read := x.committed.batches[:x.committed.after(x.partition, offset)]
	for _, id := range read[max(len(read)-recent, 0):] {
		b := &x.batches[id]
		if o, isKnown := r.outcomeOf(x, b); isKnown && o == Aborted && x.outcome(b) == Committed {
			return fmt.Sprintf("group %s has copied record %s in a transaction, and the restored cluster "+
				"has "+
				"aborted that record", group, recordName(x.id, b.base))
		}
	}
	return ""
}

// judgeShares compares the states of share groups with the source's, and with their logs.
func (r *restored) judgeShares() string {
	states := map[shareKey]int64{}
	for _, x := range r.sources {
		if x.id.Topic != config.ShareGroupState {
			continue
		}
		if r.whole(x) == nil {
			return ""
		}
		its, _ := r.logs[x].shareStates()
		maps.Copy(states, its)
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(r.shares)), maps.Keys(states))
	slices.SortFunc(keys, func(a, b shareKey) int {
		return cmp.Or(cmp.Compare(a.group, b.group), slices.Compare(a.topic[:], b.topic[:]),
			cmp.Compare(a.partition, b.partition))
	})
	for _, key := range keys {
		i := slices.IndexFunc(r.sources, func(x *source) bool {
			return x.topicID == key.topic && x.id.Index == key.partition
		})
		if i < 0 || r.whole(r.sources[i]) == nil {
			continue
		}
		x := r.sources[i]
		switch reached, exists := states[key]; {
		case !exists:
			return fmt.Sprintf("the restored cluster has lost the state of share group %s for %s",
				key.group, x.id)
		case reached > x.end && r.state.coordinators.watched[key.group] != nil: // others write any state
			return fmt.Sprintf("share group %s has reached offset %d of %s, and the backup of that log "+
				"ends at %d",
				key.group, reached, x.id, x.end)
		}
	}
	return ""
}
