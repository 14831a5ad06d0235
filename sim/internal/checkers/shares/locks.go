package shares

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I18, the locks of acquired records: a lock lasts share.record.lock.duration.ms, unless the
// member's session or the leader epoch ends first.

// Lock is a member's lock on some records, which it has neither acknowledged nor renewed before.
// The zero value stands for any other lock.
type Lock struct {
	Offset   int64             // of the first record
	From, To scheduler.Instant // it began between these
	Lasts    time.Duration
}

// LocksDenied checks INVALID_RECORD_STATE for a partition's acknowledgements, in the session that
// acquired the records. At least one of their locks must have ended.
func (s *Shares) LocksDenied(
	broker int32, partition int, locks []Lock, now scheduler.Instant,
) []judge.Violation {
	check := s.ledger.Compare(judge.I18)
	for _, l := range locks {
		if now.Sub(l.From) >= l.Lasts || s.leadersSince(partition, l.From) > 0 {
			return nil
		}
	}
	if check.Waives(judge.LeaderDeposed, s.isDeposed(partition, broker)) {
		return nil
	}
	l := locks[0]
	return s.violation(check, partition, l.Offset, now, "broker %d rejected the acknowledgement of "+
		"%s at most %s after its delivery, but the lock lasts %s", broker,
		logmodel.RecordName(s.partitions[partition], l.Offset), now.Sub(l.From), l.Lasts)
}

// LocksHeld checks acknowledgements that succeeded. None of their locks had ended when the member
// sent them, even on a broker whose timers are a quarter late.
func (s *Shares) LocksHeld(
	partition int, locks []Lock, sent, now scheduler.Instant,
) []judge.Violation {
	check := s.ledger.Compare(judge.I18)
	for _, l := range locks {
		if l.Lasts > 0 && sent.Sub(l.To) > l.Lasts*5/4 && !s.isDeleted(partition, l.Offset) {
			return s.violation(check, partition, l.Offset, now, "a member acknowledged %s at least "+
				"%s after its delivery, but the lock lasts %s",
				logmodel.RecordName(s.partitions[partition], l.Offset), sent.Sub(l.To), l.Lasts)
		}
	}
	return nil
}
