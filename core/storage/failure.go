package storage

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/disk"
)

// A disk failure takes one path:
//
//  1. checkedDisk wraps the error of the call in a DiskError.
//  2. The caller handles the few errors that have a meaning for it: a file that may be missing, a
//     full disk, or an unreadable sector of a segment (isCorruption), which is inspected and
//     repaired. PatientDisk has already waited for space and for file descriptors.
//  3. Any other error goes to Log.fail, which stops the log, or to LogDir.onError if no open log is
//     concerned. An error that says nothing about a disk ends there; see blamesDir.
//     So does the removal of a log's files by another process; see unlinked.go.
//  4. LogDir.Report tells the Manager's owner, which calls Manager.Fail or ends the process. The
//     metadata log has no LogDir, and its owner listens to Log.OnFailure.
//
// So the caller of a method of Log or Manager never has to report the error that it gets.

// DiskError is the error of a call to a disk. Only checkedDisk makes one, where the call returns.
type DiskError struct {
	Dir *LogDir // nil for a log that no Manager has opened, such as the metadata log
	Op  string  // such as "read", "write", "fsync" or "rename"
	Err error
}

const opRead = "read"

// Error returns the disk's own text, which names the call and the file.
func (e *DiskError) Error() string { return e.Err.Error() }

// Unwrap lets errors.Is find the errors of package disk.
func (e *DiskError) Unwrap() error { return e.Err }

// isDeviceFailure reports whether the device has failed a call other than a read. Neither a bad
// sector of a segment nor a change of the log explains that.
func isDeviceFailure(err error) bool {
	e, ok := errors.AsType[*DiskError](err)
	return ok && e.Op != opRead && errors.Is(e, disk.ErrIO)
}

// blamesDir reports whether an error that no caller could handle is a failure of a log directory:
// a call has failed, or a file that the log cannot do without is corrupt or missing. ErrOffline
// only says that the log was closed, or has failed before. Any other error is a bug.
func blamesDir(err error) bool {
	if err == nil {
		return false
	}
	_, isDisk := errors.AsType[*DiskError](err)
	if isDisk || errors.Is(err, ErrCorrupt) || errors.Is(err, disk.ErrNotExist) {
		return true
	}
	invariant.Check(errors.Is(err, ErrOffline), "storage: unhandled error: %v", err)
	return false
}

// fail takes the error, or nil, of work on the log that cannot go on. It stops the log, and reports
// a failure of the directory.
func (l *Log) fail(what string, err error) {
	if err == nil || l.failure != nil {
		return
	}
	isFailure := blamesDir(err)
	if l.deleted && !isDeviceFailure(err) {
		return // Delete has ended the waits for space, and takes the files away
	}
	if !isFailure {
		invariant.Check(l.closed, "%s: %s ends with %v in an open log", l.partition, what, err)
		l.onFailure = nil
	}
	l.stop(what, err)
	if d := l.home; isRemoval(err) && d != nil && d.giveUp != nil && d.giveUp(l) {
		return
	}
	l.home.onError(l.failure)
}

// stop takes the log offline permanently, because it is unknown from here what is durable.
func (l *Log) stop(what string, err error) {
	if l.failure != nil {
		return
	}
	l.failure = fmt.Errorf("storage: %s: %s: %w", l.dir, what, err)
	l.generation++
	l.syncer.stopTimers()
	l.pipeline.abort(ErrOffline)
	l.upkeep.abort(ErrOffline)
	for _, f := range l.onFailure {
		f(l.failure)
	}
	l.onFailure = nil
}

// onError takes the error, or nil, of work in the directory. d is nil if the log has no Manager.
func (d *LogDir) onError(err error) {
	if e, ok := errors.AsType[*DiskError](err); ok {
		d = e.Dir // a move works in two directories
	}
	if blamesDir(err) && d != nil {
		d.Report(err)
	}
}

// Report has the directory taken offline: see Manager.OnDirFailure. The package reports the errors
// of its own work. Other callers report what they find by themselves, such as a missing volume.
func (d *LogDir) Report(err error) {
	invariant.Check(err != nil, "%s: a failure without an error", d.Path)
	if !d.IsOnline() {
		return
	}
	if d.reported == nil {
		d.reported = err
	}
	if d.onFailure != nil {
		d.onFailure(d, err)
	}
}
