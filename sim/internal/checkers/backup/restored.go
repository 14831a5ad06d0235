package backup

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
	"github.com/lockstep/lockstep/sim/internal/checkers/history"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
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
//
// It compares the leaders' logs, and then those of the followers: each node has written its own.
func (b *Backup) Judge(
	in inspect.Inspector, img *metadata.Image, retentionRan bool,
) (wrong string) {
	const mostReplicas = 3
	for rank := range mostReplicas {
		if wrong = b.judgeReplicas(in, img, retentionRan, rank); wrong != "" || retentionRan {
			break
		}
	}
	return wrong
}

// judgeReplicas takes each partition's replica that is rank places after the leader in the ISR.
func (b *Backup) judgeReplicas(
	in inspect.Inspector, img *metadata.Image, retentionRan bool, rank int,
) (wrong string) {
	r := &restored{Backup: b, logs: map[*source]*diskLog{}, retentionRan: retentionRan}
	for _, x := range b.sources {
		p := img.Partition(x.ID)
		switch {
		case x.isCopied && p != nil && img.Topic(x.ID.Topic).ID == x.TopicID:
			r.logs[x] = readLog(in, p.ISR[(slices.Index(p.ISR, p.Leader)+rank)%len(p.ISR)], x.ID)
			x.staysCompacted = b.model.Configured(img, x.ID.Topic).Compact ||
				b.isOfStandby && x.Cleaned.Keys != nil
		case x.required > 0 && !x.Deleted:
			return fmt.Sprintf("%s had records before the backup began, and the restored cluster "+
				"lacks it",
				x.ID)
		}
	}
	for _, x := range b.sources {
		// A backup cannot know of a loss that happened after it had confirmed the leader.
		if r.logs[x] != nil &&
			!b.ledger.Waives(judge.I23, judge.BackupSourceLost, x.epoch < x.validThen) {
			wrong = cmp.Or(wrong, r.judgeExtra(x), r.judgeMissing(x), r.judgeKeys(x))
		}
	}
	return cmp.Or(wrong, r.judgeTransactions(), r.judgeOffsets(), r.judgeShares())
}

// Values returns the values of the records that a restored cluster has from the copy. Judge must
// have accepted the cluster.
func (b *Backup) Values(in inspect.Inspector, img *metadata.Image) (values [][]byte) {
	for _, x := range b.sources {
		p := img.Partition(x.ID)
		if !x.isCopied || p == nil {
			continue
		}
		readLog(in, p.Leader, x.ID).each(func(batch record.Batch, r record.Record) {
			if batch.BaseOffset() < x.end {
				values = append(values, slices.Clone(history.ValueOf(r)))
			}
		})
	}
	return values
}

// judgeExtra looks for records that the source did not have when the backup ended.
func (r *restored) judgeExtra(x *source) string {
	for _, b := range r.logs[x].batches {
		base := b.BaseOffset()
		isGap := b.Count() == 0 && b.ProducerID() == record.NoProducerID // of a standby
		if base >= x.end || base < x.Committed.Unknown || x.Committed.IsHole(base) || isGap {
			continue
		}
		i := sort.Search(len(x.batchesThen), func(i int) bool {
			return x.Batches[x.batchesThen[i]].Base >= base
		})
		if i < len(x.batchesThen) {
			own := &x.Batches[x.batchesThen[i]]
			isSame := x.staysCompacted ||
				own.HasForm(logmodel.Form{CRC: b.CRC(), Size: int32(len(b))})
			if own.Epoch == b.LeaderEpoch() && (own.Base == base && isSame ||
				own.Base > base && x.hasCompacted(b)) {
				continue
			}
		}
		return fmt.Sprintf("the restored cluster has record %s of leader epoch %d, which the "+
			"source had truncated",
			logmodel.RecordName(x.ID, base), b.LeaderEpoch())
	}
	return ""
}

// hasCompacted reports whether a cleaner of the source has removed a batch. The committed log may
// lack such a batch, though a later one of the same leader epoch shows that it was not truncated:
//
//  1. The backup copies offset 2 from A, and A's cleaner then removes it.
//  2. B is elected uncleanly with an empty log, so nothing counts as committed.
//  3. A is elected again. Its log is the committed one, with a gap at offset 2.
func (x *source) hasCompacted(b record.Batch) bool {
	return slices.ContainsFunc(x.Batches, func(own logmodel.Batch) bool {
		return own.Gone && own.Base == b.BaseOffset() && own.Epoch == b.LeaderEpoch()
	})
}

// mayDelete reports whether the restored cluster may have deleted a record of the source.
func (r *restored) mayDelete(x *source, next int64) bool {
	keep := x.Retention.Or(x.Topic.Retention())
	isLimited := keep.Bytes > 0 ||
		keep.Ms > 0 && (keep.Ms != logmodel.DefaultRetentionMs || !r.keepsForEver)
	isPruned := x.ID.Topic == config.ShareGroupState // judgeShares checks what is left
	return next <= x.startThen ||
		next <= r.logs[x].start && (isPruned || isLimited && r.retentionRan)
}

// judgeMissing looks for the records that were committed before the backup began.
func (r *restored) judgeMissing(x *source) string {
	for _, id := range x.batchesThen[:x.required] {
		b := &x.Batches[id]
		switch {
		case r.mayDelete(x, b.Next):
		case b.Next > x.end:
			return fmt.Sprintf("record %s (%s) was committed before the backup began, and the "+
				"backup ends at %d",
				logmodel.RecordName(x.ID, b.Base), r.model.KnownAs(x.Partition, b), x.end)
		case !x.staysCompacted && !b.Gone && r.logs[x].batchAt(b.Base) == nil:
			return fmt.Sprintf("record %s (%s) is missing from the restored cluster, whose log "+
				"starts at %d",
				logmodel.RecordName(x.ID, b.Base), r.model.KnownAs(x.Partition, b), r.logs[x].start)
		}
	}
	return ""
}

// judgeKeys is judgeMissing for a compacted log: each key has its last value from before the
// backup, or a later one, unless a tombstone has deleted it.
func (r *restored) judgeKeys(x *source) string {
	if x.Cleaned.Keys == nil || r.whole(x) == nil {
		return ""
	}
	latest := map[int32]int64{} // by key: one more than the offset of its last record or tombstone
	r.logs[x].each(func(b record.Batch, rec record.Record) {
		if key, ok := x.Cleaned.Keys[string(rec.Key)]; ok {
			latest[key] = b.BaseOffset() + int64(rec.OffsetDelta) + 1
		}
	})
	for text, key := range x.Cleaned.Keys { // order: into a map
		if x.ID.Topic == config.ConsumerOffsets && !isOffsetKey([]byte(text)) {
			// the coordinator deletes the members, which never come back
			latest[key] = math.MaxInt64
		}
	}
	for _, id := range x.batchesThen {
		for _, k := range x.Cleaned.Records[id] {
			if k.Tombstone && k.Offset < x.end {
				latest[k.Key] = max(latest[k.Key], k.Offset+1)
			}
		}
	}
	for _, id := range x.batchesThen[:x.required] {
		b := &x.Batches[id]
		isKept := !b.Transactional || r.isComparable(x, b) && r.wasCommittedBefore(x, b)
		if !isKept || r.mayDelete(x, b.Next) {
			continue
		}
		for _, k := range x.Cleaned.Records[id] {
			if k.Key != none && latest[k.Key] <= k.Offset {
				return fmt.Sprintf("the restored cluster has neither record %s nor a later one "+
					"of its key",
					logmodel.RecordName(x.ID, k.Offset))
			}
		}
	}
	return ""
}

func (b *Backup) ordinal(x *logmodel.Batch) int { return b.ordinals[batchKey{x.Base, x.CRC}] }

// wasCommittedBefore reports whether a batch's transaction was committed before the backup began.
func (r *restored) wasCommittedBefore(x *source, b *logmodel.Batch) bool {
	return x.Outcome(b) == logmodel.Committed && int(b.Producer) < len(r.decided) &&
		r.ordinal(b) < r.decided[b.Producer]
}

// isSound reports whether the source itself kept the transactions of a producer id atomic.
func (r *restored) isSound(producerID int64) bool {
	c := r.model
	dense, isKnown := c.Producers[producerID]
	isLost := isKnown && c.LostTxnRecords[dense] || c.Decisions.AreLost(producerID)
	isLate := c.LateProducers[producerID] && r.ledger.HasWaived(judge.LateRequest)
	return !r.ledger.Waives(judge.I23, judge.BackupSourceLost, isLost) &&
		!r.ledger.Waives(judge.I23, judge.LateRequest, isLate)
}

// isComparable reports whether a transactional batch must end as in the source. A copy from before
// a loss may have another producer's batch at the same offset.
func (r *restored) isComparable(x *source, b *logmodel.Batch) bool {
	return r.isSound(r.model.IDs[b.Producer]) && (x.epoch >= x.validThen || !r.MayHang())
}

// outcomeOf returns how a transactional batch of the source has ended in the restored cluster. A
// batch after the cut counts as aborted. It returns false if the batch was deleted or compacted.
func (r *restored) outcomeOf(x *source, b *logmodel.Batch) (logmodel.Outcome, bool) {
	if b.Base >= x.end {
		return logmodel.Aborted, true
	}
	o, ok := r.logs[x].outcomes[b.Base]
	return o, ok
}

// judgeTransactions compares the outcomes of each transaction's batches.
func (r *restored) judgeTransactions() string {
	type txnKey struct{ producer, ordinal int }
	committed, dropped := map[txnKey]string{}, map[txnKey]string{} // a record of each
	for _, x := range r.sources {
		if r.logs[x] == nil {
			continue
		}
		open := map[int32]int{} // by producer: the ordinal of its first batch since a marker
		for _, id := range x.Committed.Batches {
			b := &x.Batches[id]
			if b.Control {
				delete(open, b.Producer)
			}
			if !b.Transactional || b.Control || !r.isComparable(x, b) {
				continue
			}
			if _, ok := open[b.Producer]; !ok {
				open[b.Producer] = r.ordinal(b)
			}
			o, isKnown := r.outcomeOf(x, b)
			key, name := txnKey{int(b.Producer), r.ordinal(b)}, logmodel.RecordName(x.ID, b.Base)
			switch {
			case !isKnown:
			case o == logmodel.Committed && x.Outcome(b) != logmodel.Committed:
				return fmt.Sprintf("record %s is committed in the restored cluster, and was "+
					"aborted in the source",
					name)
			case x.Outcome(b) != logmodel.Committed, open[b.Producer] != key.ordinal:
				// or a retry after the decision
			case o == logmodel.Committed:
				committed[key] = name
			case r.wasCommittedBefore(x, b):
				return fmt.Sprintf("the transaction of record %s was committed before the backup "+
					"began, and is not in the restored cluster",
					name)
			default:
				dropped[key] = name
			}
			if committed[key] != "" && dropped[key] != "" {
				return fmt.Sprintf("the restored cluster has committed record %s, but not %s of "+
					"the same transaction",
					committed[key], dropped[key])
			}
		}
	}
	return ""
}

// whole returns a copied partition that has never lost records, or nil.
func (r *restored) whole(x *source) *source {
	if x == nil || r.logs[x] == nil ||
		r.ledger.Waives(judge.I23, judge.BackupSourceLost, len(x.Committed.Lost.Offsets) > 0) {
		return nil
	}
	return x
}

// isOffsetKey reports whether a key of __consumer_offsets is that of a committed offset.
func isOffsetKey(key []byte) bool { return len(key) > 2 && key[0] == 0 && key[1] <= 1 }

// judgeOffsets compares the offsets of groups with the logs that they are about.
func (r *restored) judgeOffsets() (wrong string) {
	for _, offsets := range r.sources {
		if offsets.ID.Topic != config.ConsumerOffsets || r.logs[offsets] == nil {
			continue
		}
		r.logs[offsets].each(func(b record.Batch, rec record.Record) {
			k, v := kmsg.NewOffsetCommitKey(), kmsg.NewOffsetCommitValue()
			isCommit := isOffsetKey(rec.Key) && k.ReadFrom(rec.Key) == nil &&
				v.ReadFrom(rec.Value) == nil
			if !isCommit ||
				b.IsTransactional() &&
					r.logs[offsets].outcomes[b.BaseOffset()] != logmodel.Committed {
				return
			}
			if x := r.whole(r.source(event.Partition{Topic: k.Topic,
				Index: k.Partition})); x != nil {
				wrong = cmp.Or(wrong, r.judgeOffset(x, k.Group, v.Offset, b))
			}
		})
	}
	return wrong
}

func (r *restored) judgeOffset(x *source, group string, offset int64, commit record.Batch) string {
	if offset > x.end {
		return fmt.Sprintf("group %s has committed offset %d of %s, and the backup of that log "+
			"ends at %d",
			group, offset, x.ID, x.end)
	}
	if !commit.IsTransactional() || !r.isSound(commit.ProducerID()) {
		return ""
	}
	// The transactions that the group has read last are the ones that a cut can miss.
	const recent = 50
	read := x.Committed.Batches[:x.Committed.After(x.Partition, offset)]
	for _, id := range read[max(len(read)-recent, 0):] {
		b := &x.Batches[id]
		if o, isKnown := r.outcomeOf(x, b); isKnown && o == logmodel.Aborted &&
			x.Outcome(b) == logmodel.Committed && (!b.Transactional || r.isComparable(x, b)) {
			return fmt.Sprintf("group %s has copied record %s in a transaction, and the restored "+
				"cluster has aborted that record",
				group, logmodel.RecordName(x.ID, b.Base))
		}
	}
	return ""
}

// judgeShares compares the states of share groups with the source's, and with their logs.
func (r *restored) judgeShares() string {
	states := map[shareKey]int64{}
	for _, x := range r.sources {
		if x.ID.Topic != config.ShareGroupState {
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
			return x.TopicID == key.topic && x.ID.Index == key.partition
		})
		if i < 0 || r.whole(r.sources[i]) == nil {
			continue
		}
		x := r.sources[i]
		switch reached, exists := states[key]; {
		case !exists:
			return fmt.Sprintf("the restored cluster has lost the state of share group %s for %s",
				key.group, x.ID)
		case reached > x.end && r.isWatched(key.group): // others write any state
			return fmt.Sprintf("share group %s has reached offset %d of %s, and the backup of "+
				"that log ends at %d",
				key.group, reached, x.ID, x.end)
		}
	}
	return ""
}
