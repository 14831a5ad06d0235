package storage

const (
	// indexLoads is how many large segments of a log directory load their indexes at a time. A
	// single fetch may need those of thousands.
	indexLoads = 2
	// largeSegment is the size from which a segment's indexes wait for that.
	largeSegment = 1 << 20
	// maxLookups bounds the lookups by timestamp that read one log directory at a time. Each holds
	// up to two batches, and one request may name every partition.
	maxLookups = 4
)

// loadQueue bounds the loads of indexes, or of batches for lookups, in one log directory. A running
// load must not wait for another directory, which may hang.
type loadQueue struct {
	running  int
	waiting  []func()
	isWaking bool
}

// loadQueueOf returns nil if the segment's indexes need not wait.
func (l *Log) loadQueueOf(g *segment) *loadQueue {
	large := l.env.Buggify.Threshold("storage/large-segment", largeSegment)
	if l.home == nil || g.size < int64(large) {
		return nil
	}
	return &l.home.indexLoads
}

// begin reports whether a load may run now, until end. Otherwise it calls retry later.
func (q *loadQueue) begin(limit int, retry func()) bool {
	switch {
	case q == nil:
	case q.running < limit:
		q.running++
	default:
		q.waiting = append(q.waiting, retry)
		return false
	}
	return true
}

func (q *loadQueue) end(limit int) {
	if q == nil {
		return
	}
	if q.running--; q.isWaking { // a load has ended within its retry
		return
	}
	for q.isWaking = true; q.running < limit && len(q.waiting) > 0; {
		retry := q.waiting[0]
		q.waiting[0], q.waiting = nil, q.waiting[1:]
		retry()
	}
	q.isWaking = false
}
