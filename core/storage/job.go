package storage

import (
	"cmp"
	"errors"
)

// errAbandoned ends a job without a result, usually because its log has changed. It says nothing
// about the disk, and the job's owner may start another job.
var errAbandoned = errors.New("storage: background job abandoned")

// job guards work on a log that takes several turns, such as a compaction, an inspection or a read
// from disk. The log goes on meanwhile: it may be truncated, moved, closed or deleted, and its disk
// may fail. The work therefore embeds a job, and calls check or step after each wait, before it
// uses a position, a file or a path that it has remembered.
//
// Appends and rolls end no job.
type job struct {
	log         *Log
	seg         *segment // its removal from the log ends the job; nil: no segment's does
	needs       need
	generation  int  // the log's, when the job began
	isCancelled bool // by the job's owner
}

// need is what a job relies on. Each level includes the levels before it.
type need uint8

const (
	// anyLog: no change of the log ends the work, which judges its result itself.
	anyLog need = iota
	// samePositions: the log has not been truncated, has not failed, and has its files open. This is
	// enough for the tasks in the log's queues, which Close waits for.
	samePositions
	// openLog: Close has not been called. This is enough for reading files that are open.
	openLog
	// stablePaths: the log's directory is not about to be renamed, so files can be used by name.
	stablePaths
	// steadyLog: the files and the producer states have followed all truncations.
	steadyLog
)

// newJob begins a job on a log, or on one segment of it. The job may be stale from the start.
func newJob(l *Log, g *segment, needs need) job {
	return job{log: l, seg: g, needs: needs, generation: l.generation}
}

// isStale reports whether the job has lost something that it relies on.
func (j *job) isStale() bool {
	l := j.log
	switch {
	case j.needs == anyLog:
		return false
	case j.isCancelled || j.generation != l.generation || j.seg != nil && j.seg.removed:
		return true
	case j.needs >= openLog && l.down() != nil:
		return true
	case j.needs >= stablePaths && l.moving:
		return true
	}
	return j.needs >= steadyLog && !l.isSteady()
}

// check returns errAbandoned if the job is stale, and otherwise err, the result of its last wait.
// A file that was closed or removed under a job proves nothing about the disk, so check drops the
// error of a stale job, unless the device has failed.
func (j *job) check(err error) error {
	if j.isStale() && !isDeviceFailure(err) {
		return errAbandoned
	}
	return err
}

// step returns a callback that passes its error through check to next.
func (j *job) step(next func(error)) func(error) {
	return func(err error) { next(j.check(err)) }
}

// fail takes the error, or nil, that the job ends with. It fails the log unless check
// returns nil or errAbandoned.
func (j *job) fail(what string, err error) {
	if err = j.check(err); !errors.Is(err, errAbandoned) {
		j.log.fail(what, err)
	}
}

// checkForCaller is check for a job whose result leaves the package. It returns ErrOffline or
// ErrTruncated in place of errAbandoned.
func (j *job) checkForCaller(err error) error {
	if j.isStale() {
		return cmp.Or(j.log.down(), ErrTruncated)
	}
	return err
}
