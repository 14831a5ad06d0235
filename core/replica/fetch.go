package replica

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// FetchParams is a fetch request, its session (if any) resolved to the partitions.
type FetchParams struct {
	ReplicaID     int32           // the follower that fetches; -1: a consumer
	ReplicaEpoch  int64           // its broker epoch; -1: not said
	IsStalled     bool            // the follower says that its link is stalled; see mayJoin
	Room          statelimit.Room // the follower's room for producers, if that is tight
	MaxWait       time.Duration
	MinBytes      int
	MaxBytes      int
	ReadCommitted bool
	AnyReplica    bool         // of a consumer: it may read from a follower, or be sent to one (KIP-392)
	Rack          string       // where the consumer is; empty: not said
	ByID          bool         // topics are named by id: an entry without a topic is one whose id is not known
	Entries       []FetchEntry // kept until done has run
	IsPipelined   bool         // NoteFetch has had the request; see pipelinedfetch.go

	session *SessionFetch // whose Entries these are; nil: the request has no session
}

func (p *FetchParams) isFollower() bool { return p.ReplicaID >= 0 }

// IsRepair reports whether the fetch has a replica id with which brokers repair their logs.
func (p *FetchParams) IsRepair() bool {
	return p.ReplicaID == debuggingReplicaID || p.ReplicaID == futureReplicaID
}

// FetchEntry is one partition of a fetch. NewFetchEntry fills what versions before 5, 9 and 12 do not say.
type FetchEntry struct {
	Partition          event.Partition
	TopicID            [16]byte // zero: fetched by name
	Offset             int64
	LastFetchedEpoch   int32 // -1: not said
	CurrentLeaderEpoch int32 // -1: not said
	LogStartOffset     int64 // of a follower; -1
	MaxBytes           int
	Coordination       wire.Coordination // of a follower
	Refused            *kerr.Error       // why the partition may not be read by who asks; nil: it may
	Rewinds            bool              // a follower with a window has ignored what is under way

	sentUpTo int64 // the end of the responses under way; see readsFrom
	readUpTo int64 // the end of this response, if it has records
}

// NewFetchEntry is an entry that says nothing of epochs.
func NewFetchEntry(p event.Partition, offset int64, maxBytes int) FetchEntry {
	return FetchEntry{Partition: p, Offset: offset, MaxBytes: maxBytes, LastFetchedEpoch: -1, CurrentLeaderEpoch: -1, LogStartOffset: -1}
}

// Fetch reads from partitions that this broker leads and calls done once, with an answer per entry in request order.
//
// It answers at once if MinBytes are there, or any partition has an error or tells a follower to truncate, or the
// request does not wait; else when one of its partitions moves, or after MaxWait. A follower's offsets
// are taken note of, once, when it asks. done may run before Fetch returns. The chunks are valid until release
// is called, which must happen once, when they are no longer in use.
func (m *Manager) Fetch(params FetchParams, done func(parts []wire.FetchPartition, release func())) {
	op, f := m.newFetch(params, done), params.session
	if params.IsPipelined {
		op.read(false)
	} else {
		op.arrive(m.loop.Now())
	}
	isEmpty := len(params.Entries) == 0 && (f == nil || f.session.Len() == 0)
	if op.isSatisfied() || max(params.MaxWait, op.remote.wait) <= 0 || isEmpty {
		op.maybeAnswer()
		return
	}
	op.drop()
	op.park()
}

// arrive is the first pass, which notes a follower's offsets.
func (op *delayedFetch) arrive(at scheduler.Instant) {
	op.arrivedAt = at
	op.m.noteRoom(op.params.ReplicaID, op.params.Room)
	if f := op.params.session; f != nil {
		f.session.lastFetch = at
	}
	op.read(true)
}

func (op *delayedFetch) isSatisfied() bool {
	if op.remote.waits && op.bytes == 0 {
		return op.urgent || op.reading > 0
	}
	return op.urgent || op.reading > 0 || op.bytes >= op.params.MinBytes || op.remote.served
}

// read looks at every entry, in order: an earlier one takes its share of MaxBytes first. first is whether the
// request has just come.
func (op *delayedFetch) read(first bool) {
	op.beginPass()
	op.remote = remoteFetch{}
	op.reading++ // ours: whatever ends meanwhile, the answer waits for all entries
	// A follower's offset may commit a batch, after which a coordinator appends to an idle partition.
	op.isArriving = first
	for i := 0; i < len(op.params.Entries); i++ {
		if i == len(op.parts) {
			op.parts = append(op.parts, wire.FetchPartition{})
		}
		if err := op.readPartition(i, first); err != nil {
			op.fail(i, err)
		}
	}
	op.isArriving = false
	op.reading--
}

func (op *delayedFetch) beginPass() {
	op.params.session.sortJoined()
	n := len(op.params.Entries)
	op.parts = slices.Grow(op.parts[:0], n)[:n]
	op.bytes, op.throttled, op.stale, op.afterFirstRead = 0, 0, op.isStale(), 0
	op.hasRecords = false
	op.forgetSized()
	op.m.readPass++
}

// readRest reads the later entries again if the first disk read has taken their share of MaxBytes,
// and then no entry got a record. Compaction or local retention may leave that read nothing. It
// stops at the next disk read, so that many empty ones cost linear time.
func (op *delayedFetch) readRest() {
	from := op.afterFirstRead
	if from == 0 || op.reading > 0 || op.hasRecords {
		return
	}
	op.bytes, op.afterFirstRead = 0, 0
	op.m.readPass++
	op.reading++
	for i := from; i < len(op.parts) && op.afterFirstRead == 0; i++ {
		if op.parts[i].ErrorCode != 0 {
			continue
		}
		if err := op.readPartition(i, false); err != nil {
			op.fail(i, err)
		}
	}
	op.reading--
	op.startSized()
	op.readRest() // a disk read may have ended at once
}

// readMoved is read for a fetch that was parked and not found urgent meanwhile: nothing but an append or the high watermark
// has moved, and there is only something to read where the fetch was told so.
func (op *delayedFetch) readMoved() {
	op.beginPass()
	op.reading++
	for i, w := range op.waits {
		if !w.moved && !op.stale && op.mayRead(w.p) && w.p.isOnline() {
			op.parts[i] = wire.NewFetchPartition(w.p.id.Index)
			op.describe(&op.parts[i], w.p)
			op.coordinate(i, w.p)
		} else if err := op.readPartition(i, false); err != nil {
			op.fail(i, err)
		}
	}
	op.reading--
}

// mayRead reports whether this broker may answer, as far as its role goes.
func (op *delayedFetch) mayRead(p *Partition) bool { return p.IsLeader() || op.params.AnyReplica }

// isStale reports whether the follower that asks has registered anew since.
func (op *delayedFetch) isStale() bool {
	if !op.params.isFollower() || op.params.ReplicaEpoch < 0 {
		return false
	}
	b := op.m.broker(op.params.ReplicaID)
	return b != nil && op.params.ReplicaEpoch < b.epoch
}

func (op *delayedFetch) fail(i int, err error) {
	op.urgent = true
	part := &op.parts[i]
	*part = wire.NewFetchPartition(part.Index)
	part.ErrorCode = wire.Code(err)
	if err == kerr.NotLeaderForPartition || err == kerr.FencedLeaderEpoch {
		part.CurrentLeader = op.m.leaderOf(op.params.Entries[i].Partition)
	}
	if err == kerr.OffsetOutOfRange {
		op.confirmOutOfRange(i)
	}
}

// readPartition answers entry i, or returns why not.
func (op *delayedFetch) readPartition(i int, first bool) error {
	e, part := &op.params.Entries[i], &op.parts[i]
	*part = wire.NewFetchPartition(e.Partition.Index)
	if e.Refused != nil {
		return e.Refused
	}
	if op.params.ByID && e.Partition.Topic == "" {
		return kerr.UnknownTopicID
	}
	p, err := op.partitionOf(e)
	if err != nil {
		return err
	}
	if op.params.AnyReplica {
		if part.PreferredReadReplica = p.preferredReplica(op.params.Rack, e.Offset); part.PreferredReadReplica != noReplica {
			op.urgent = true
			op.describe(part, p)
			return nil
		}
	}
	var f *follower
	if op.params.isFollower() {
		if f, err = op.follower(p, e); err != nil {
			return err
		}
	}
	part.DivergingEpoch, err = p.checkDivergence(e)
	if err != nil {
		return err
	}
	if f != nil && p.cannotVouchFor(e) {
		part.DivergingEpoch = wire.EpochEnd{Epoch: e.LastFetchedEpoch, EndOffset: e.Offset}
	}
	if part.DivergingEpoch.EndOffset != unknownOffset {
		op.urgent = true
		op.describe(part, p)
		return nil // the fetch is not noted: what it names will be truncated
	}
	leo, validUpTo := p.log.LogEndOffset(), p.log.LogEndOffset()
	if f != nil {
		leo, validUpTo = p.log.FetchableEnd(), p.endForFollowers()
	}
	if e.Offset < p.log.LogStartOffset() || e.Offset > validUpTo {
		return kerr.OffsetOutOfRange
	}
	if f != nil && p.mustRestore(e.Offset) {
		p.lead.awaitedCopyEnd = max(p.lead.awaitedCopyEnd, e.Coordination.Removable)
		return kerr.OffsetMovedToTieredStorage
	}
	if f != nil && e.Coordination.WantsProducers && p.m.cfg.Coordination {
		op.describe(part, p)
		op.coordinate(i, p)
		return nil // the fetch is not noted: without them the follower is not in sync
	}
	if f != nil && first {
		// A coordinator may append, and so move the entries.
		offset, start, report := e.Offset, e.LogStartOffset, e.Coordination
		f.noteSent(offset, e.sentUpTo)
		p.noteStalled(f, op.params.IsStalled)
		p.onFollowerFetch(f, op.arrivedAt, offset, start, op.params.ReplicaEpoch)
		p.onReport(f, report)
	}
	op.describe(part, p)
	op.coordinate(i, p)
	if f != nil && e.Offset < leo && p.holdsBack(f) {
		if first {
			p.emit(event.ReplicaThrottled, f.id, e.Offset, "leader")
		}
		return nil
	}
	return op.readLog(i, p, op.upTo(p, part, e.Offset, leo, f != nil))
}

// partitionOf returns the replica of an entry if it may serve the fetch.
func (op *delayedFetch) partitionOf(e *FetchEntry) (*Partition, error) {
	if op.params.AnyReplica {
		return op.m.readable(e.Partition, e.TopicID, e.CurrentLeaderEpoch)
	}
	return op.m.leading(e.Partition, e.TopicID, e.CurrentLeaderEpoch)
}

// describe fills in the partition's offsets. They are read once, before the records (KAFKA-9807): a high
// watermark read anew for the records would let some above the last stable offset through.
func (op *delayedFetch) describe(part *wire.FetchPartition, p *Partition) {
	part.HighWatermark, part.LastStableOffset = p.log.HighWatermark(), p.log.LastStableOffset()
	part.LogStartOffset = p.log.LogStartOffset()
	if op.params.ReadCommitted {
		part.AbortedTransactions = noneAborted
	}
}

// upTo is the end of what may be read: a follower gets everything, a consumer what is committed.
func (op *delayedFetch) upTo(p *Partition, part *wire.FetchPartition, from, leo int64, isFollower bool) int64 {
	switch {
	case isFollower || op.params.ReplicaID == futureReplicaID:
		return leo
	case op.params.ReadCommitted && op.params.IsRepair():
		return p.log.EndOfAnswer(from, p.log.DecidedUpTo())
	case op.params.ReadCommitted:
		return p.log.EndOfAnswer(from, part.LastStableOffset)
	}
	return part.HighWatermark
}

// readLog reads records for entry i. The first records of a response may exceed its limits (KIP-74): a batch
// larger than the limit would otherwise never be read.
func (op *delayedFetch) readLog(i int, p *Partition, upTo int64) error {
	e := &op.params.Entries[i]
	from, room := e.readsFrom(), min(e.MaxBytes, op.params.MaxBytes-op.bytes)
	if from >= upTo || room <= 0 && op.bytes > 0 || op.notesOnly {
		return nil
	}
	switch x := op.m.env.Buggify; {
	case op.bytes > 0 && x.Fires(buggify.OnePartition):
		return nil
	case x.Fires(buggify.OneBatch):
		room = min(room, 1)
	}
	if p.readPass == op.m.readPass {
		return nil // the request repeats the partition, and an earlier entry has its records
	}
	p.readPass = op.m.readPass
	p.checkVisible(&op.params, upTo)
	read := storage.ReadRequest{Offset: from, MaxBytes: max(room, 0), UpTo: upTo, MinOneBatch: op.bytes == 0}
	read.Verify = op.params.isFollower() || op.params.IsRepair() || p.verifiesFetches()
	read.ForConsumer = !op.params.isFollower()
	slice := op.nextSlice()
	err := p.readInto(slice, read, op.params.ReadCommitted)
	switch {
	case err == storage.ErrPending && p.wasEmpty(from, upTo) && !op.params.IsRepair():
	case err == storage.ErrPending && op.addSized(i, p, read):
	case err == storage.ErrPending:
		if read.MinOneBatch {
			op.afterFirstRead = i + 1
		}
		op.readDisk(i, p, read)
		op.bytes += max(room, 1) // probably; at worst the answer is smaller than it could be
	case errors.Is(err, ErrNotLoaded):
		op.awaitLoad(i, p, err)
	case err != nil:
		return appendError(err)
	case slice.Len > 0:
		op.remote.served = op.remote.served || slice.isRemote
		op.bytes += slice.Len
		op.slices = op.slices[:len(op.slices)+1]
		op.fill(i, p, slice)
	}
	return nil
}

// nextSlice is the slice after the last one, with the memory of one that was released if there is any.
func (op *delayedFetch) nextSlice() *Records {
	n := len(op.slices)
	if n == cap(op.slices) {
		op.slices = append(op.slices, Records{})
	}
	op.slices = op.slices[:n]
	return &op.slices[:n+1][n]
}

func (op *delayedFetch) readDisk(i int, p *Partition, read storage.ReadRequest) {
	op.reading++
	epoch := p.leaderEpoch
	p.Read(read, op.params.ReadCommitted, func(got Records, err error) {
		if errors.Is(err, ErrNotLoaded) {
			err = nil // the segment has left the disk, and the next fetch waits for the store
		} else if err == nil && got.Len == 0 && read.MinOneBatch && p.leaderEpoch == epoch {
			p.noteEmptyRead(read.Offset, read.UpTo)
		}
		op.onRead(i, p, epoch, got, err)
	})
}

// noneAborted is the list of a reader that wants to know, where there is nothing to tell. One that does not want to gets null.
var noneAborted = []wire.AbortedTransaction{}

// fill gives entry i its records, and a read_committed consumer the aborted transactions that it may meet among them.
func (op *delayedFetch) fill(i int, p *Partition, s *Records) {
	part := &op.parts[i]
	part.Records, part.RecordsLen = s.Chunks, s.Len
	op.params.Entries[i].readUpTo = s.NextOffset
	op.hasRecords = op.hasRecords || s.Len > 0
	if p.throttled.leading && op.params.isFollower() {
		op.throttled += s.Len
	}
	for _, t := range s.Aborted {
		part.AbortedTransactions = append(part.AbortedTransactions, wire.AbortedTransaction{ProducerID: t.ProducerID, FirstOffset: t.FirstOffset})
	}
}

// onRead gets what had to come from the disk. If we stopped leading meanwhile, the records may be gone.
func (op *delayedFetch) onRead(i int, p *Partition, epoch int32, s Records, err error) {
	op.reading--
	switch {
	case err != nil:
		op.fail(i, appendError(err))
	case !op.mayRead(p) || p.leaderEpoch != epoch:
		s.Release()
		op.fail(i, p.refusal())
	default:
		op.slices = append(op.slices, s)
		op.fill(i, p, &op.slices[len(op.slices)-1])
	}
	op.maybeAnswer()
}

// leading returns the partition if this broker leads it; see Partition.serving.
func (m *Manager) leading(id event.Partition, topicID [16]byte, epoch int32) (*Partition, error) {
	p := m.byID.get(id)
	if p == nil {
		return nil, m.notHosted(id)
	}
	if topicID != ([16]byte{}) && topicID != p.topicID {
		return p, kerr.InconsistentTopicID
	}
	return p, p.serving(epoch)
}

// notHosted is the error for a partition that this broker does not have.
func (m *Manager) notHosted(id event.Partition) error {
	if m.image == nil || m.image.Partition(id) == nil {
		return kerr.UnknownTopicOrPartition
	}
	return kerr.NotLeaderForPartition
}

// leaderOf is what to tell a client that came to the wrong broker (KIP-951).
func (m *Manager) leaderOf(id event.Partition) wire.Leader {
	if m.image != nil {
		if reg := m.image.Partition(id); reg != nil {
			return wire.Leader{ID: reg.Leader, Epoch: reg.LeaderEpoch}
		}
	}
	return wire.Leader{ID: -1, Epoch: -1}
}

// follower returns the assigned replica that fetches. One that is not assigned, as far as we know, may
// be being added: it is asked to come again, if it knows our epoch. One of an earlier incarnation is refused (KIP-903).
func (op *delayedFetch) follower(p *Partition, e *FetchEntry) (*follower, error) {
	f := p.lead.follower(op.params.ReplicaID)
	switch {
	case f == nil && e.CurrentLeaderEpoch != noEpoch:
		return nil, kerr.UnknownLeaderEpoch
	case f == nil || op.stale:
		return nil, kerr.NotLeaderForPartition
	}
	return f, nil
}

// checkDivergence compares where the fetcher says its log stands with ours (KIP-595). The result's end
// offset is -1 if the logs agree.
func (p *Partition) checkDivergence(e *FetchEntry) (wire.EpochEnd, error) {
	none := wire.EpochEnd{Epoch: -1, EndOffset: unknownOffset}
	if e.LastFetchedEpoch < 0 {
		return none, nil
	}
	epoch, end := p.log.EndOffsetForEpoch(e.LastFetchedEpoch)
	if epoch < 0 || end < 0 || e.Offset < p.log.LogStartOffset() {
		return none, kerr.OffsetOutOfRange
	}
	if epoch < e.LastFetchedEpoch || end < e.Offset {
		return wire.EpochEnd{Epoch: epoch, EndOffset: end}, nil
	}
	// No record before this epoch's start has this epoch. A flipped bit has raised the follower's.
	if epoch == p.leaderEpoch && epoch > 0 {
		if before, start := p.log.EndOffsetForEpoch(epoch - 1); before >= 0 && e.Offset <= start &&
			start > p.log.LogStartOffset() {
			return wire.EpochEnd{Epoch: before, EndOffset: start}, nil
		}
	}
	return none, nil
}

// cannotVouchFor reports whether a follower is where our log was begun, after records of an epoch before it. Whether those are what
// other leaders committed there we do not know, only that they are gone since: it has to begin there too.
func (p *Partition) cannotVouchFor(e *FetchEntry) bool {
	start := p.log.LogStartOffset()
	return e.Offset == start && p.log.EpochAt(start-1) < 0 && e.LastFetchedEpoch >= 0 && e.LastFetchedEpoch < p.log.EarliestEpoch()
}
