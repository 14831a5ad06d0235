package storage

import (
	"maps"
	"time"

	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// A log has an entry for each aborted transaction until the marker leaves the disk, and it cannot
// reject a marker. So a producer answers for an abort when it begins its next transaction.

// abortDebtTime is for how long that is demanded. It is the longest pause of a producer that the
// node has no room for.
const abortDebtTime = time.Minute

// countAborted follows a new entry of the transaction index.
func (l *Log) countAborted(t AbortedTxn) {
	if l.env.State == nil {
		return
	}
	l.env.State.Main(statelimit.Transactions).Add(statelimit.AbortBytes)
	if l.producers.abortedAt == nil {
		l.producers.abortedAt = map[int64]int64{}
	}
	l.producers.abortedAt[t.ProducerID] = l.env.Loop.UnixMilli()
}

// SettleAbort returns the error of admit if a producer has just aborted a transaction, and no call
// has succeeded since.
func (l *Log) SettleAbort(producer int64, admit func() error) error {
	at, isOwed := l.producers.abortedAt[producer]
	if !isOwed {
		return nil
	}
	if age := l.env.Loop.UnixMilli() - at; age >= 0 && age < abortDebtTime.Milliseconds() {
		if err := admit(); err != nil {
			return err
		}
	}
	delete(l.producers.abortedAt, producer)
	return nil
}

// expireAborts runs with the retention, which may also remove entries.
func (l *Log) expireAborts() {
	oldest := l.env.Loop.UnixMilli() - abortDebtTime.Milliseconds()
	isOld := func(_, at int64) bool { return at < oldest }
	maps.DeleteFunc(l.producers.abortedAt, isOld) // order: independent deletions
	if len(l.producers.abortedAt) == 0 {
		l.producers.abortedAt = nil
	}
	l.env.State.Main(statelimit.Transactions).Touch()
}

// weighAborts returns the bytes of all transaction indexes.
func (m *Manager) weighAborts() (bytes int64) {
	m.logs.Ascend(func(l *Log) bool {
		l.segments.tree.Ascend(func(g *segment) bool {
			bytes += int64(len(g.aborted.entries)) * statelimit.AbortBytes
			return true
		})
		return true
	})
	return bytes
}
