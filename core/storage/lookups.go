package storage

// maxLookups bounds the lookups by timestamp that read one log directory at a time. Each holds up
// to two batches, and one request may name every partition.
const maxLookups = 4

// lookups admits them in the order of their arrival.
type lookups struct {
	running    int
	waiting    []func()
	isStarting bool
}

// add calls start when it is its turn. The lookup must call end.
func (q *lookups) add(start func()) {
	q.waiting = append(q.waiting, start)
	q.admit()
}

func (q *lookups) end() {
	q.running--
	q.admit()
}

func (q *lookups) admit() {
	if q.isStarting { // a lookup has ended within its start
		return
	}
	for q.isStarting = true; len(q.waiting) > 0 && q.running < maxLookups; {
		start := q.waiting[0]
		q.waiting[0] = nil
		q.waiting, q.running = q.waiting[1:], q.running+1
		start()
	}
	q.isStarting = false
}
