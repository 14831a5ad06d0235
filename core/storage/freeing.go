package storage

// freeing tracks the deletions that free a full disk. They bypass the log's queues and use paths,
// so they must not overlap a rename of the log's directory.
type freeing struct {
	running  int
	waiting  []func(error) // for the end of all that run
	isPaused bool          // until the log's move ends
}

// deleteAtOnce removes files on a full disk. Queued after a write that waits for space, the
// deletion could never free any.
func (r *retention) deleteAtOnce(start int64, gone []*segment, done func(error)) {
	l := r.log
	f := &r.freeing
	if f.isPaused {
		l.afterMove = append(l.afterMove, func() { r.deleteAtOnce(start, gone, done) })
		return
	}
	f.running++
	proceed := func(next func(error)) { next(nil) }
	remove := func(next func(error)) { r.deleteBelow(start, gone, proceed, next) }
	end := func(err error) {
		l.fail("delete segments", err)
		done(offlineIf(err))
		if f.running--; f.running > 0 {
			return
		}
		waiting := f.waiting
		f.waiting = nil
		for _, next := range waiting {
			next(l.failure)
		}
	}
	steps(end, l.manifest.withdraw, remove)
}

// await calls done when no deletion runs. A closed log begins no more.
func (f *freeing) await(done func(error)) {
	if f.running == 0 {
		done(nil)
		return
	}
	f.waiting = append(f.waiting, done)
}

// pause is await for a moving log, which stays open. If the rename itself finds no space, only the
// reserve or another log can free some.
func (f *freeing) pause(done func(error)) {
	f.isPaused = true
	f.await(done)
}
