package loginfo

import (
	"cmp"
	"slices"
)

// MostComplete returns the logs that have the most committed records, in the order given. There are
// several only if they are equal. lastLeader is one of the logs, or nil. lastEpoch is the last
// leader epoch in which the partition had a leader.
//
// The later last epoch wins, then the higher end offset. That alone is not enough, because a Kafka
// leader commits records of earlier epochs without writing one of its own:
//
//  1. A leads epoch 1 and writes r at offset 5. B leads epoch 2 and writes s at offset 5.
//  2. A leads epoch 3, replicates r to C, and commits r. B is still down.
//  3. All crash. B has the latest epoch, and electing B would truncate r.
//
// So a log loses if it contradicts the last leader's log, or another log's committed records.
func MostComplete(logs []*Log, lastLeader *Log, lastEpoch int32) []*Log {
	// After an unclean election, the last leader may have written below another log's start offset.
	if lastLeader != nil && lastEpoch > 0 && lastLeader.LastEpoch() == lastEpoch {
		logs = slices.DeleteFunc(slices.Clone(logs), (*Log).isRestarted)
	}
	logs = slices.DeleteFunc(slices.Clone(logs), func(l *Log) bool {
		return lastLeader != nil && divergence(l, lastLeader) >= 0 || isExpired(l, logs)
	})
	for len(logs) > 0 {
		best := slices.MaxFunc(logs, compare)
		equal := func(l *Log) bool { return compare(l, best) == 0 }
		refutes := func(l *Log) bool {
			at := divergence(l, best)
			return at >= 0 && l.HighWatermark > at && best.HighWatermark <= at
		}
		if best.LastEpoch() >= lastEpoch || !slices.ContainsFunc(logs, refutes) {
			return slices.DeleteFunc(logs, func(l *Log) bool { return !equal(l) })
		}
		logs = slices.DeleteFunc(logs, equal)
	}
	return nil
}

func compare(a, b *Log) int {
	return cmp.Or(cmp.Compare(a.LastEpoch(), b.LastEpoch()), cmp.Compare(a.EndOffset, b.EndOffset))
}

// isExpired reports whether another replica restarted its log after the end of l. A follower does
// that at its leader's log start offset, so retention has deleted all records of l.
func isExpired(l *Log, all []*Log) bool {
	return slices.ContainsFunc(all, func(other *Log) bool {
		return other.isRestarted() && other.EndOffset > l.EndOffset
	})
}

// isRestarted reports whether a log is empty and has forgotten its epochs.
func (l *Log) isRestarted() bool { return l.LastEpoch() == noEpoch }

// divergence is the first offset at which two logs are known to differ; -1 if one of them
// continues the other.
func divergence(a, b *Log) int64 {
	if a.EndOffset > b.EndOffset {
		a, b = b, a
	}
	differ := func(offset int64) bool {
		x, y := a.epochAt(offset), b.epochAt(offset)
		return offset < a.EndOffset && x != noEpoch && y != noEpoch && x != y
	}
	at := a.EndOffset - 1
	if !differ(at) {
		return -1
	}
	// b may have copied a compacted log in which a's last epoch has no batch left up to that offset.
	// A log that ends in an earlier epoch has not.
	if b.epochAt(at) < a.LastEpoch() && a.LastEpoch() <= b.LastEpoch() && b.HighWatermark > at {
		return -1
	}
	for _, e := range slices.Concat(a.Epochs, b.Epochs) {
		if e.Start < at && differ(e.Start) {
			at = e.Start
		}
	}
	return at
}
