package tiered

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// I42, fetches of a tiered partition (P13): a response has the broker's batches from the requested
// offset on, from whichever tier. Its aborted transactions hide exactly the aborted batches. It
// stays within the request's limits, and no offset of the log is out of range.

// Fetch is one partition of a Fetch request under way. The zero value is not checked.
type Fetch struct {
	replica  *logmodel.Replica
	since    scheduler.Instant // of its role
	removals int               // of the partition so far
	offset   int64
	end      int64 // of the log when the client sent the request
}

// Fetching notes that a client sends a broker a Fetch with a current leader epoch.
func (c *Checker) Fetching(broker int32, id event.Partition, epoch int32, offset int64) Fetch {
	if c.remote == nil {
		return Fetch{}
	}
	r := c.Find(broker, c.Intern(id))
	if r == nil || r.Partition.Tier == nil || r.Role == logmodel.Idle || r.Epoch != epoch {
		return Fetch{}
	}
	return Fetch{r, r.Since, len(r.Partition.Removals), offset, r.Written}
}

// Fetched checks one partition of the response.
func (c *Checker) Fetched(
	f Fetch, broker int32, answer *kmsg.FetchResponseTopicPartition, readsCommitted bool,
	now scheduler.Instant,
) {
	r := f.replica
	if r == nil || r.Node.ID != broker ||
		c.ledger.Waives(judge.I42, judge.LeaderChanged, !f.hasSameLog()) {
		return
	}
	check := c.ledger.Compare(judge.I42)
	wrong := f.judgeBatches(answer.RecordBatches)
	switch isInLog := r.LogStart <= f.offset && f.offset <= f.end; {
	case answer.ErrorCode == kerr.OffsetOutOfRange.Code && isInLog:
		wrong = fmt.Sprintf("OFFSET_OUT_OF_RANGE, though the log has the offsets %d to %d",
			r.LogStart, f.end)
	case wrong == "" && readsCommitted && r.Partition.HasTxns:
		wrong = f.judgeAborted(answer)
	}
	if wrong != "" {
		c.Now = now
		check.Fail("P13", respondedBefore(r.Node.ID, now), "a fetch of %s returned %s",
			logmodel.RecordName(r.Partition.ID, f.offset), wrong)
	}
}

// hasSameLog reports whether the replica has kept its role and its batches since the request.
func (f *Fetch) hasSameLog() bool {
	r := f.replica
	return r.Role != logmodel.Idle && r.Since == f.since &&
		!slices.ContainsFunc(r.Partition.Removals[f.removals:], func(m logmodel.Removal) bool {
			return m.Node == r.Node.ID
		})
}

func respondedBefore(broker int32, now scheduler.Instant) string {
	return fmt.Sprintf("broker %d responded before %s", broker, judge.Seconds(now))
}

// judgeBatches returns what is wrong with the batches; empty if nothing is. The client verifies
// their checksums. The remote copy of a compacted log may have other gaps than the broker had.
func (f *Fetch) judgeBatches(batches []byte) string {
	r, p := f.replica, f.replica.Partition
	i, id := r.SlotAt(f.offset), int32(none)
	for _, b := range oracle.Batches(batches) {
		base := b.BaseOffset()
		id = p.Lookup(id, b.LeaderEpoch(), base)
		if id < 0 ||
			!p.Batches[id].HasForm(logmodel.Form{CRC: record.Batch(b).CRC(), Size: int32(len(b))}) {
			return fmt.Sprintf("a batch at offset %d that no leader wrote", base)
		}
		for i < len(r.Slots) && r.At(i).Gone && r.At(i).Base < base {
			i++
		}
		switch {
		case i < len(r.Slots) && r.Slots[i].Batch == id:
			i++
		case p.Batches[id].Gone:
		case i < len(r.Slots) && r.At(i).Base < base:
			return fmt.Sprintf("offset %d, and skipped offset %d", base, r.At(i).Base)
		default:
			return fmt.Sprintf("a batch of epoch %d at offset %d, which is not the next one in "+
				"the broker's log",
				b.LeaderEpoch(), base)
		}
	}
	return ""
}

// judgeAborted applies the aborted transactions as a consumer does, and compares the result with
// the markers in the broker's log. I11 checks the part of a log that was compacted.
func (f *Fetch) judgeAborted(answer *kmsg.FetchResponseTopicPartition) string {
	r := f.replica
	endedAt := map[int64]int64{} // by producer: its last abort marker in the response
	isJudged := map[int64]bool{} // by producer: its current transaction
	for _, b := range oracle.Batches(answer.RecordBatches) {
		producer, base := b.ProducerID(), b.BaseOffset()
		if !b.IsTransactional() || base < r.Partition.Cleaned.To ||
			!b.IsControl() && isJudged[producer] {
			continue
		}
		i := r.SlotAt(base)
		if isJudged[producer] = !b.IsControl(); b.IsControl() {
			if r.At(i).Marker == logmodel.Aborted {
				endedAt[producer] = base
			}
			continue
		}
		isListed := false
		for _, t := range answer.AbortedTransactions {
			ended, hasEnded := endedAt[producer]
			isListed = isListed || t.ProducerID == producer && t.FirstOffset <= b.LastOffset() &&
				(!hasEnded || t.FirstOffset > ended)
		}
		switch outcome := outcomeAt(r, i); {
		case outcome == logmodel.Aborted && !isListed:
			return fmt.Sprintf("the aborted record at offset %d, but not its transaction", base)
		case outcome == logmodel.Committed && isListed && f.offset >= r.Partition.Cleaned.To:
			return fmt.Sprintf("an aborted transaction that hides the committed record at offset "+
				"%d",
				base)
		}
	}
	return ""
}

// outcomeAt is how the log ends the transaction of the batch in a slot.
func outcomeAt(r *logmodel.Replica, i int) logmodel.Outcome {
	for producer := r.At(i).Producer; i < len(r.Slots); i++ {
		if b := r.At(i); b.Producer == producer && b.Marker != logmodel.Open {
			return b.Marker
		}
	}
	return logmodel.Open
}

// FetchedWithin compares a response's size with max_bytes and partition_max_bytes. Its first batch
// may exceed them (KIP-74), and does not count for max_bytes.
func (c *Checker) FetchedWithin(
	broker int32, resp *kmsg.FetchResponse, maxBytes, partitionMaxBytes int, now scheduler.Instant,
) {
	if c.remote == nil {
		return
	}
	check := c.ledger.Compare(judge.I42)
	total, first := 0, 0
	for i := range resp.Topics {
		for j := range resp.Topics[i].Partitions {
			batches, limit := resp.Topics[i].Partitions[j].RecordBatches, partitionMaxBytes
			if total == 0 {
				first = firstBatchSize(batches)
				limit = max(limit, first)
			}
			if total += len(batches); len(batches) > limit || total-first > maxBytes {
				c.Now = now
				check.Fail("P13", respondedBefore(broker, now),
					"broker %d returned %d bytes of records, %d of them for one partition, "+
						"though the request allowed %d and %d",
					broker, total, len(batches), maxBytes, partitionMaxBytes)
				return
			}
		}
	}
}

func firstBatchSize(batches []byte) int {
	for _, b := range oracle.Batches(batches) {
		return len(b)
	}
	return 0
}
