package storage

import (
	"math"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/recovery"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
)

// Log is one partition's log.
//
// Invariant: logStart <= localStart <= highWatermark <= written <= fetchable <= next.
type Log struct {
	env           *env.Env
	partition     event.Partition
	topicID       [16]byte
	dir           string
	home          *LogDir // nil: not a Manager's
	config        LogConfig
	keepProducers bool
	anyBatch      bool

	segments segments
	active   *segment
	recent   recent

	isCounted       bool // it is open; see beginCounting
	countedSegments int64

	logStart      int64
	localStart    int64 // see LocalStartOffset
	highWatermark int64
	written       int64 // the log end offset: written, and synced if flush.messages asks for it
	fetchable     int64 // see FetchableEnd
	next          int64 // the offset of the next append
	recoveryPoint int64 // all below is synced, and segments that lie below it whole are settled; see settledTo
	synced        int64 // all below is synced, or durable in the journal

	epochs     epochCache
	checkpoint epochCheckpoint
	settled    bool // the files are as a clean start wants them; see Close

	producers producers
	rebuilder rebuilder
	snapshots snapshotFiles
	silence   silence
	// mayBeUnmarked: the transaction indexes may have a transaction without a marker; see EndOfAnswer.
	mayBeUnmarked bool

	cases recovery.Cases // of its recovery

	setAside    int64             // records that its recovery took out
	openedEnd   int64             // its end then
	unconfirmed *UnconfirmedBatch // may be nil
	shortened   bool              // it was opened without the end that it was closed with
	cleaned     int64             // what lies below was compacted
	onceCleaned int64             // the same, before a repair lowered it
	removals    removals
	rewriter    rewriter
	indexBuilds int      // of all segments, under way
	moving      bool     // its directory is about to get another name
	afterMove   []func() // what waits for that
	swapFailed  bool     // it could not take the place of another log
	layout      int      // changes whenever cleaned segments take the place of others

	// generation changes when the log is truncated, fails or closes its files. That ends its jobs.
	generation int
	patient    *PatientDisk // the log's own view; nil: the disk is another

	event      event.Event // the latest
	tier       tiering
	corruption corruption
	inspector  inspector
	relinker   relinker
	manifest   manifestWriter
	fresh      freshness
	unsendable *segment // the latest from which a connection could not send; see needsCopy
	incomplete incomplete
	pipeline   pipeline
	commit     groupCommit
	upkeep     upkeep
	syncer     syncer
	roller     roller
	truncator  truncator
	retention  retention
	copies     copyRetention
	writeTimes writeTimes
	closed     bool
	deleted    bool // Delete was called; implies closed
	failure    error
	onFailure  []func(error)

	onChange    func() // see OnChange
	onFetchable func() // nil: followers fetch only what is below the log end offset
}

func newLog(e *env.Env, o *OpenOptions) *Log {
	l := &Log{
		partition: o.Partition, topicID: o.TopicID, dir: o.Dir, home: o.home, config: o.Config,
		keepProducers: o.KeepProducers, anyBatch: o.AnyBatch, segments: newSegments(),
		producers: producers{states: map[int64]*ProducerState{}},
	}
	l.tier.isPossible = o.MayBeTiered || o.Config.Tiered
	l.recent.all = o.held
	if l.recent.all == nil {
		l.recent.all = &heldMemory{loop: e.Loop}
	}
	own := *e
	if p, ok := e.Disk.(*PatientDisk); ok {
		l.patient = p.view(useOfRecords(o), l.isCut)
		own.Disk = l.patient
	}
	own.Disk, l.env = &checkedDisk{Disk: own.Disk, dir: o.home, relinker: &l.relinker}, &own
	l.pipeline.init(l)
	l.commit.init(l)
	l.relinker.log, l.corruption.log, l.checkpoint.log, l.snapshots.log = l, l, l, l
	l.syncer.log, l.roller.log, l.truncator.log, l.rebuilder.log = l, l, l, l
	l.upkeep.log, l.retention.log, l.inspector.log, l.manifest.log = l, l, l, l
	l.copies.log, l.silence.log, l.writeTimes.log = l, l, l
	l.fresh.age = time.Duration(e.Buggify.Threshold("storage/fresh-seconds", freshSeconds)) * time.Second
	return l
}

// Partition is whose log this is.
func (l *Log) Partition() event.Partition { return l.partition }

// TopicID is the id in partition.metadata.
func (l *Log) TopicID() [16]byte { return l.topicID }

// Dir is the log's directory on its disk.
func (l *Log) Dir() string { return l.dir }

// LogDir is the log directory that has the log; nil if no Manager opened it.
func (l *Log) LogDir() *LogDir { return l.home }

// Config is the current configuration.
func (l *Log) Config() LogConfig { return l.config }

// ProduceRules is what the configuration asks of clients' batches.
func (l *Log) ProduceRules() *record.ProduceRules { return &l.config.Produce }

// SetConfig changes the configuration; it holds from the next append on. A compaction that is under way
// ends if there is to be none. Without Tiered the log start moves up to the local start.
func (l *Log) SetConfig(c LogConfig) {
	if c.Compact && !l.config.Compact {
		l.inspector.narrowRanges()
	}
	l.config = c
	if r := l.rewriter.running; r != nil && !c.Compact {
		r.isCancelled = true
	}
	l.applyTiered()
}

// LogStartOffset is the first offset that may be read, from disk or from the remote store.
func (l *Log) LogStartOffset() int64 { return l.logStart }

// LogEndOffset is one more than the last offset that is written, and synced if flush.messages asks
// for it: what this replica counts as having.
func (l *Log) LogEndOffset() int64 { return l.written }

// NextOffset is the offset that the next append gets: some batches below it may not be written yet.
func (l *Log) NextOffset() int64 { return l.next }

// HighWatermark is one more than the last offset known to be on all of the ISR.
func (l *Log) HighWatermark() int64 { return l.highWatermark }

// LastStableOffset is up to where read_committed may read: the first offset of a transaction that is open, or whose marker is not yet
// below the high watermark, else the high watermark. While IsRebuilding nobody knows, and it is where the log starts.
func (l *Log) LastStableOffset() int64 {
	if l.IsRebuilding() {
		return l.logStart
	}
	return max(l.logStart, min(l.highWatermark, l.producers.firstUnstable(l.highWatermark)))
}

// RecordsSetAside is how many records recovery took out of the log when it was opened: they are whole, and lie behind damage.
func (l *Log) RecordsSetAside() int64 { return l.setAside }

// RecoveryPoint is an offset below which everything is synced, and from which on a recovery has to look at the segments.
func (l *Log) RecoveryPoint() int64 { return l.recoveryPoint }

// Size is the bytes of all batches in the log.
func (l *Log) Size() int64 { return l.segments.size() }

// SetHighWatermark moves the high watermark forward; a lower one is ignored: only a truncation takes it back.
func (l *Log) SetHighWatermark(hw int64) {
	if hw > l.written { // guarded: boxing the arguments costs an allocation a call
		invariant.Check(false, "%s: high watermark %d beyond log end offset %d", l.partition, hw, l.written)
	}
	if hw <= l.highWatermark {
		return
	}
	l.highWatermark = hw
	l.recent.releaseBelow(hw)
}

// OnChange has f called for each append, truncation and move of the log start. f runs in the middle
// of that change, and must not use the log.
func (l *Log) OnChange(f func()) { l.onChange = f }

func (l *Log) changed() {
	if l.onChange != nil {
		l.onChange()
	}
}

// LatestEpoch is the last leader epoch in the log, or assigned; -1 if none.
func (l *Log) LatestEpoch() int32 { return l.epochs.latest().Epoch }

// EarliestEpoch is the first leader epoch of which the log knows; -1 if none.
func (l *Log) EarliestEpoch() int32 { return l.epochs.earliest().Epoch }

// EndOffsetForEpoch answers OffsetForLeaderEpoch: the largest known epoch not above the one asked for
// and its end offset; (-1, -1) is undefined (KIP-101, KIP-279). The latest epoch ends at
// FetchableEnd: a follower must not truncate records that the leader has counted it as having.
func (l *Log) EndOffsetForEpoch(epoch int32) (foundEpoch int32, endOffset int64) {
	return l.epochs.endOffsetFor(epoch, l.fetchable)
}

// EpochAt is the leader epoch of the batch at offset, or -1. It is known of the last one that left the log at its start, too; not if the
// log was begun there.
func (l *Log) EpochAt(offset int64) int32 { return l.epochs.epochAt(offset) }

// Epochs is the history of leader epochs.
func (l *Log) Epochs() []EpochEntry { return slices.Clone(l.epochs.entries) }

// AssignEpoch notes that epoch starts at start. A new leader calls it with its next offset before it
// appends. The checkpoint gets the epoch only when it has a batch; see epochcheckpoint.go.
func (l *Log) AssignEpoch(epoch int32, start int64) {
	if l.down() == nil && l.epochs.assign(epoch, start) {
		l.checkpoint.isBehind = true // a start forgets an epoch without batches in any case
	}
}

// IsRebuilding reports whether the producer states are being read back from the disk, after a truncation.
// That includes the wait for the repair of batches that they need.
func (l *Log) IsRebuilding() bool {
	return l.rebuilder.isRunning || l.incomplete.is && !l.incomplete.isAccepted
}

// IsTruncating reports whether the files have still more than the log, which was truncated.
func (l *Log) IsTruncating() bool { return l.truncator.pending > 0 }

// IsMoving reports whether the log is taking the place of another one: its directory does not have the partition's name yet.
func (l *Log) IsMoving() bool { return l.moving }

// Producers is a copy of the producer states by producer id; of what they were before a truncation none while IsRebuilding.
func (l *Log) Producers() []ProducerState {
	if l.IsRebuilding() {
		return nil
	}
	return l.producers.sorted()
}

// OnFailure calls f, once, when a write, sync or read fails: the log is offline from then on. errors.Is(err,
// disk.ErrNoSpace) tells a full disk. If the log has failed already, f runs at once.
func (l *Log) OnFailure(f func(error)) {
	if l.failure != nil {
		f(l.failure)
		return
	}
	l.onFailure = append(l.onFailure, f)
}

// down is why the log takes no calls, or nil.
func (l *Log) down() error {
	if l.failure != nil || l.closed {
		return ErrOffline
	}
	return nil
}

// isFull reports whether the disk has no space: then nothing new is taken.
func (l *Log) isFull() bool { return l.patient != nil && l.patient.IsFull() }

// IsFull reports whether the log's disk has no space for records.
func (l *Log) IsFull() bool { return l.isFull() }

// setPatient has all that the log asks of its disk wait for space, or end at once.
func (l *Log) setPatient(on bool) {
	switch {
	case l.patient == nil:
	case on:
		l.patient.resume()
	default:
		l.patient.abandon()
	}
}

func (l *Log) path(name string) string { return l.dir + "/" + name }

// pathOf is the path of a file that is named after an offset, with one suffix behind the other.
func (l *Log) pathOf(offset int64, suffixes ...string) string {
	b := make([]byte, 0, 128)
	b = append(append(b, l.dir...), '/')
	b = appendDigits(b, offset)
	for _, s := range suffixes {
		b = append(b, s...)
	}
	return string(b)
}

func (l *Log) emit(kind event.Kind, offset int64) {
	l.emitBatch(kind, -1, offset, 0, nil)
}

// emitBatch emits from memory that is used again, filled in where it lies: it runs for each batch, several times.
func (l *Log) emitBatch(kind event.Kind, epoch int32, offset, length int64, batch []byte) {
	e := &l.event
	e.Kind, e.Partition, e.TopicID, e.Peer, e.Epoch, e.Offset, e.Len, e.Batch = kind, l.partition, l.topicID, -1, epoch, offset, length, batch
	l.env.Event.Emit(e)
	e.Batch = nil
}

// checkOrder asserts the invariant of the offsets.
func (l *Log) checkOrder() {
	invariant.Check(l.logStart <= l.highWatermark && l.highWatermark <= l.written && l.written <= l.next,
		"%s: log start %d, high watermark %d, written %d, next %d", l.partition, l.logStart, l.highWatermark, l.written, l.next)
	invariant.Check(l.logStart <= l.localStart && l.localStart <= l.highWatermark,
		"%s: log start %d, local start %d, high watermark %d",
		l.partition, l.logStart, l.localStart, l.highWatermark)
	invariant.Check(l.written <= l.fetchable && l.fetchable <= l.commit.filed,
		"%s: written %d, fetchable %d, filed %d", l.partition, l.written, l.fetchable, l.commit.filed)
}

// endOf is the first offset after a segment.
func (l *Log) endOf(g *segment) int64 {
	if g == l.active {
		return l.next
	}
	if after := l.segments.after(g); after != nil {
		return after.base
	}
	return math.MaxInt64
}
