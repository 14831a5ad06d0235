package storage

import "github.com/lockstep/lockstep/core/invariant"

// StartLike empties a future log, which continues at the local start of the log that it copies. It
// takes the log start, and the epochs and producers of the records that are only remote. After an
// error the caller may try again. done may run before StartLike returns.
func (l *Log) StartLike(source *Log, done func(error)) {
	if !source.hasRemotePart() {
		l.TruncateFullyAndStartAt(source.logStart, done)
		return
	}
	at := source.localStart
	source.snapshots.lookUp(at, func(snapshot []byte, err error) {
		if err == nil {
			err = l.down()
		}
		var o origin
		if err == nil {
			o, err = RemoteState{source.logStart, at, snapshot, marshalEpochs(source.epochs.entries)}.parse()
		}
		if err != nil {
			done(err)
			return
		}
		l.tier.isPossible = true
		l.truncator.restart(o, done)
	})
}

// StartsAfter reports whether a future log lacks the first records of the log that it copies. That
// log was emptied at a lower offset.
func (l *Log) StartsAfter(source *Log) bool {
	return l.logStart > source.logStart || l.localStart > source.localStart
}

// takeTiering carries the local start and the copied offset over to a future log (KAFKA-16711). The
// local start may lie within one of its segments.
func (l *Log) takeTiering(old *Log) {
	l.tier.isPossible = l.tier.isPossible || old.tier.isPossible
	l.tier.copiedUpTo, l.tier.savedStart = old.tier.copiedUpTo, -1
	if old.hasRemotePart() {
		invariant.Check(!l.StartsAfter(old), "%s: the future log starts at %d and %d, not at %d and %d",
			l.partition, l.logStart, l.localStart, old.logStart, old.localStart)
		l.localStart = old.localStart
	}
}
