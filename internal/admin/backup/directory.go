package backup

import (
	"errors"

	"github.com/lockstep/lockstep/core/event"
)

// directory is the destination of a backup.
type directory struct{ *backup }

func (d directory) open(p event.Partition, topicID [16]byte) (*logCopy, error) {
	return newFileCopy(d.o.Dir, p, topicID)
}

func (d directory) drop(l *logCopy) error { return asWriteError(d.o.Dir.Remove(l.segments.name)) }

func (directory) continueAt(l *logCopy, _ leadership, start int64) error { return l.startAt(start) }

// verify makes sure that the copy is a prefix of the leader's log, or else empties it.
//
// Counter-example without it: the backup copies offsets 0 to 99. An unclean election truncates the
// log to 50, and producers fill it to 120 again. The backup continues at 100: it has 50 records
// that the cluster lost, and lacks the 50 acknowledged ones in their place.
func (d directory) verify(l *logCopy, lead leadership) error {
	isPrefix := false
	if l.epoch >= 0 {
		var err error
		isPrefix, err = d.cluster.hasPrefix(lead, l.epoch, l.next)
		if isPrefix && err == nil {
			isPrefix, err = d.cluster.hasBatchAt(lead, l.next-1)
		}
		if err != nil && !(d.o.SkipRemote && errors.Is(err, errRemote)) {
			return err
		}
	}
	if !isPrefix {
		l.forget()
		return l.segments.empty()
	}
	l.successorsEnd = min(l.successorsEnd, l.next)
	return nil
}
