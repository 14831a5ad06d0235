package idempotence

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I8: in a log, the batches of an idempotent producer follow each other without a gap and none
// comes twice (P5), also where what came before has left the log with retention; and what a log
// remembers of its producers is what its batches say. A leader knows a producer since its own log
// was begun and until the producer has expired, no longer: see noteUnknownProducer.

// checkSequence compares a batch with the same producer's batch before it in the log.
func (c *Checker) checkSequence(r *logmodel.Replica, _ *event.Event) {
	slot := len(r.Slots) - 1
	b, before := r.At(slot), r.Slots[slot].Previous
	if b.Sequence < 0 {
		return
	}
	isWriter := r.Role == logmodel.Leading && r.Epoch == b.Epoch
	if before < 0 {
		if isWriter {
			noteUnknownProducer(r.Partition, b, r.Partition.Start)
		}
		return
	}
	a := r.At(int(before))
	want := nextSequence(a, b)
	check := c.ledger.Compare(judge.I8)
	switch {
	case a.LastSequence < 0, b.ProducerEpoch >= a.ProducerEpoch && b.Sequence == want:
		if isWriter && (a.Repeats || r.Partition.HasForgotten && c.repeats(r, slot)) {
			noteRepetition(r.Partition, b, b.Base)
		}
		return
	case c.mayHaveExpired(r, a):
		if isWriter {
			b.AfterExpiry, r.Partition.HasForgotten = true, true
			noteUnknownProducer(r.Partition, b, b.Base)
		}
		return
	case !isWriter && check.Waives(judge.ProducerExpired, b.AfterExpiry):
		return // by its leader's clock
	case check.Waives(judge.ProducerUnknown, b.Stranger && (a.Gone || a.Next <= r.Partition.Start)):
		// its leader's log was begun after a, or compaction had taken all of the producer from it,
		// and a truncation what came later
		return
	case !isWriter && check.Waives(judge.BatchCompacted, tookBetween(r.Partition, a, b)):
		return // a follower copies its leader's gaps
	case check.Waives(judge.ProducerUnknown, tookBetween(r.Partition, a, b)):
		return
	case check.Waives(judge.BatchCompacted,
		b.ProducerEpoch >= a.ProducerEpoch && b.Sequence > want && hasLostSuccessors(r.Partition, a)):
		return
	}
	name := logmodel.RecordName(r.Partition.ID, b.Base)
	switch {
	case b.ProducerEpoch < a.ProducerEpoch:
		check.Fail("P5", c.Did(r.Node.ID, "appended it"),
			"record %s on broker %d is of producer epoch %d, after epoch %d of the same producer "+
				"at %d",
			name, r.Node.ID, b.ProducerEpoch, a.ProducerEpoch, a.Base)
	case b.ProducerEpoch == a.ProducerEpoch && c.repeats(r, slot):
		check.Fail("P5", c.Did(r.Node.ID, "appended it"),
			"record %s on broker %d repeats sequence %d of its producer, which the log has already",
			name, r.Node.ID, b.Sequence)
	default:
		check.Fail("P5", c.Did(r.Node.ID, "appended it"),
			"record %s on broker %d has sequence %d where its producer's next is %d", name,
			r.Node.ID, b.Sequence, want)
	}
}

// hasLostSuccessors reports whether a replica may have compacted a batch away, and then lost the
// records that had superseded it.
func hasLostSuccessors(p *logmodel.Partition, a *logmodel.Batch) bool {
	isLater := func(lost logmodel.OffsetRange) bool { return lost.To > a.Next }
	return a.Next <= p.Cleaned.To && slices.ContainsFunc(p.Committed.Lost.Offsets, isLater)
}

// noteUnknownProducer notes that a leader took a batch of a producer of which it knew nothing: the
// producer had expired, or the leader's log was begun after all that the producer had written, when
// that had gone with retention (a replica that is new, or was away for so long that it had to start
// over). Kafka's knows nothing then either, and takes any sequence, also that of a batch which lies
// below an offset already.
func noteUnknownProducer(p *logmodel.Partition, b *logmodel.Batch, below int64) {
	b.Stranger = true
	noteRepetition(p, b, below)
}

// noteRepetition notes that a batch is written a second time if one below an offset has its
// sequence.
func noteRepetition(p *logmodel.Partition, b *logmodel.Batch, below int64) {
	b.Repeats = slices.ContainsFunc(p.Batches, func(a logmodel.Batch) bool {
		return a.Next <= below && a.Producer == b.Producer && a.ProducerEpoch == b.ProducerEpoch &&
			a.Sequence == b.Sequence
	})
	if b.Repeats {
		p.Repeated = append(p.Repeated, logmodel.OffsetRange{From: b.Base, To: b.Next})
	}
}

// nextSequence is what the batch b of a producer must begin with after a.
func nextSequence(a, b *logmodel.Batch) int32 {
	if a.ProducerEpoch != b.ProducerEpoch {
		return 0
	}
	return sequenceAfter(a)
}

// sequenceAfter is the sequence of the batch that follows one in the same producer epoch.
func sequenceAfter(b *logmodel.Batch) int32 {
	if b.LastSequence == math.MaxInt32 {
		return 0
	}
	return b.LastSequence + 1
}

// repeats reports whether the log has an earlier batch of the same producer, epoch and sequence.
func (c *Checker) repeats(r *logmodel.Replica, slot int) bool {
	b := r.At(slot)
	for i := r.Slots[slot].Previous; i >= int32(r.First); i = r.Slots[i].Previous {
		a := r.At(int(i))
		if a.ProducerEpoch != b.ProducerEpoch {
			return false
		}
		if a.Sequence == b.Sequence {
			return true
		}
	}
	return false
}

// checkProducerState compares what a log knows of its producers with its batches. While a log reads
// its producers back it knows none, so that is accepted unless it must be settled.
func (c *Checker) checkProducerState(r *logmodel.Replica, log inspect.Replica, settled bool) {
	states := log.Producers()
	if r.Partition == c.Metadata || len(states) == 0 && !settled {
		return
	}
	// With Kafka's defaults a single replica serves its producers without a corrupt batch.
	stored, isLog := log.(*storage.Log)
	if isLog && !c.Promises.HasOwnDefaults && len(stored.CorruptRanges()) > 0 &&
		c.ledger.WaivesFor(judge.I8, judge.FileCorrupt, r.Harm(harm.Corrupts, harm.Ever)) {
		return
	}
	known := 0
	for i := range states {
		dense, ok := c.Producers[states[i].ProducerID]
		if !ok || int(dense) >= len(r.LastOf) || r.LastOf[dense] < int32(r.First) {
			continue // its batches went with the start of the log
		}
		if c.isLiving(r, r.LastOf[dense]) {
			known++
		}
		c.compareProducer(r, &states[i], r.LastOf[dense])
	}
	check := c.ledger.Compare(judge.I8)
	if living := c.livingProducers(r); known < living {
		check.Fail("P5", c.causeOfProducers(r), "broker %d has state for %d of the %d "+
			"producers that wrote to %s", r.Node.ID, known, living, r.Partition.ID)
	}
}

// livingProducers is how many producers a log must know.
func (c *Checker) livingProducers(r *logmodel.Replica) (n int) {
	for _, last := range r.LastOf {
		if c.isLiving(r, last) {
			n++
		}
	}
	return n
}

// isLiving reports whether a producer whose last batch is in a slot has not expired. Compaction may
// have taken all of it before a truncation took what came after, and then the log need not know it.
func (c *Checker) isLiving(r *logmodel.Replica, last int32) bool {
	for last >= int32(r.First) && r.Slots[last].Gone {
		last = r.Slots[last].Previous
	}
	return last >= int32(r.First) && !c.mayHaveExpired(r, r.At(int(last)))
}

// mayHaveExpired reports whether a log may have forgotten a producer since one of its batches.
func (c *Checker) mayHaveExpired(r *logmodel.Replica, b *logmodel.Batch) bool {
	isOld := c.MayHaveExpired(r.Node.ID, b.MaxTimestamp, b.AppendedAt)
	return c.ledger.Waives(judge.I8, judge.ProducerExpired, isOld)
}

// rememberedBatches is how many of a producer's last batches a broker knows again.
const rememberedBatches = 5

// Awaits reports whether a broker leads a partition and must take a batch when it is sent: it has
// it among the last of its producer and knows it again, or the batch follows the last of them. The
// leader epoch tells one leadership from the next.
func (c *Checker) Awaits(
	broker int32, id event.Partition, producerID int64, producerEpoch int16, sequence int32,
) (epoch int32, yes bool) {
	r := c.Find(broker, c.Intern(id))
	dense, known := c.Producers[producerID]
	if r == nil || r.Role != logmodel.Leading || !known || int(dense) >= len(r.LastOf) {
		return none, false
	}
	slot := r.LastOf[dense]
	for i := range rememberedBatches {
		if slot < int32(r.First) {
			break
		}
		b := r.At(int(slot))
		if b.ProducerEpoch != producerEpoch || c.mayHaveExpired(r, b) {
			break
		}
		if b.Sequence == sequence || i == 0 && !r.Slots[slot].Gone && sequence == sequenceAfter(b) {
			return r.Epoch, true
		}
		slot = r.Slots[slot].Previous
	}
	return none, false
}

// Refused says that a broker refused a batch that it had to take, both when it was sent and when it
// was answered.
func (c *Checker) Refused(
	broker int32, id event.Partition, sequence int32, why string,
) (found judge.Violation) {
	l := c.ledger.To(func(v judge.Violation) { found = v })
	l.Compare(judge.I8).Fail("P5", c.Did(broker, "answered"), "broker %d rejected sequence %d "+
		"(%s), which is among the last %d batches of its producer in %s, or follows them",
		broker, sequence, why, rememberedBatches, id)
	found.Seq = c.Seq
	return found
}

// compareProducer walks a producer's remembered batches and its batches in the log, from the last
// one back.
func (c *Checker) compareProducer(r *logmodel.Replica, p *storage.ProducerState, last int32) {
	for r.Slots[last].Gone && !knowsBatch(p, r.At(int(last))) &&
		r.Slots[last].Previous >= int32(r.First) {
		last = r.Slots[last].Previous // compaction took it before what came after it was truncated
	}
	if r.Slots[last].Gone && precedes(p, r.At(int(last))) {
		return // the replica never saw that batch, and the earlier ones are below its log start
	}
	check := c.ledger.Compare(judge.I8)
	if b := r.At(int(last)); b.ProducerEpoch != p.Epoch {
		if b.ProducerEpoch < p.Epoch &&
			check.Waives(judge.BatchCompacted, tookOfEpoch(r.Partition, b, p.Epoch)) {
			return // a snapshot has it still
		}
		check.Fail("P5", c.causeOfProducers(r), "broker %d has producer %d of %s in epoch "+
			"%d; its last batch, at %d, has %d",
			r.Node.ID, p.ProducerID, r.Partition.ID, p.Epoch, b.Base, b.ProducerEpoch)
		return
	}
	batches := p.Batches()
	slot := last
	for i := len(batches) - 1; i >= 0 && slot >= int32(r.First); i-- {
		for r.Slots[slot].Gone && batches[i].LastOffset < r.At(int(slot)).Base &&
			r.Slots[slot].Previous >= int32(r.First) {
			slot = r.Slots[slot].Previous // compaction took it before the log was opened
		}
		b := r.At(int(slot))
		if b.Control || b.ProducerEpoch != p.Epoch {
			return
		}
		if r.Slots[slot].Gone && batches[i].LastOffset < b.Base {
			return // the replica never saw b, and the earlier batches are below its log start
		}
		if m := batches[i]; m.LastOffset >= b.Next && m.LastOffset < r.Partition.Cleaned.To {
			// compaction took it, when a later one was in the log that was lost since: a snapshot
			// has it still
			continue
		}
		check := c.ledger.Compare(judge.I8)
		if m := batches[i]; m.LastSequence != b.LastSequence || m.LastOffset != b.Next-1 ||
			b.Sequence >= 0 && m.FirstSequence() != b.Sequence { // a coordinator's have none
			check.Fail("P5", c.causeOfProducers(r),
				"broker %d has cached sequences %d to %d of producer %d at offset %d of %s; its "+
					"log has %d to %d at %d",
				r.Node.ID, m.FirstSequence(), m.LastSequence, p.ProducerID, m.LastOffset,
				r.Partition.ID, b.Sequence, b.LastSequence, b.Next-1)
			return
		}
		slot = r.Slots[slot].Previous
	}
	if check := c.ledger.Compare(judge.I8); len(batches) == 0 && !r.At(int(last)).Control {
		check.Fail("P5", c.causeOfProducers(r), "broker %d lost the cached batches of "+
			"producer %d of %s", r.Node.ID, p.ProducerID, r.Partition.ID)
	}
}

// precedes reports whether a producer's state has nothing of a batch or of a later one.
func precedes(p *storage.ProducerState, b *logmodel.Batch) bool {
	cached := p.Batches()
	return p.Epoch <= b.ProducerEpoch &&
		(len(cached) == 0 || cached[len(cached)-1].LastOffset < b.Base)
}

// knowsBatch reports whether a producer's state may be that after a batch of it.
func knowsBatch(p *storage.ProducerState, b *logmodel.Batch) bool {
	return p.Epoch == b.ProducerEpoch &&
		(b.Control || slices.ContainsFunc(p.Batches(), func(m storage.ProducerBatch) bool {
			return m.LastOffset == b.Next-1
		}))
}

// causeOfProducers is what a log's memory of its producers was taken from last: an opened log reads
// it from a snapshot and its batches, one that was truncated goes back to one.
func (c *Checker) causeOfProducers(r *logmodel.Replica) string {
	for i := len(r.Partition.Removals) - 1; i >= 0; i-- {
		if m := &r.Partition.Removals[i]; m.Node == r.Node.ID && m.T > r.OpenedAt {
			return m.String()
		}
	}
	return fmt.Sprintf("broker %d opened the log at %s", r.Node.ID, judge.Seconds(r.OpenedAt))
}

// tookBetween reports whether compaction took a batch of the same producer that lay between two.
func tookBetween(p *logmodel.Partition, a, b *logmodel.Batch) bool {
	return slices.ContainsFunc(p.Batches, func(x logmodel.Batch) bool {
		return x.Gone && x.Producer == b.Producer && a.Next <= x.Base && x.Next <= b.Base
	})
}

// tookOfEpoch reports whether compaction took a batch of a producer, after one, of a later epoch.
func tookOfEpoch(p *logmodel.Partition, after *logmodel.Batch, epoch int16) bool {
	return slices.ContainsFunc(p.Batches, func(x logmodel.Batch) bool {
		return x.Gone && x.Producer == after.Producer && x.ProducerEpoch == epoch &&
			x.Base >= after.Next
	})
}
