package storage

import (
	"errors"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/disk"
)

// rewrite is a job that replaces segments: a compaction or a repair. It writes files in the log's
// directory, so the log waits for its end before it closes, moves or deletes that directory.
type rewrite struct {
	job
	nowMs    int64    // when it began
	onEnd    []func() // its waiters
	onCancel func()   // ends a wait for work outside of the log; may be nil
}

// rewriter admits one rewrite of a log at a time.
type rewriter struct {
	running       *rewrite // nil: none
	isPaused      bool     // see PauseCleaning
	isUncleanable bool     // a compaction has met a corrupt batch, and no repair has followed
	skipped       skipped
	// resumeAt is where the next compaction goes on in a batch that has more keys than the offset
	// map holds; 0: none. Whatever lowers Log.cleaned or truncates the log resets it.
	resumeAt int64
}

// beginRewrite registers a rewrite with a log that has none.
func beginRewrite(l *Log) *rewrite {
	invariant.Check(l.rewriter.running == nil, "%s: two rewrites at a time", l.partition)
	r := &rewrite{job: newJob(l, nil, stablePaths), nowMs: l.env.Loop.UnixMilli()}
	l.rewriter.running = r
	return r
}

// end lets the next rewrite begin. err is an error that the rewrite has not handled, or nil. A
// rewrite that was abandoned or found no space is tried again later.
func (r *rewrite) end(op string, err error) {
	r.log.rewriter.running = nil
	if !errors.Is(err, disk.ErrNoSpace) {
		r.fail(op, err)
	}
	for _, f := range r.onEnd {
		f()
	}
}

// stop cancels the running rewrite, if there is one, and calls done when it has ended.
func (w *rewriter) stop(done func(error)) {
	r := w.running
	if r == nil {
		done(nil)
		return
	}
	r.isCancelled = true
	r.onEnd = append(r.onEnd, func() { done(nil) })
	if r.onCancel != nil {
		r.log.env.Loop.Defer(r.onCancel)
	}
}

// IsRewriting reports whether a repair or the cleaner is writing a segment.
func (l *Log) IsRewriting() bool { return l.rewriter.running != nil }

// PauseCleaning ends a running compaction or repair, and lets no compaction begin until
// ResumeCleaning: a log and its copy must have the same bytes. done runs in a later turn.
func (l *Log) PauseCleaning(done func()) {
	l.rewriter.isPaused = true
	l.env.Loop.Defer(func() { l.rewriter.stop(func(error) { done() }) })
}

// ResumeCleaning ends a pause.
func (l *Log) ResumeCleaning() { l.rewriter.isPaused = false }
