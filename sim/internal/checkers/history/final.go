package history

import (
	"fmt"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// Judge judges the history: by itself (workload.go), and against the final leaders' logs, which are
// read from their disks. A partition without a leader is not compared: Liveness tells of it.
func (h *History) Judge(now scheduler.Instant) []judge.Violation {
	for i := range h.partitions {
		h.judgeWorkload(i, now)
		h.judgeFinal(i, now)
	}
	h.judgeOutcomes()
	h.judgeCopies(now)
	h.countCycles()
	return h.Found()
}

// finalLog is the records of a partition's last leader.
type finalLog struct {
	known  bool
	leader int32
	start  int64     // the log's start
	values []value   // by offset - start
	places [][]int64 // by producer: by counter, the offset of its last copy; none
	// by producer: the highest counter so far, without repetitions that the leader could not detect
	newest []int64
	latest []int64 // by producer: the highest counter so far
}

func (f *finalLog) at(offset int64) value {
	if i := offset - f.start; i >= 0 && i < int64(len(f.values)) {
		return f.values[i]
	}
	return value{lane: none}
}

// judgeFinal looks in the final log for acknowledged records that are not there (P1), idempotent
// producers' duplicates and reorder (P5), and records that were read and are gone, or that a
// consumer passed over (P3).
func (h *History) judgeFinal(partition int, now scheduler.Instant) {
	if h.model == nil {
		return
	}
	f := h.readFinal(partition, now)
	if !f.known {
		return
	}
	for producer := range h.producers {
		for i := range h.lanes[h.laneOf(producer, partition)].batches {
			h.judgeSent(&f, producer, partition, &h.lanes[h.laneOf(producer, partition)].batches[i],
				now)
		}
	}
	h.judgeReads(&f, partition, now)
	noneIsLost := func(int64) bool { return false }
	h.judgePassed(partition, f.start, f.start+int64(len(f.values)), f.at, noneIsLost, now)
}

// readFinal reads the log of the partition's leader; known is false if there is none.
func (h *History) readFinal(partition int, now scheduler.Instant) (f finalLog) {
	c := h.model
	img := c.NewestImage()
	if img == nil {
		return f
	}
	reg := img.Partition(h.partitions[partition].id)
	if reg == nil || reg.Leader < 0 {
		return f
	}
	log := c.Inspector.Replica(reg.Leader, h.partitions[partition].id)
	r := c.Find(reg.Leader, c.Intern(h.partitions[partition].id))
	if log == nil || r == nil ||
		h.ledger.Waives(judge.H1, judge.FilesChanging, c.IsBeingReplaced(r)) {
		return f
	}
	f = h.newFinal(partition, reg.Leader, log.LogStartOffset())
	var scratch record.Scratch
	take := func(b record.Batch) {
		if !b.IsControl() && b.NextOffset() > f.start {
			h.takeBatch(&f, partition, b, &scratch, now)
		}
	}
	r.WalkRemote(func(b oracle.Batch) { take(record.Batch(b)) })
	c.WalkLog(r, c.Inspector.File, func(b record.Batch) {
		if r.LocalStart <= r.LogStart || b.NextOffset() > r.LocalStart {
			take(b)
		}
	})
	return f
}

func (h *History) newFinal(partition int, leader int32, start int64) finalLog {
	f := finalLog{
		known: true, leader: leader, start: start, places: make([][]int64, len(h.producers)),
		newest: make([]int64, len(h.producers)), latest: make([]int64, len(h.producers)),
	}
	for producer := range h.producers {
		places := make([]int64, len(h.lanes[h.laneOf(producer, partition)].seen))
		for i := range places {
			places[i] = none
		}
		f.places[producer] = places
	}
	return f
}

func (h *History) takeBatch(
	f *finalLog, partition int, b record.Batch, scratch *record.Scratch, now scheduler.Instant,
) {
	err := b.Each(scratch, func(r record.Record) error {
		offset := b.BaseOffset() + int64(r.OffsetDelta)
		producer, at, counter, ok := ParseValue(ValueOf(r))
		if !ok || at != partition || producer >= len(h.producers) ||
			counter >= int64(len(f.places[producer])) {
			h.ledger.Compare(judge.I2).At(now).Fail("P3", f.found(now),
				"leader %d's log has a record at %s that was never sent", f.leader,
				h.record(partition, offset))
			return nil
		}
		if offset >= f.start {
			h.take(f, partition, offset, producer, counter, now)
		}
		return nil
	})
	if err != nil {
		h.ledger.Compare(judge.I13).At(now).Fail("P8", f.found(now),
			"leader %d's log has records at %s that cannot be read: %v", f.leader,
			h.record(partition, b.BaseOffset()), err)
	}
}

// take puts a record of the final log in its place. An idempotent producer's come once, in the
// order it made them.
func (h *History) take(
	f *finalLog, partition int, offset int64, producer int, counter int64, now scheduler.Instant,
) {
	for int64(len(f.values)) <= offset-f.start {
		f.values = append(logmodel.WithRoom(f.values), value{lane: none})
	}
	f.values[offset-f.start] = value{lane: int32(h.laneOf(producer, partition)), counter: counter}
	places := f.places[producer]
	before := places[counter]
	places[counter] = offset
	h.countRepeats(f, producer, counter, before)
	if !h.producers[producer].Idempotent {
		return
	}
	wrong := before >= 0 || counter < f.newest[producer]
	if h.isRepeated(partition, offset, before) &&
		(!wrong || h.ledger.Waives(judge.I8, judge.BatchRepeated, true)) {
		return
	}
	switch {
	case before >= 0:
		h.ledger.Compare(judge.I8).At(now).Fail("P5", f.found(now),
			"record %s is a duplicate of %s (record %d of idempotent producer %d)",
			h.record(partition, offset), h.record(partition, before), counter, producer)
	case counter < f.newest[producer] &&
		!h.mayBeLate(judge.I8, partition, places[f.newest[producer]], offset):
		h.ledger.Compare(judge.I8).At(now).Fail("P5", f.found(now),
			"record %s (record %d of idempotent producer %d) comes after its record %d at %s",
			h.record(partition, offset), counter, producer, f.newest[producer],
			h.record(partition, places[f.newest[producer]]))
	}
	f.newest[producer] = max(f.newest[producer], counter)
}

// countRepeats counts what comes twice or late, which a producer that is not idempotent may do.
func (h *History) countRepeats(f *finalLog, producer int, counter, before int64) {
	switch {
	case before >= 0:
		h.repeatedBy[producer]++
	case counter < f.latest[producer]:
		h.reorderedBy[producer]++
	}
	f.latest[producer] = max(f.latest[producer], counter)
}

// judgeSent looks for an acknowledged batch.
func (h *History) judgeSent(f *finalLog, producer, partition int, b *sent, now scheduler.Instant) {
	if b.fate != acked {
		return
	}
	check := h.ledger.Compare(judge.H1)
	lost, first := int64(0), int64(none)
	for i := range int64(b.count) {
		at := f.places[producer][b.first+i]
		there := at >= 0 ||
			b.offset < 0 && check.Waives(judge.BatchCompacted, h.isCompacted(partition))
		if b.offset >= 0 {
			there = b.offset+i < f.start || h.isSuperseded(partition, b.offset+i) ||
				f.at(b.offset+i) == value{lane: int32(h.laneOf(producer, partition)),
					counter: b.first + i}
		}
		if !there {
			lost++
			if first < 0 {
				first = i
			}
		}
	}
	if lost > 0 {
		h.judgeLost(check, f, producer, partition, b, first, lost, now)
	}
}

// judgeLost decides what it means that records of an acknowledged batch are gone, the first of them
// the first-th.
func (h *History) judgeLost(
	check judge.Comparison, f *finalLog, producer, partition int, b *sent, first, lost int64,
	now scheduler.Instant,
) {
	if acks := h.producers[producer].Acks; acks != -1 {
		h.lose(producer, lost)
		x := judge.AcksLeader
		if acks == 0 {
			x = judge.AcksNone
		}
		if h.ledger.Waives(judge.I1, x, true) {
			h.losses = logmodel.AddLoss(h.losses, x, lost)
			return
		}
	}
	offset := b.offset
	if offset >= 0 {
		offset += first
	} else if check.Waives(judge.Retained, f.start > 0) {
		return // it may have gone with the start of the log
	}
	h.lose(producer, lost)
	x, cause := h.whyGone(partition, offset, b.batch)
	if x == judge.NoWaiver &&
		h.ledger.Waives(judge.H1, judge.EpochForgotten, b.txn >= 0 && h.decisionsLost(producer)) {
		x = judge.EpochForgotten
	}
	if x != judge.NoWaiver {
		h.losses = logmodel.AddLoss(h.losses, x, lost)
		return
	}
	if cause == "" {
		cause = f.found(now)
	}
	check.As(judge.I1).At(now).Fail(h.promiseOf(partition), cause,
		"record %s (%s) is missing from leader %d's log%s", h.record(partition, offset),
		h.ackText(producer, b), f.leader, h.inPlaceOf(f, offset))
}

// inPlaceOf names the record that the final log has at the offset of a missing one, if it has any.
func (h *History) inPlaceOf(f *finalLog, offset int64) string {
	if other := f.at(offset); other.lane >= 0 {
		return ", which has " + h.valueName(other) + " at that offset"
	}
	return ""
}

// found is the first cause where nothing but the final log is known.
func (f *finalLog) found(now scheduler.Instant) string {
	return fmt.Sprintf("leader %d had this log before %s", f.leader, judge.Seconds(now))
}

func (h *History) lose(producer int, records int64) {
	h.counts.Lost += records
	h.lostBy[producer] += records
}

func (h *History) promiseOf(partition int) string {
	if h.model == nil {
		return "P1"
	}
	return h.model.Intern(h.partitions[partition].id).Topic.Promise()
}

// whyGone is the excuse, taken, for that a record is gone, or the first cause of that it is.
func (h *History) whyGone(partition int, offset int64, id int32) (x judge.Waiver, cause string) {
	if h.model == nil {
		return judge.NoWaiver, ""
	}
	p := h.model.Intern(h.partitions[partition].id)
	if offset >= 0 {
		if x = p.ExpectedLoss(offset); h.ledger.Waives(judge.H1, x, true) {
			return x, ""
		}
		if h.ledger.Waives(judge.H1, judge.Compacted, p.IsSuperseded(offset)) {
			return judge.Compacted, ""
		}
	}
	if id >= 0 && int(id) < len(p.Batches) {
		cause = h.model.CauseOfRemoval(p, id)
	}
	return judge.NoWaiver, cause
}

// isSuperseded reports whether a record may be gone because a later one has its key.
func (h *History) isSuperseded(partition int, offset int64) bool {
	return h.model != nil && h.model.Intern(h.partitions[partition].id).IsSuperseded(offset)
}

// isCompacted reports whether a partition's records may be so.
func (h *History) isCompacted(partition int) bool {
	return h.model.Intern(h.partitions[partition].id).Cleaned.To > 0
}

// judgeReads: what was read is committed, so it is still there.
func (h *History) judgeReads(f *finalLog, partition int, now scheduler.Instant) {
	for i, v := range h.partitions[partition].read {
		offset := int64(i)
		if v.lane < 0 || offset < f.start {
			continue
		}
		check := h.ledger.Compare(judge.H1)
		if at := f.at(offset); at.lane == v.lane && at.counter == v.counter {
			continue
		}
		if x, cause := h.whyGone(partition, offset, none); x == judge.NoWaiver {
			if cause == "" {
				cause = f.found(now)
			}
			check.As(judge.I1).At(now).Fail("P3", cause,
				"record %s was read as %s, and is missing from leader %d's log%s",
				h.record(partition, offset), h.valueName(v), f.leader, h.inPlaceOf(f, offset))
			return
		}
	}
}

// Liveness returns what clients still wait for, some time after the heal (P9): sends without an
// answer, consumers that are not at the end.
func (h *History) Liveness(now scheduler.Instant) []judge.Violation {
	for i := range h.lanes {
		h.checkAnswered(i, now)
	}
	for i := range h.pollers {
		h.checkAtEnd(i, now)
	}
	h.checkSeen(now)
	return h.Found()
}

func (h *History) checkAnswered(i int, now scheduler.Instant) {
	for _, b := range h.lanes[i].batches {
		if b.fate == pending {
			h.ledger.Compare(judge.LV).At(now).Fail("P9", ackedAt(i/len(h.partitions), &b),
				"record %d of producer %d to %s, produced at %s, is not acknowledged", b.first,
				i/len(h.partitions), h.partitions[i%len(h.partitions)].id, judge.Seconds(b.t))
			return
		}
	}
}

func (h *History) checkAtEnd(i int, now scheduler.Instant) {
	if h.model == nil {
		return
	}
	id := h.partitions[i%len(h.partitions)].id
	img := h.model.NewestImage()
	if img == nil {
		return
	}
	reg := img.Partition(id)
	if reg == nil || reg.Leader < 0 {
		return
	}
	log := h.model.Inspector.Replica(reg.Leader, id)
	if log == nil {
		return
	}
	at := max(h.pollers[i].position, h.pollers[i].passed, 0)
	waits := !h.uncommitted[i/len(h.partitions)] && log.LastStableOffset() < log.HighWatermark()
	mayHang := waits && h.model.MayHangIn(h.model.Intern(id))
	isAtEnd := at >= log.LogEndOffset() || h.model.EndsWithGap(reg.Leader, id, at)
	if !isAtEnd && !h.ledger.Waives(judge.LV, judge.TransactionHangs, mayHang) {
		h.ledger.Compare(judge.LV).At(now).Fail("P9",
			fmt.Sprintf("consumer %d was at that offset before %s", i/len(h.partitions),
				judge.Seconds(now)),
			"consumer %d is at %d of %s, which ends at %d", i/len(h.partitions), at, id,
			log.LogEndOffset())
	}
}
