package replica

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/tailcopy"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// followState is what a following partition is about.
type followState int8

const (
	fetching  followState = iota
	delayed               // backs off after an error
	heldBack              // the follower's throttle is exceeded
	resetting             // asks the leader where its log begins and ends
	fenced                // the leader knows a newer epoch: waits for metadata
)

// following is a partition's part in the fetcher of its leader.
type following struct {
	p       *Partition
	fetcher *fetcher // nil: none
	state   followState
	expiry  expiry // of a delay
	dirty   bool   // in fetcher.dirty

	activeAt, dirtyAt int // its index in fetcher.active, and in fetcher.dirty

	// What the session with the leader has of this partition.
	inSession bool
	sent      fetchPosition
	// awaited is the end of the log after the last response. The leader's next one continues there.
	awaited frontier
	// The numbers of the last requests that have had sent, and that have set awaited.
	sentIn, rewoundIn int64

	leaderHW int64 // from the last answer
	// leaderLogStart is from the last response too. It may lie within records that are being written.
	leaderLogStart int64

	// See coordination.go. heardRemovable is unknownOffset until this leader has sent its tag.
	heardRemovable, heardRound int64
	checkedEnd                 int64 // a log end whose epoch needs no check; see truncate
	wantsProducers             bool
	restartsAfter              int64 // a restored log must not end below it; see takeRemovable

	isEndChecked bool // see checkEnd

	copy     tailcopy.Copy
	restores int // counts the calls of restore
}

// fetchPosition is what a fetch says of a partition.
type fetchPosition struct {
	offset           int64
	logStartOffset   int64
	leaderEpoch      int32
	lastFetchedEpoch int32
	report           wire.Coordination
}

// hasSameEnd reports whether a response to a fetch at one position is valid at the other. Retention
// may have moved the log start meanwhile. A fetch session does not repeat the high watermark and
// the log start of a response, so the follower must not drop it for that reason.
func (at fetchPosition) hasSameEnd(now fetchPosition) bool {
	at.logStartOffset, at.report = now.logStartOffset, now.report
	return at == now
}

func (f *following) init(p *Partition) {
	f.p, f.leaderHW = p, unknownOffset
	f.expiry = expiry{pos: notWaiting, onExpire: f.resume}
}

// becomeFollower begins a leader epoch in which the replica does not lead, or not yet: an elected
// replica resumes, as if the partition had no leader.
//
// Nothing is truncated here, least of all to the high watermark (KIP-101): ours lags behind the leader's, so
// records above it may be committed, and this replica may be the last to have them. Where our log and the
// leader's part is found out by the fetches (KIP-595).
func (p *Partition) becomeFollower(reg *metadata.Partition) {
	role, leader, note := Follower, reg.Leader, ""
	switch {
	case leader == p.m.cfg.NodeID:
		role, leader, note = Resuming, metadata.NoLeader, Resuming.String()
	case leader < 0:
		role = NoLeader
	}
	p.become(role)
	p.leaderID, p.leaderEpoch, p.partitionEpoch = leader, reg.LeaderEpoch, reg.PartitionEpoch
	p.follow.leaderHW = unknownOffset
	p.follow.resetCoordination()
	p.emit(event.BecameFollower, leader, -1, note)
	p.failWaiting(p.refusal())
	if role == Follower {
		p.m.follow(p, leader)
		p.follow.checkStart()
	}
	p.log.DropUnwritten()
}

// isReady reports whether the partition may be fetched now. Its log must be quiet: what this broker accepted as
// leader and is still writing would be overtaken.
func (f *following) isReady() bool {
	return f.isFetching() && f.isWritten()
}

func (f *following) isFetching() bool { return f.state == fetching && f.isUsable() }

func (f *following) isUsable() bool { return !f.copy.IsRunning && !f.p.held && f.p.isOnline() }

func (f *following) isWritten() bool { return f.p.log.NextOffset() == f.p.log.LogEndOffset() }

// position is where to go on. The last fetched epoch always comes from the log: remembered from the last response it would
// be lost by an empty one, and the divergence that shows later would go unseen (KAFKA-15510). A log that retention emptied has it
// still: without it a leader that never had those records would take us for caught up.
func (f *following) position() fetchPosition {
	log := f.p.log
	end := log.LogEndOffset()
	return fetchPosition{
		offset: end, logStartOffset: log.LogStartOffset(), leaderEpoch: f.p.leaderEpoch,
		lastFetchedEpoch: f.lastEpochAt(end), report: f.report(),
	}
}

func (f *following) lastEpochAt(end int64) int32 {
	if end == f.checkedEnd {
		return noEpoch
	}
	return f.p.log.EpochAt(end - 1)
}

// changed has the fetcher look at the partition before its next request.
func (f *following) changed() {
	if f.fetcher != nil {
		f.fetcher.touch(f)
	}
}

// newsDelay is how long to give a leader that has not heard of its election yet: we learned of it from the same
// log. A whole backoff would hold up every acks=all produce of the new epoch.
const newsDelay = 20 * time.Millisecond

// delay takes the partition out of the fetches for a while; the leader's other partitions go on.
func (f *following) delay(d time.Duration) {
	f.pause(delayed, d)
	f.changed()
}

// pause is delay for the fetcher itself, which need not be told.
func (f *following) pause(state followState, d time.Duration) {
	f.state = state
	f.p.m.purgatory.remove(&f.expiry)
	f.p.m.purgatory.add(&f.expiry, d)
}

// resume fetches again, after a delay or a reset.
func (f *following) resume() {
	f.state = fetching
	f.checkStart()
	f.changed()
}

// onError handles the leader's error for this partition alone.
func (f *following) onError(code int16) {
	f.p.assert(f.state == fetching, "a follower that does not fetch handles a fetch error")
	switch code {
	case kerr.OffsetOutOfRange.Code:
		if f.p.log.LatestEpoch() <= f.p.leaderEpoch || !f.dropLastEpoch() {
			f.reset()
		}
	case kerr.OffsetMovedToTieredStorage.Code:
		f.restore()
	case kerr.FencedLeaderEpoch.Code: // there is a newer epoch, of which the metadata log will tell
		f.state = fenced
		f.changed()
	case kerr.UnknownLeaderEpoch.Code, kerr.UnknownTopicID.Code:
		f.delay(min(newsDelay, f.p.m.cfg.FetchBackoff))
	case kerr.CorruptMessage.Code: // wrong CRC, as the leader or this broker has found
		f.reject(kerr.CorruptMessage)
	default: // it does not lead any more, or its disk failed
		if err := kerr.TypedErrorForCode(code); !err.Retriable {
			f.p.m.env.Event.Emit(&event.Event{
				Kind: event.ConnectionLost, Partition: f.p.id, Peer: -1, Epoch: -1, Offset: -1,
				Note: fmt.Sprintf("broker %d rejected this follower's fetch: %v", f.fetcher.leader, err),
			})
		}
		f.delay(f.p.m.cfg.FetchBackoff)
	}
}

// onAnswer takes what the leader answered to the fetch at sent.
func (f *following) onAnswer(a *kmsg.FetchResponseTopicPartition, frame *network.Frame) {
	p := f.p
	if !f.isReady() || f.sent != f.position() {
		f.changed()
		if !f.isReady() || !f.sent.hasSameEnd(f.position()) {
			f.fetcher.noteDropped(p.topicID, a)
			return // truncated, re-elected or delayed meanwhile
		}
	}
	switch {
	case a.ErrorCode != 0:
		f.onError(a.ErrorCode)
	case isDivergent(a):
		f.truncate(wire.EpochEnd{Epoch: a.DivergingEpoch.Epoch, EndOffset: a.DivergingEpoch.EndOffset}, a.LogStartOffset)
	default:
		f.onRecords(a, false, frame)
	}
}

func isDivergent(a *kmsg.FetchResponseTopicPartition) bool {
	return a.DivergingEpoch.EndOffset >= 0 && a.DivergingEpoch.Epoch >= 0
}

// onRecords takes a result without an error or a divergence, and reports whether it has used its
// offsets. isValidated is true if the leader is known to validate what it reads from its disk.
func (f *following) onRecords(
	a *kmsg.FetchResponseTopicPartition, isValidated bool, frame *network.Frame,
) bool {
	p := f.p
	if !f.onCoordination(a) {
		return false
	}
	f.leaderLogStart = a.LogStartOffset
	if p.m.env.Buggify.Fires(buggify.FollowerHWLate) {
		f.fetcher.restartSession() // whose answer tells it again
	} else {
		f.leaderHW = a.HighWatermark
	}
	if len(a.RecordBatches) > 0 {
		f.appendValid(upToEpoch(a.RecordBatches, p.leaderEpoch), a.HighWatermark, isValidated, frame)
	}
	f.onProgress(a.LogStartOffset)
	return true
}

// upToEpoch cuts off the batches of a later epoch than the fetch was made in: the leader may have been ousted, have truncated and
// have taken other records while it answered, and then those at the offsets before are not the ones we have (KAFKA-18723).
func upToEpoch(batches []byte, epoch int32) []byte {
	for rest := batches; len(rest) > 0; {
		b, next, err := record.Parse(rest)
		if err != nil {
			return batches // the log judges
		}
		if b.LeaderEpoch() > epoch {
			return batches[:len(batches)-len(rest)]
		}
		rest = next
	}
	return batches
}

func (f *following) append(batches []byte, frame *network.Frame) {
	if len(batches) == 0 {
		f.changed()
		return
	}
	f.p.assert(f.fetcher != nil, "a replica that does not follow appends fetched batches")
	if f.p.throttled.following {
		f.p.m.throttles.follower.Record(f.p.m.loop.Now(), len(batches))
	}
	storage.CatchUpTo(f.p.log, f.leaderHW)
	a := f.p.m.newFollowerAppend(f)
	_, err := f.p.log.AppendAsFollower(batches, frame, a.onWritten)
	if err == storage.ErrUnexpectedOffset && f.startWithin(batches) {
		_, err = f.p.log.AppendAsFollower(batches, frame, a.onWritten)
	}
	if err == nil {
		a.response = a.fetcher.beginWrite()
		return
	}
	a.free()
	if err == storage.ErrEpochOutOfOrder && f.isWritten() {
		f.dropLastEpoch()
	}
	f.reject(err)
}

// startWithin has the log begin where the first of the batches does, if the log is empty and begins
// inside that batch. An administrator has deleted its first records, and the leader sends batches whole.
func (f *following) startWithin(batches []byte) bool {
	b, _, err := record.Parse(batches)
	start := f.p.log.LogStartOffset()
	if err != nil || f.p.log.LogEndOffset() != start || start <= b.BaseOffset() || start >= b.NextOffset() {
		return false
	}
	return f.restart(restart{why: startWithinBatch, at: logOffset(b.BaseOffset())}) == nil
}

// onProgress takes what the leader says is committed, as far as we have it, and its log start.
//
// It is never taken back: what was committed stays so. A new leader may know less of it than we do.
func (f *following) onProgress(leaderLogStart int64) {
	p := f.p
	p.assert(!p.IsLeader(), "the leader takes another broker's high watermark")
	before, hw := p.log.HighWatermark(), min(f.leaderHW, p.log.LogEndOffset())
	p.log.SetHighWatermark(hw)
	f.takeLogStart(leaderLogStart) // first: below it we may have other records than the leader had
	p.checkOffsets()
	if hw > before {
		p.emit(event.HighWatermark, -1, hw, "")
		p.consumerFetches.wake(hw, p.log.LastStableOffset())
		if hw == f.leaderHW {
			p.noteInheritedCommit(hw)
		}
	}
}

// takeLogStart deletes what the leader has deleted, as far as it is committed.
func (f *following) takeLogStart(leaderLogStart int64) {
	log := f.p.log
	if start := min(leaderLogStart, log.HighWatermark()); start > log.LogStartOffset() {
		log.AdvanceLogStart(start)
		f.p.freeSpace()
		f.changed()
	}
}

// truncate cuts off what the leader does not have, as far as one answer tells; the next fetch finds out the rest (KIP-279).
//
// A leader that has forgotten the epoch says that it ended where its log starts. Where it really ended nobody knows: of ours, what
// comes before the log start may be other records, and other producers' sequences, than the leader's were. So all goes.
// A replica that may be eligible keeps its producers until it has the leader's, because it may be
// elected before that.
func (f *following) truncate(leader wire.EpochEnd, leaderLogStart int64) {
	p := f.p
	own, ownEnd := p.log.EndOffsetForEpoch(leader.Epoch)
	offset := truncationOffset(leader, wire.EpochEnd{Epoch: own, EndOffset: ownEnd}, p.log.LogEndOffset())
	if p.m.env.Rules.Truncate != nil {
		offset = p.truncationByRule(leader)
	}
	p.checkTruncation(offset, leader)
	isForgotten := leaderLogStart > 0 && leader.EndOffset <= leaderLogStart
	if isForgotten {
		offset = leaderLogStart
	}
	keepsProducers := p.m.cfg.Coordination && !p.isOutOfSync() && offset <= p.log.LogEndOffset()
	if at := logOffset(offset); isForgotten && !keepsProducers {
		_ = f.restart(restart{ // after an error the leader repeats its response
			why: epochForgotten, at: at, unsaved: at, divergedAt: logOffset(leader.EndOffset),
		})
		return
	}
	if !f.mayDrop(offset) {
		return
	}
	p.emit(event.Diverged, p.leaderID, leader.EndOffset, "")
	if isForgotten {
		f.checkedEnd, f.wantsProducers = offset, offset > p.log.HighWatermark()
	}
	f.truncateTo(offset)
	f.takeLogStart(leaderLogStart) // with the next fetch we may be in sync, and soon lead
}

// truncationOffset is where to cut a log that ends at leo. leader is the leader's largest epoch not above our last
// one, and where it ends; own is our largest epoch not above that, and where it ends.
//
// If own is that epoch, the logs agree up to the lesser end. If own is smaller, we have nothing of the leader's epoch: all
// after own goes, and own's end at the leader is for the next round to ask (KIP-279: one round is not enough after two
// fast elections). If we have no epoch that old, the leader's end is all there is to go by.
func truncationOffset(leader, own wire.EpochEnd, leo int64) int64 {
	switch {
	case own.Epoch < 0:
		return min(leader.EndOffset, leo)
	case own.Epoch != leader.Epoch:
		return min(own.EndOffset, leo)
	}
	return min(own.EndOffset, leader.EndOffset, leo)
}

func (f *following) truncateTo(offset int64) {
	f.p.assert(!f.p.IsLeader(), "the leader truncates its log")
	f.p.log.TruncateTo(offset, ignoreResult)
	f.wantsProducers = f.wantsProducers || f.p.log.LacksProducers()
	f.changed()
}

// ignoreResult is the callback of a truncation, which a replica need not wait for: the log's ends
// have moved already, its disk operations keep their order, and it reports a failure itself.
func ignoreResult(error) {}
