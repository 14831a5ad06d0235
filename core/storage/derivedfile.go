package storage

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// Indexes, producer snapshots, checkpoints and manifests follow from the segments or from other
// replicas. A log reports such a file if it is corrupt or unreadable, and does without it.

var (
	errChecksum = fmt.Errorf("%w: wrong checksum", ErrCorrupt)
	errMissing  = errors.New("the file is missing")
)

// readDerived reads a file, which it creates if there is none, and passes its content to parse. The
// error wraps ErrCorrupt if parse returns such an error, or if only this file is unreadable.
func readDerived(d disk.Disk, name string, parse func([]byte) error, done func(error)) {
	read := func(onUnreadable func(error)) {
		readExisting(d, name, func(b []byte, err error) {
			switch {
			case err == nil:
				done(parse(b))
			case errors.Is(err, disk.ErrIO) && !isDeviceFailure(err):
				onUnreadable(err)
			default:
				done(err)
			}
		})
	}
	discard := func(why error) { // a write into a bad sector would fail too
		removeFile(d, name, func(err error) {
			if err == nil {
				err = fmt.Errorf("%w: %v", ErrCorrupt, why)
			}
			done(err)
		})
	}
	read(func(error) {
		probeFile(d, MetaPropertiesFile, func(err error) {
			if err != nil {
				done(err)
				return
			}
			read(discard)
		})
	})
}

// readOptional is readDerived for a file that may be missing, which is disk.ErrNotExist.
func readOptional(d disk.Disk, name string, parse func([]byte) error, done func(error)) {
	findFile(d, name, func(found bool, err error) {
		if found {
			readDerived(d, name, parse, done)
			return
		}
		done(cmp.Or(err, disk.ErrNotExist))
	})
}

// readDerived is the function of that name for a file of the log. It reports a corrupt one.
func (l *Log) readDerived(name string, parse func([]byte) error, done func(error)) {
	readDerived(l.env.Disk, name, parse, func(err error) {
		if errors.Is(err, ErrCorrupt) {
			l.reportFile(name, err)
		}
		done(err)
	})
}

// checkSum compares a file's content with its known checksum, or makes that known.
func checkSum(known *uint32, content []byte) error {
	if sum := checksum(content); *known == 0 {
		*known = sum
	} else if *known != sum {
		return errChecksum
	}
	return nil
}

func (l *Log) reportFile(name string, why error) {
	reportFile(l.env, l.partition, l.fullPath(name), why)
}

func reportFile(e *env.Env, p event.Partition, path string, why error) {
	e.Event.Emit(&event.Event{
		Kind: event.FileCorrupt, Partition: p, Peer: -1, Epoch: -1, Offset: -1,
		Note: path + ": " + why.Error(),
	})
}
