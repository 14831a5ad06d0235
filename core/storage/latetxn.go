package storage

// HasTransactionIdleSince reports whether the producer of the oldest open transaction wrote its
// last batch before a time in Unix ms. That transaction holds back the last stable offset. A batch
// without a timestamp has no age.
func (l *Log) HasTransactionIdleSince(unixMs int64) bool {
	for _, t := range l.producers.txns {
		if t.last < 0 {
			p := l.producers.states[t.producerID]
			return p != nil && p.LastTimestamp > 0 && p.LastTimestamp < unixMs
		}
	}
	return false
}
