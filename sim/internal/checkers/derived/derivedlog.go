package derived

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I25: the offset, time and transaction indexes of a segment, in memory and in their files, and the
// leader epoch checkpoint agree with the segment's bytes (P3, P6).
//
// I26: the producer state in memory, and each producer snapshot, is the result of replaying the log
// up to there (P5).

// indexedLog is the part of *storage.Log that I25 and I26 read.
type indexedLog interface {
	inspect.Replica
	IsOnline() bool
	IsIdle() bool
	HasDeferredEpochs() bool
	Indexes(from int64, most int) []storage.SegmentIndexes
}

// derivedLog is the rebuild of one node's log of a partition.
type derivedLog struct {
	node int32
	id   event.Partition
	dir  string
	open indexedLog // nil: to be looked up

	dueFrom int64  // the segments from this offset on are to be checked; notDue: none
	act     string // what made them due
	actedAt scheduler.Instant

	changes     int               // rolls and compactions since the replay began
	producers   *oracle.Producers // nil: the replay begins again
	next        int64             // the replay has all batches below this offset
	compactedTo int64             // below it, a cleaner may have removed batches from this log
	openedEnd   int64             // a crash may have torn the producer snapshots up to here
}

func (l *derivedLog) await(from int64, act string, now scheduler.Instant) {
	if l.dueFrom == notDue {
		l.act, l.actedAt = act, now
	}
	l.dueFrom = min(l.dueFrom, from)
}

// sample is await for some of the rolls and compactions.
func (l *derivedLog) sample(from int64, act string, now scheduler.Instant) {
	if l.changes++; l.changes <= firstChanges || l.changes%changeEvery == 0 {
		l.await(from, act, now)
	}
}

// restart discards the replay, as the log has discarded its own state.
func (l *derivedLog) restart(act string, now scheduler.Instant) {
	l.producers, l.dueFrom, l.changes = nil, notDue, 0
	l.await(0, act, now)
}

// difference is a piece of derived state that disagrees with its rebuild.
type difference struct {
	checker judge.ID
	promise string
	piece   string
	err     error
	files   []string // the indexes or the producer snapshot that the piece is read from
}

func differs(checker judge.ID, promise, piece string, err error) *difference {
	if err == nil {
		return nil
	}
	return &difference{checker: checker, promise: promise, piece: piece, err: err}
}

// in names the files of a difference.
func (d *difference) in(p *logmodel.Partition, offset int64, suffixes ...string) *difference {
	for _, suffix := range suffixes {
		d.files = append(d.files, p.SegmentFile(offset, suffix))
	}
	return d
}

// logCheck is one comparison of an idle log with its files.
type logCheck struct {
	*derivedLog
	model     *logmodel.Cluster
	partition *logmodel.Partition
	ledger    *judge.Ledger
	topicID   [16]byte
	segments  []oracle.Segment
	// isCorrupt: the broker has found the segment that differs corrupt, or suspects it.
	isCorrupt bool
	snapshots []int64 // the offsets of the producer snapshots that are still to be compared
}

func (d *Derived) checkLog(l *derivedLog) {
	p := d.model.Intern(l.id)
	l.compactedTo = max(l.compactedTo, p.RepairedFrom)
	c := logCheck{
		derivedLog: l, model: d.model, partition: p, ledger: d.ledger, topicID: l.open.TopicID(),
	}
	found := c.run()
	l.dueFrom = notDue
	if found == nil {
		return
	}
	l.producers = nil
	if d.ledger.WaivesFor(found.checker, judge.FileDamaged, c.damage(found)) {
		return
	}
	if d.ledger.WaivesFor(found.checker, judge.FileCorrupt, c.corruption()) {
		return
	}
	d.ledger.Compare(found.checker).Fail(found.promise,
		fmt.Sprintf("broker %d %s at %s", l.node, l.act, judge.Seconds(l.actedAt)),
		"the %s of %s on broker %d %v", found.piece, l.id, l.node, found.err)
}

// damage returns the damaged file behind a difference, or nil. A broker need not repair an index or
// a producer snapshot that it does not read, so those count for the rest of the run.
func (c *logCheck) damage(found *difference) *harm.Harm {
	h := c.model.Harms.Covering(harm.Damages, harm.Dir(c.node, c.dir), harm.Now)
	for _, name := range found.files {
		h = cmp.Or(h, c.model.Harms.OfFile(harm.DamagedFile, c.node, name))
	}
	return h
}

// corruption returns the harm for which a segment has wrong bytes, or the broker suspects it, or
// nil. A broker also suspects the segments next to corrupt records, so the offsets do not count.
func (c *logCheck) corruption() *harm.Harm {
	var kinds harm.Kind
	if slices.ContainsFunc(c.segments, oracle.Segment.IsCorrupt) {
		kinds = harm.Corrupts
	} else if c.isCorrupt {
		kinds = harm.Corrupt
	}
	return c.model.Harms.Covering(kinds, harm.Dir(c.node, c.dir), harm.Ever)
}

func (c *logCheck) run() *difference {
	all := c.open.Indexes(min(c.dueFrom, c.next), mostSegments)
	isRestart := c.producers == nil
	// The replay cannot continue over batches that were deleted, compacted or left out.
	if from := max(all[0].BaseOffset, c.compactedTo); isRestart || c.next < from {
		c.producers, c.next = oracle.NewProducers(from), from
	}
	if isRestart {
		c.listSnapshots()
	} else {
		c.findSnapshots(all)
	}
	for i := range all {
		end := int64(math.MaxInt64)
		if i+1 < len(all) {
			end = all[i+1].BaseOffset
		}
		segment := oracle.Segment{
			BaseOffset: all[i].BaseOffset, Bytes: c.file(all[i].BaseOffset, ".log"),
		}
		c.segments = append(c.segments, segment)
		if found := c.checkSegment(segment, &all[i], end); found != nil {
			c.isCorrupt = all[i].MayBeCorrupt
			return found
		}
	}
	c.next = max(c.next, c.open.LogEndOffset())
	if found := c.checkProducers(); found != nil {
		return found
	}
	// A truncation leaves the batches that lie within a corrupt range to the repair.
	c.isCorrupt = slices.ContainsFunc(all, func(x storage.SegmentIndexes) bool {
		return x.MayBeCorrupt
	})
	return c.checkEpochCheckpoint()
}

func (c *logCheck) file(offset int64, suffix string) []byte {
	return c.model.Inspector.File(c.node, c.topicID, c.partition.SegmentFile(offset, suffix))
}

// listSnapshots finds the producer snapshots that the replay has yet to pass.
func (c *logCheck) listSnapshots() {
	for _, name := range slices.Backward(c.model.Inspector.Files(c.node, c.topicID, c.dir)) {
		digits, isSnapshot := strings.CutSuffix(name[len(c.dir):], ".snapshot")
		if !isSnapshot {
			continue
		}
		offset, err := strconv.ParseInt(digits, 10, 64)
		if err != nil || offset < c.next {
			break
		}
		c.snapshots = append(c.snapshots, offset)
	}
	slices.Reverse(c.snapshots)
}

// findSnapshots is a cheaper listSnapshots for a log that has only rolled since its last check.
func (c *logCheck) findSnapshots(segments []storage.SegmentIndexes) {
	for i := range segments {
		if base := segments[i].BaseOffset; base >= c.next && c.file(base, ".snapshot") != nil {
			c.snapshots = append(c.snapshots, base)
		}
	}
}

// checkSegment checks the indexes of a segment that ends at end, and replays its new batches.
func (c *logCheck) checkSegment(
	g oracle.Segment, x *storage.SegmentIndexes, end int64,
) *difference {
	c.ledger.Compare(judge.I25) // checkLog reports the first difference
	if found := c.checkIndexes(g, x); found != nil {
		return found.in(c.partition, g.BaseOffset, ".index", ".timeindex")
	}
	aborts, from := c.producers.NewAborts(c.next), c.next
	for ; len(c.snapshots) > 0 && c.snapshots[0] <= end; c.snapshots = c.snapshots[1:] {
		c.producers.Replay(g, from, c.snapshots[0], &aborts)
		from = c.snapshots[0]
		if found := c.checkProducerSnapshot(from); found != nil {
			return found.in(c.partition, from, ".snapshot")
		}
	}
	c.producers.Replay(g, from, end, &aborts)
	err := aborts.CheckTxnIndex(x.Aborted)
	if err == nil && g.BaseOffset < c.compactedTo {
		repairedFrom := min(c.partition.RepairedFrom, c.open.LogStartOffset())
		err = g.CheckCompactedTxnIndex(x.Aborted, repairedFrom)
	}
	if err == nil && !bytes.Equal(x.Aborted, c.file(g.BaseOffset, ".txnindex")) {
		err = fmt.Errorf("differs between memory and the file of segment %d", g.BaseOffset)
	}
	return differs(judge.I25, "P6", "transaction index", err)
}

// checkIndexes ignores the index files of the active segment: the log writes them when it rolls or
// closes, and rebuilds them after a crash.
func (c *logCheck) checkIndexes(g oracle.Segment, x *storage.SegmentIndexes) *difference {
	var piece string
	var err error
	check := func(what string, result error) {
		if err == nil && result != nil {
			piece, err = fmt.Sprintf("%s %d", what, g.BaseOffset), result
		}
	}
	if size, latest := int64(len(g.Bytes)),
		g.MaxTimestamp(); x.Size != size || x.MaxTimestamp != latest {
		check("segment", fmt.Errorf("has size %d and latest timestamp %d in memory, but %d and %d "+
			"in its file", x.Size, x.MaxTimestamp, size, latest))
	}
	if x.InMemory {
		check("offset index of segment", g.CheckOffsetIndex(x.Offsets))
		check("time index of segment", g.CheckTimeIndex(x.Times, x.IsActive))
	}
	if x.IsActive {
		return differs(judge.I25, "P3", piece, err)
	}
	if file := c.file(g.BaseOffset, ".index"); !x.InMemory || !bytes.Equal(file, x.Offsets) {
		check("offset index file of segment", g.CheckOffsetIndex(file))
	}
	if file := c.file(g.BaseOffset, ".timeindex"); !x.InMemory || !bytes.Equal(file, x.Times) {
		check("time index file of segment", g.CheckTimeIndex(file, false))
	}
	return differs(judge.I25, "P3", piece, err)
}

// checkEpochCheckpoint complements I4, which sees the file only when a restart loads it.
func (c *logCheck) checkEpochCheckpoint() *difference {
	file := c.model.Inspector.File(c.node, c.topicID, c.dir+"leader-epoch-checkpoint")
	err := oracle.CheckEpochCheckpoint(file, c.segments, c.open.LogStartOffset(),
		c.open.HasDeferredEpochs())
	return differs(judge.I25, "P3", "leader epoch checkpoint", err)
}

func (c *logCheck) checkProducerSnapshot(offset int64) *difference {
	var err error
	switch got, ok := oracle.ParseProducerSnapshot(c.file(offset, ".snapshot")); {
	case offset > c.open.LogEndOffset():
		err = fmt.Errorf("lies beyond the log end offset %d", c.open.LogEndOffset())
	case ok:
		err = c.compareProducers(got)
	case !c.ledger.Waives(judge.I26, judge.FileCorrupt, offset <= c.openedEnd):
		err = errors.New("is corrupt")
	}
	if err == nil {
		return nil
	}
	return differs(judge.I26, "P5", fmt.Sprintf("producer snapshot %d", offset), err)
}

func (c *logCheck) checkProducers() *difference {
	states := c.open.Producers()
	got := make([]oracle.Producer, len(states))
	for i := range states {
		p := &states[i]
		got[i] = oracle.Producer{
			ID: p.ProducerID, Epoch: p.Epoch, CoordinatorEpoch: p.CoordinatorEpoch,
			LastTimestamp: p.LastTimestamp, TxnFirstOffset: p.TxnFirstOffset,
			Batches: make([]oracle.ProducerBatch, len(p.Batches())),
		}
		for n, b := range p.Batches() {
			got[i].Batches[n] = oracle.ProducerBatch{
				FirstOffset: b.FirstOffset(), LastOffset: b.LastOffset,
				LastSequence: b.LastSequence,
			}
		}
	}
	return differs(judge.I26, "P5", "producer state", c.compareProducers(got))
}

func (c *logCheck) compareProducers(got []oracle.Producer) error {
	if len(got) > 0 {
		c.ledger.Compare(judge.I26) // checkLog reports the first difference
	}
	return c.producers.Check(got, func(timestamp, offset int64) bool {
		return c.ledger.Waives(judge.I26, judge.ProducerExpired,
			c.model.MayHaveExpired(c.node, timestamp, c.partition.FirstAppendAt(offset)))
	})
}
