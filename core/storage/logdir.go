package storage

import (
	"bytes"
	"errors"
	"path"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/journal"
	"github.com/lockstep/lockstep/disk"
)

// LogDir is one of a broker's log directories (KIP-112): a disk with logs, their checkpoints, and the mark of a clean shutdown.
type LogDir struct {
	Path     string   // as log.dirs names it
	ID       [16]byte // its directory.id; zero: it failed before that was read
	Metadata bool     // it has the metadata log, without which the broker cannot be
	IsShort  bool     // it remembers another log directory of this node, which was not found at the start
	// IsCordoned: an administrator wants no new partitions in it (KIP-1066).
	IsCordoned bool
	// MayBeTiered is remote.log.storage.system.enable. Set it before OpenManager.
	MayBeTiered bool
	// JournalBytes is log.journal.max.bytes; 0: each log fsyncs its own files. Set it before
	// OpenManager.
	JournalBytes int64

	env       *env.Env // the broker's, with this disk
	failure   error    // why it is offline
	lookups   loadQueue
	reported  error                // the first error that Report got
	onFailure func(*LogDir, error) // see Manager.OnDirFailure; nil while OpenManager runs
	giveUp    func(*Log) bool      // see Manager.OnGivenUp; may be nil
	givenUp   []event.Partition
	journal   *journal.Journal // nil until a log needs it
	// journalSerial is the journal's LeastSerial after the start's replay.
	journalSerial int64
	noSpace       error // a noSpaceError

	indexLoads loadQueue

	// What lay in it when it failed, or was being made or removed: it may come back with the next incarnation, and there must not be another log of
	// those until then.
	lost map[event.Partition][16]byte

	// isInherited: Apache Kafka or an older release has run here last, so the manifests are outdated.
	// They replace the checkpoint of the high watermarks within seconds, without its sumEntry.
	isInherited bool

	clean          bool
	cleanEpoch     int64                     // the broker epoch in the mark that was read; -1 without one
	highWatermarks map[event.Partition]int64 // what their checkpoint has at most
	points         map[event.Partition]int64 // likewise the recovery points
	save           func(done func(error))    // writes the checkpoints; an error is of this directory
	unsaved        error                     // why its own were not written the last time
	starts         map[event.Partition]int64 // what the log start checkpoint has at most
	cleaned        map[event.Partition]int64 // the checkpoint as read, while logs are opened
	closedSums     map[event.Partition]int64 // likewise
	generations    map[event.Partition]int64 // what the generationFile has at most
	last           map[string][]byte         // content of the checkpoint files

	logs                        int // current and future ones, and those being created
	epochWriter, manifestWriter lateWriter
	// unclosed counts the logs that a failed swap has left here without their fsync and their epoch
	// checkpoint. The next start must recover them, so the shutdown is not clean.
	unclosed int

	scrubber                 *scrubber // nil before StartScrubbing
	scrubbed, scrubbedOnDisk scrubMark // for the next checkpoint, and of the last one
}

// NewLogDir is the directory on the disk of e.
func NewLogDir(e *env.Env, path string, id [16]byte) *LogDir {
	return &LogDir{Path: path, ID: id, env: e, noSpace: noSpaceError(path), cleanEpoch: -1, last: map[string][]byte{}, lost: map[event.Partition][16]byte{}}
}

// Disk is the directory as a disk, whose errors are DiskErrors.
func (d *LogDir) Disk() disk.Disk { return &checkedDisk{Disk: d.env.Disk, dir: d} }

// IsOnline reports whether the directory has not failed.
func (d *LogDir) IsOnline() bool { return d.failure == nil }

// Break marks a directory that could not be read at all; it is for before OpenManager.
func (d *LogDir) Break(err error) { d.failure = err }

// GiveUp ends all waiting for space: see PatientDisk.
func (d *LogDir) GiveUp() {
	if p, ok := d.env.Disk.(*PatientDisk); ok && !p.gaveUp {
		p.GiveUp()
	}
}

// IsFull reports whether the directory has no space for records.
func (d *LogDir) IsFull() bool {
	p, ok := d.env.Disk.(*PatientDisk)
	return ok && p.IsFull()
}

// TakesLogs reports whether new partitions may be put into the directory.
func (d *LogDir) TakesLogs() bool { return !d.IsCordoned && !d.IsFull() }

// reluctance is 0 if the directory takes logs, and greater the worse a place it is for another one.
func (d *LogDir) reluctance() int {
	switch {
	case d.IsFull():
		return 2
	case d.IsCordoned:
		return 1
	}
	return 0
}

// NoSpace is what a client is told that wants more written to the directory while it is full; else nil.
func (d *LogDir) NoSpace() error {
	if !d.IsFull() {
		return nil
	}
	return d.noSpace
}

// noSpaceError is KAFKA_STORAGE_ERROR with its cause, and what helps.
type noSpaceError string

func (e noSpaceError) Error() string {
	return "no space in log directory " + string(e) + ": delete topics or records, or reduce " +
		"retention.ms or retention.bytes"
}

func (noSpaceError) Unwrap() error { return ErrOffline }

// OnSpaceChange calls f whenever the directory gets full, and when it has space again.
func (d *LogDir) OnSpaceChange(f func()) {
	if p, ok := d.env.Disk.(*PatientDisk); ok {
		p.Watch(f)
	}
}

// KeepReserve keeps a little of the directory's disk back: see PatientDisk.
func (d *LogDir) KeepReserve(done func()) {
	if p, ok := d.env.Disk.(*PatientDisk); ok && d.IsOnline() {
		p.KeepReserve(done)
		return
	}
	done()
}

// Failure is why the directory is offline, or nil.
func (d *LogDir) Failure() error { return d.failure }

// readMarks takes the mark of a clean shutdown off, which is durable when the root is synced, and reads the checkpoints.
func (d *LogDir) readMarks(names []string, done func(error)) {
	steps(done,
		func(next func(error)) { d.takeCleanMark(names, next) },
		func(next func(error)) { d.readOffsets(recoveryPointFile, &d.points, next) },
		func(next func(error)) { d.readOffsets(logStartFile, &d.starts, next) },
		func(next func(error)) { d.readOffsets(replicationFile, &d.highWatermarks, next) },
		func(next func(error)) { d.readOffsets(cleanerFile, &d.cleaned, next) },
		func(next func(error)) { d.readOffsets(generationFile, &d.generations, next) },
		d.readClosedSums,
		func(next func(error)) { d.readScrubMark(names, next) })
}

func (d *LogDir) takeCleanMark(names []string, next func(error)) {
	for _, name := range names {
		if name == cleanShutdownFile {
			d.clean = true
		}
	}
	if !d.clean {
		next(nil)
		return
	}
	steps(next,
		d.readCleanMark,
		func(next func(error)) { removeFile(d.Disk(), cleanShutdownFile, next) })
}

func (d *LogDir) readCleanMark(next func(error)) {
	ReadFile(d.Disk(), cleanShutdownFile, func(b []byte, err error) {
		if d.cleanEpoch = parseCleanShutdown(b); isCorruption(err) {
			err = nil // the next file shows whether the disk has failed
		}
		next(err)
	})
}

func (d *LogDir) writeCleanMark(brokerEpoch int64, done func(error)) {
	WriteFileAtomic(d.Disk(), cleanShutdownFile, marshalCleanShutdown(brokerEpoch), done)
}

// readOffsets reads an offset checkpoint; a missing or damaged one is as good as an empty one.
func (d *LogDir) readOffsets(file string, into *map[event.Partition]int64, next func(error)) {
	*into = map[event.Partition]int64{}
	readOptional(d.Disk(), file, func(b []byte) error {
		entries, err := parseOffsets(b)
		if err != nil {
			return err
		}
		entries, hasSum, err := withoutSum(entries)
		if file == replicationFile {
			d.isInherited = err == nil && len(b) > 0 && !hasSum
		}
		for _, e := range entries {
			(*into)[e.partition] = e.offset
		}
		return err
	}, func(err error) {
		if errors.Is(err, ErrCorrupt) {
			reportFile(d.env, event.Partition{}, path.Join(d.Path, file), err)
		} else if !errors.Is(err, disk.ErrNotExist) {
			next(err)
			return
		}
		next(nil)
	})
}

// checkpoint writes the recovery points, log starts and high watermarks of the directory's logs, where they have changed.
func (d *LogDir) checkpoint(o offsets, done func(error)) {
	generations := d.withJournalSerial(o.generations)
	steps(done,
		func(next func(error)) { d.writeLowerable(recoveryPointFile, d.points, o.points, next) },
		func(next func(error)) { d.writeLowerable(logStartFile, d.starts, o.starts, next) },
		func(next func(error)) { d.writeLowerable(replicationFile, d.highWatermarks, o.highWatermarks, next) },
		func(next func(error)) { d.writeCleaned(o.cleaned, next) },
		func(next func(error)) { d.writeLowerable(generationFile, d.generations, generations, next) },
		d.writeScrubMark)
}

// offsets is the content of the checkpoints.
type offsets struct{ points, starts, highWatermarks, cleaned, generations []partitionOffset }

// saved is what the checkpoints have of one log. Where a log starts is 0 if its first segment tells.
// That segment does not tell it of a log that may be tiered.
type saved struct{ recoveryPoint, logStart, highWatermark, cleaned, generation int64 }

func (l *Log) saved() saved {
	if l.tier.restarts > 0 {
		return l.tier.before
	}
	covered := l.checkpoint.covered
	// Recovery also keeps a corrupt batch whose last offset is the recovery point.
	recoveryPoint := min(l.recoveryPoint, max(0, covered(l.recoveryPoint+1)-1))
	s := saved{recoveryPoint, covered(l.syncer.durableStart()), l.highWatermark, l.CleanedUpTo(), 0}
	s.generation = l.manifest.checkpointed()
	if l.logStart <= l.segments.first().base && !l.tier.isPossible {
		s.logStart = 0
	}
	l.checkSaved(s)
	return s
}

func (o *offsets) add(p event.Partition, s saved) {
	o.points = append(o.points, partitionOffset{p, s.recoveryPoint})
	o.highWatermarks = append(o.highWatermarks, partitionOffset{p, s.highWatermark})
	if s.logStart > 0 {
		o.starts = append(o.starts, partitionOffset{p, s.logStart})
	}
	if s.generation > 0 {
		o.generations = append(o.generations, partitionOffset{p, s.generation})
	}
	if s.cleaned > 0 {
		o.cleaned = append(o.cleaned, partitionOffset{p, s.cleaned})
	}
}

// savedOf is what the checkpoints had of a log at the start.
func (d *LogDir) savedOf(p event.Partition) saved {
	return saved{d.points[p], d.starts[p], d.highWatermarks[p], d.cleaned[p], d.generations[p]}
}

// writeCleaned writes the cleaner's checkpoint, which is not there until a log was compacted.
func (d *LogDir) writeCleaned(entries []partitionOffset, next func(error)) {
	if len(entries) == 0 && d.last[cleanerFile] == nil {
		next(nil)
		return
	}
	d.writeOffsets(cleanerFile, entries, next)
}

func (d *LogDir) writeOffsets(file string, entries []partitionOffset, next func(error)) {
	if file != recoveryPointFile { // older releases would miss the log of the sumEntry
		entries = withSum(entries)
	}
	content := marshalOffsets(entries)
	if bytes.Equal(d.last[file], content) {
		next(nil)
		return
	}
	WriteFileAtomic(d.Disk(), file, content, func(err error) {
		if err == nil {
			d.last[file] = content
		}
		next(err)
	})
}
