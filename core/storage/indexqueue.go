package storage

const (
	// indexLoads is how many large segments of a log directory load their indexes at a time. A
	// single fetch may need those of thousands.
	indexLoads = 2
	// largeSegment is the size from which a segment's indexes wait for that.
	largeSegment = 1 << 20
)

// loadQueue is the loads of indexes in one log directory.
type loadQueue struct {
	running int
	waiting []func()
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
func (q *loadQueue) begin(retry func()) bool {
	switch {
	case q == nil:
	case q.running < indexLoads:
		q.running++
	default:
		q.waiting = append(q.waiting, retry)
		return false
	}
	return true
}

func (q *loadQueue) end() {
	if q == nil {
		return
	}
	for q.running--; q.running < indexLoads && len(q.waiting) > 0; {
		retry := q.waiting[0]
		q.waiting[0], q.waiting = nil, q.waiting[1:]
		retry()
	}
}
