package storage

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
	"github.com/twmb/franz-go/pkg/kerr"
)

// opener brings a log back from its directory.
//
// After a clean close it trusts the indexes, and reads only from the last index entry on. After a
// crash it walks each segment from the recovery point on, and always the last one. It marks corrupt
// ranges for the repair. It cuts the log at a torn write, and removes later segments. See
// segmentRecovery and setAside.
type opener struct {
	job
	o      OpenOptions
	names  []string
	all    []*segment
	cut    int64 // bytes removed
	expect int64 // the offset that the next batch must not be below
	damage bool  // what follows is not to be kept
	gone   []*segment
	torn   *segment // ends at its size, but its file goes on
	tail   []piece  // with these
	// reindex is the base of the first segment whose transaction index is to be made anew, as are those of all after it.
	reindex int64
	synced  int64        // below it everything was synced, whatever else is distrusted
	stale   bool         // the epoch checkpoint on disk may lack epochs of the log
	stored  []EpochEntry // what the epoch checkpoint has; nil if that is not known
	aside   setAside
	rules   recoveryRules

	shadow shadow
	given  OpenOptions
	env    *env.Env

	durableEnd int64      // see the function
	suspects   []*segment // whose files differ from the manifest
	loadedLast *segment   // whose transaction index loadLast has read
}

// Open opens the log in a directory, or creates it. What is in the log when done runs is durable. An error is
// KAFKA_STORAGE_ERROR's cause as it is; INCONSISTENT_TOPIC_ID if the directory is another topic's.
func Open(e *env.Env, o OpenOptions, done func(*Log, error)) {
	l := newLog(e, &o)
	p := &opener{job: newJob(l, nil, samePositions), o: o, reindex: math.MaxInt64}
	p.given, p.env = o, e
	l.env.Event = reportSink{l.env.Event, &p.shadow.reports[1]}
	p.durableEnd = durableEnd(&o)
	l.cleaned, p.synced = o.CleanedUpTo, max(o.RecoveryPoint, o.CleanedUpTo)
	if o.Clean {
		p.synced = math.MaxInt64
	}
	steps(func(err error) { p.finish(err, done) },
		func(next func(error)) { l.env.Disk.Mkdir(o.Dir, next) },
		p.list, p.dropSplits, p.finishSwaps, p.runShadow, p.readManifest, p.sweep, p.readTopicID, p.readEpochs,
		p.openSegments, p.restoreEpochs, p.checkEpochs, p.load, p.noteLoaded, p.withdrawManifest, p.removeRest, p.cutTail,
		p.begin, p.learnAge, p.bound, p.settle, p.readReindexMarks, p.readAborted, p.compareShadow, p.loadProducers,
		func(next func(error)) { l.incomplete.saveMark(l, next) },
		p.writeAborted,
		func(next func(error)) { l.incomplete.removeMarks(l, next) },
		p.updateManifest)
}

func (p *opener) finish(err error, done func(*Log, error)) {
	l := p.log
	l.env.Event = p.env.Event
	if err != nil {
		for _, g := range l.segments.all() {
			g.close()
		}
		done(nil, fmt.Errorf("storage: open %s: %w", p.o.Dir, err))
		return
	}
	l.checkOrder()
	if l.checkpoint.covered(l.next) < l.next {
		l.writeEpochsSoon()
	}
	l.setAside, l.shortened = p.aside.records, p.lacksItsEnd()
	p.aside.tell(l)
	l.suspectGuessedTimes()
	l.beginCounting()
	for _, g := range p.suspects {
		l.inspector.suspect(g)
	}
	l.settled = p.o.Clean && p.cut == 0 && (!l.keepProducers || slices.Contains(l.snapshots, l.next))
	l.env.Event.Emit(&event.Event{Kind: event.Recovered, Partition: l.partition, TopicID: l.topicID, Peer: -1, Epoch: l.LatestEpoch(), Offset: l.next, Len: p.cut})
	done(l, nil)
}

func (p *opener) list(next func(error)) {
	p.log.env.Disk.List(p.o.Dir, func(names []string, err error) {
		p.names = names
		next(err)
	})
}

// isNew reports whether the directory was empty. Then begin makes all its files durable at once. A
// crash before that may leave a log without a topic id, but none with records.
func (p *opener) isNew() bool { return len(p.names) == 0 }

func (p *opener) has(name string) bool {
	_, found := slices.BinarySearch(p.names, name) // List sorts
	return found
}

// dropSplits removes the parts of a segment that Kafka was splitting: while one of them is still a .cleaned, those that
// are a .swap already, from there on, do not make up for the segment.
func (p *opener) dropSplits(next func(error)) {
	first := int64(math.MaxInt64)
	for _, name := range p.names {
		if plain, is := strings.CutSuffix(name, cleanedSuffix); is {
			if base, ok := parseFileName(plain, logSuffix); ok {
				first = min(first, base)
			}
		}
	}
	var parts []string
	p.names = slices.DeleteFunc(p.names, func(name string) bool {
		base, ok := parseFileName(name, logSuffix+swapSuffix)
		if ok && base >= first {
			parts = append(parts, name)
		}
		return ok && base >= first
	})
	sequence(len(parts), func(i int, next func(error)) { removeFile(p.log.env.Disk, p.log.path(parts[i]), next) }, next)
}

// sweep removes what a crash left half done.
func (p *opener) sweep(next func(error)) {
	var junk []string
	for _, name := range p.names {
		if p.isJunk(name) {
			junk = append(junk, name)
		}
		if at, ok := parseFileName(name, snapshotSuffix); ok {
			p.log.snapshots = append(p.log.snapshots, at)
		}
	}
	sequence(len(junk), func(i int, next func(error)) {
		removeFile(p.log.env.Disk, p.log.path(junk[i]), next)
	}, next)
}

func (p *opener) isJunk(name string) bool {
	if strings.HasSuffix(name, logSuffix+swapSuffix) {
		return false
	}
	for _, suffix := range []string{".tmp", ".deleted", cleanedSuffix, swapSuffix} {
		if strings.HasSuffix(name, suffix) {
			return true
		}
	}
	for _, suffix := range []string{indexSuffix, timeIndexSuffix, txnIndexSuffix} {
		if base, ok := parseFileName(name, suffix); ok && !p.has(fileName(base, logSuffix)) {
			return p.log.manifest.stored.find(base) == nil
		}
	}
	return false
}

// readTopicID takes the id from partition.metadata, or writes it there.
func (p *opener) readTopicID(next func(error)) {
	l := p.log
	var stored [16]byte
	decide := func(err error) {
		id := p.checkTopicID(stored)
		switch {
		case err != nil && !errors.Is(err, ErrCorrupt):
			next(err)
		case id != p.o.TopicID && id != [16]byte{} && p.o.TopicID != [16]byte{}:
			next(kerr.InconsistentTopicID)
		default:
			if l.topicID = cmp.Or(id, p.o.TopicID); l.topicID == stored {
				next(nil)
				return
			}
			p.writeTopicID(next)
		}
	}
	if !p.has(partitionMetadataFile) {
		decide(nil)
		return
	}
	l.readDerived(l.path(partitionMetadataFile), func(b []byte) (err error) {
		stored, err = parsePartitionMetadata(b)
		return err
	}, decide)
}

func (p *opener) writeTopicID(next func(error)) {
	l := p.log
	write := WriteFileAtomic
	if p.isNew() {
		write = replaceFile
	}
	write(l.env.Disk, l.path(partitionMetadataFile), marshalPartitionMetadata(l.topicID), next)
}

// readEpochs takes the epoch checkpoint. Without a good one the whole log is walked for its epochs.
func (p *opener) readEpochs(next func(error)) {
	if !p.has(epochFile) || p.shadow.reader.found.IgnoresEpochs {
		p.distrust()
	}
	if !p.has(epochFile) {
		next(nil)
		return
	}
	p.log.readDerived(p.log.path(epochFile), func(b []byte) (err error) {
		p.log.checkpoint.sum = checksum(b)
		p.stored, err = parseEpochs(b)
		return err
	}, func(err error) {
		// Only the checkpoint has the epochs below the first segment. The walk replaces the others.
		// The metadata log has its snapshot for them, and a wrong entry would outrank its batches.
		if !p.stale && p.log.partition != event.MetadataPartition || p.log.tier.isPossible {
			p.log.epochs.entries = slices.Clone(p.stored)
		}
		if errors.Is(err, ErrCorrupt) {
			p.distrust()
			err = nil
		}
		next(err)
	})
}

func (p *opener) distrust() {
	p.o.Clean, p.o.RecoveryPoint, p.stale = false, 0, true
	p.log.epochs.entries = nil
}

func (p *opener) openSegments(next func(error)) {
	l := p.log
	for _, base := range p.segmentBases() {
		g := newSegment(base, l.env.Loop.UnixMilli())
		g.aborted.exists, g.sums.aborted = p.has(fileName(base, txnIndexSuffix)), 0
		p.all = append(p.all, g)
	}
	sequence(len(p.all), func(i int, next func(error)) {
		g := p.all[i]
		l.env.Disk.Open(l.pathOf(g.base, logSuffix), func(f disk.File, size int64, err error) {
			if err == nil {
				g.file, g.size, g.named = f, size, true // settle sees to the name
				l.segments.tree.ReplaceOrInsert(g)
				p.applyDescription(g)
			}
			next(err)
		})
	}, next)
}

// checkEpochs distrusts a checkpoint that begins after the log.
//
// Counter-example: the log start moves to 100, which drops the epochs before it from the checkpoint. The power goes before the
// log start is in a checkpoint too, and before the segments are gone. The log starts at 0 again, with batches of no known epoch.
//
// A log that begins with messages of version 0 or 1, or what compaction made of them, has no epochs there.
func (p *opener) checkEpochs(next func(error)) {
	epochs := p.log.epochs.entries
	if len(epochs) == 0 || len(p.all) == 0 || epochs[0].Start <= max(p.o.LogStartOffset, p.all[0].base) {
		next(nil)
		return
	}
	readHeader(p.all[0].file, func(h record.Header, bad, err error) {
		if bad != nil || h.LeaderEpoch >= 0 {
			p.reportLateEpochs()
			p.distrust()
		}
		next(err)
	})
}

// load brings the segments in, in order.
func (p *opener) load(next func(error)) {
	p.extendSynced()
	from := p.recoverFrom()
	sequence(len(p.all), func(i int, next func(error)) {
		g := p.all[i]
		switch {
		case p.damage || g.base < p.expect || i > from && p.isHole(g.base):
			if !p.damage { // only here: bytes before this segment are missing, or it repeats some
				p.damage = true
				p.aside.because("%s does not follow offset %d", fileName(g.base, logSuffix), p.expect)
			}
			p.gone = append(p.gone, g)
			next(nil)
		case i < from:
			p.loadOld(g, next)
		case p.o.Clean:
			p.loadLast(g, next)
		default:
			p.recover(g, next)
		}
	}, next)
}

// isHole reports whether the segments before base have lost their end: bytes that a power loss took before they were synced.
//
// A gap alone does not say so. Compaction leaves some between segments, and Kafka's recovery point may be older than they are.
// But there is a producer snapshot at a segment's base once all before it is durable, whatever became of that since.
func (p *opener) isHole(base int64) bool {
	return base > max(p.expect, p.synced) && !p.has(fileName(base, snapshotSuffix))
}

// recoverFrom is the place of the first segment that is walked.
func (p *opener) recoverFrom() int {
	last := len(p.all) - 1
	if p.o.Clean {
		return last
	}
	if p.shadow.reader.found.IgnoresRecoveryPoint {
		return 0
	}
	for i := last; i > 0; i-- {
		if p.all[i].base <= p.o.RecoveryPoint {
			return i
		}
	}
	return 0
}

// loadOld takes a segment that was settled before the recovery point moved behind it: its last timestamp is enough.
//
// It has to be later than the one before. Kafka makes an index file as long as it may get, and one that is killed leaves zeros at its
// end. By a last record of 1970 retention would delete the segment.
func (p *opener) loadOld(g *segment, next func(error)) {
	l := p.log
	p.expect = g.base
	g.indexed = false
	if g.isDescribed {
		next(nil)
		return
	}
	if !p.has(fileName(g.base, indexSuffix)) || !p.has(fileName(g.base, timeIndexSuffix)) {
		p.reindex = min(p.reindex, g.base)
		l.buildIndex(g, next)
		return
	}
	l.env.Disk.Open(l.pathOf(g.base, timeIndexSuffix), func(f disk.File, size int64, err error) {
		if err != nil {
			next(err)
			return
		}
		if size < timeEntrySize || size%timeEntrySize != 0 {
			f.Close()
			p.loadTimeless(g, size, next)
			return
		}
		b := make([]byte, min(size, 2*timeEntrySize))
		f.ReadAt(b, size-int64(len(b)), func(n int, err error) {
			f.Close()
			times, bad := parseTimeIndex(b[:n])
			if err == nil && bad != nil || isCorruption(err) {
				l.buildIndex(g, next)
				return
			}
			if err == nil {
				g.maxTimestamp, g.maxTimestampOffset = times.last().timestamp, g.base+int64(times.last().relative)
			}
			next(err)
		})
	})
}

// loadTimeless takes a segment whose time index tells nothing: messages of version 0 have no timestamps, and then it is empty.
func (p *opener) loadTimeless(g *segment, size int64, next func(error)) {
	readHeader(g.file, func(h record.Header, bad, err error) {
		if err != nil || bad == nil && size == 0 && h.IsLegacy() && h.MaxTimestamp < 0 {
			next(err)
			return
		}
		p.log.buildIndex(g, next)
	})
}

// removeRest removes the segments behind damage, the last one first: what a power loss leaves has no hole.
func (p *opener) removeRest(next func(error)) {
	l := p.log
	slices.Reverse(p.gone)
	for _, g := range p.gone {
		p.cut += g.size
		g.removed = true
		l.segments.tree.Delete(g)
	}
	sequence(len(p.gone), func(i int, next func(error)) {
		steps(next,
			func(next func(error)) { p.saveSegment(p.gone[i], next) },
			func(next func(error)) { l.removeSegments(p.gone[i:i+1], next) })
	}, next)
}

// cutTail cuts the damaged segment, when none follows it any more.
func (p *opener) cutTail(next func(error)) {
	g := p.torn
	if g == nil {
		next(nil)
		return
	}
	steps(next,
		func(next func(error)) { p.saveTail(g, next) },
		func(next func(error)) { g.file.Truncate(g.size, next) })
}

// begin makes sure that there is a segment to append to.
func (p *opener) begin(next func(error)) {
	l := p.log
	if last, ok := l.segments.tree.Max(); ok && p.expect >= p.o.LogStartOffset {
		l.active, l.next, last.isDescribed = last, max(p.expect, last.base), false
		if len(last.corrupt) > 0 { // an append to a partly written bad sector would fail
			p.beginSegment(next)
			return
		}
		next(nil)
		return
	}
	gone := l.dropSegments(0)
	for _, g := range gone {
		if l.partition != event.MetadataPartition { // whose snapshot replaces them
			p.cut += g.size
		}
	}
	if l.partition != event.MetadataPartition {
		// The batches that survived end below the log start. Their epochs have replaced later ones
		// in the cache, and the log would claim the last of them for the offsets that it lost.
		l.epochs.entries = slices.Clone(p.stored)
	}
	slices.Reverse(gone)
	l.recent.releaseAll()
	l.next = p.o.LogStartOffset
	isOutdated := func(at int64) bool { return at < l.next } // it lacks the batches that are lost
	steps(next,
		func(next func(error)) { l.removeSnapshots(isOutdated, next) },
		func(next func(error)) { p.saveStale(gone, next) },
		func(next func(error)) { l.removeSegments(gone, next) },
		p.beginSegment)
}

// beginSegment creates the active segment at the log's next offset, durably.
func (p *opener) beginSegment(next func(error)) {
	l := p.log
	l.activate(newSegment(l.next, l.env.Loop.UnixMilli()))
	steps(next,
		func(next func(error)) { l.openSegment(l.active, next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
		func(next func(error)) { l.env.Disk.SyncDir(path.Dir(l.dir), next) },
		func(next func(error)) { l.active.named = true; next(nil) })
}

// bound sets the offsets, and the epochs within them.
func (p *opener) bound(next func(error)) {
	l := p.log
	l.localStart = max(p.o.LogStartOffset, l.segments.first().base)
	l.logStart, l.highWatermark = l.localStart, l.localStart
	if l.tier.isPossible {
		l.logStart = p.o.LogStartOffset
	}
	l.endAt(l.next)
	l.recoveryPoint = l.settledTo()
	l.cleaned = min(l.cleaned, l.next)
	l.epochs.truncateFromStart(l.logStart)
	l.epochs.truncateFromEnd(l.next)
	l.checkpoint.last, l.openedEnd = (&epochCache{p.stored}).latest(), l.next
	l.epochsBehind = p.stored == nil || !slices.Equal(l.epochs.entries, p.stored)
	if !l.epochsBehind || !p.stale { // entries too many are no harm before the next batch
		next(nil)
		return
	}
	l.epochsBehind = false
	if p.deferEpochs() {
		next(nil)
		return
	}
	l.writeEpochs(next)
}

// settle makes what was recovered durable: replication counts it from here on.
func (p *opener) settle(next func(error)) {
	l := p.log
	tail := func(at int64) bool { return at > l.next }
	if p.o.Clean || p.isNew() {
		l.removeSnapshots(tail, next)
		return
	}
	all := l.segments.from(p.syncFrom(l.segments.floor(p.o.RecoveryPoint)))
	steps(next,
		func(next func(error)) { l.removeSnapshots(tail, next) },
		func(next func(error)) {
			sequence(len(all), func(i int, next func(error)) { all[i].file.Sync(next) }, next)
		},
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
}

// syncFrom is the first base to sync from: older segments are below the recovery point.
func (p *opener) syncFrom(g *segment) int64 {
	if g == nil {
		return 0
	}
	return g.base
}

func (p *opener) loadProducers(next func(error)) {
	l := p.log
	if !l.keepProducers {
		next(nil)
		return
	}
	l.loadProducers(min(p.reindex, max(p.o.HighWatermark, l.localStart), l.next), l.next, p.keepAborted, func(s producers, err error) {
		l.onReplayed(&s.replayed, min(p.reindex, l.next))
		if l.producers = s; err != nil {
			next(err)
			return
		}
		l.countProducers(0)
		l.expireAborts()
		l.settleSnapshots(p.reindex, next)
	})
}
