package share

import (
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// writer has the coordinator store changes of a partition, one request at a time. What changes
// meanwhile goes with the next.
type writer struct {
	busy    bool
	due     bool  // there are changes, or the start has moved
	start   int64 // that the coordinator has stored
	changes []sharestate.Batch
	told    []func(error) // who waits for these changes
	sent    []sharestate.Batch
	waiting []func(error) // who waits for those that were sent

	// retryAt delays the release of expired locks after a failed write, which has restored them.
	retryAt scheduler.Instant
}

// store has changes stored, if there are any; done may be nil.
func (p *Partition) store(changes []sharestate.Batch, done func(error)) {
	if len(changes) > 0 {
		p.writer.changes = append(p.writer.changes, changes...)
		if done != nil {
			p.writer.told = append(p.writer.told, done)
		}
		p.storeStart()
	} else if done != nil {
		done(nil)
	}
}

// storeStart has the start stored, and the changes so far.
func (p *Partition) storeStart() {
	if p.m.env.Buggify.Costly() {
		p.checkInvariants()
	}
	p.writer.due = true
	p.flush()
}

// flush has stored what is due, unless the coordinator is still to answer.
func (p *Partition) flush() {
	if w := &p.writer; w.due && !w.busy && !p.gone {
		p.write()
	}
}

func (p *Partition) write() {
	w := &p.writer
	invariant.Check(!p.loading, "share partition %s writes before it is loaded", p.id)
	invariant.Check(len(w.sent) == 0 && len(w.waiting) == 0, "share partition %s has two writes", p.id)
	w.busy, w.due = true, false
	w.sent, w.changes = w.changes, nil
	w.waiting, w.told = w.told, nil
	start, complete := p.runs.progress()
	p.checkStart(start)
	answered := func(err error) {
		if err == nil {
			w.start = start
		}
		p.written(err)
	}
	p.m.persister.Write(p.key, &sharestate.Write{
		StateEpoch:  p.stateEpoch,
		LeaderEpoch: p.epoch,
		Start:       start,
		Complete:    complete,
		Batches:     sharestate.Merge(nil, w.sent, start),
	}, answered)
}

// written goes on when the coordinator has answered. If it follows another leader, or another state,
// this partition is over.
func (p *Partition) written(err error) {
	w := &p.writer
	if p.gone {
		return
	}
	invariant.Check(w.busy, "share partition %s has a response without a write", p.id)
	if err == kerr.FencedStateEpoch { // no client knows that code
		p.end(kerr.NotLeaderForPartition)
		return
	}
	if err == kerr.FencedLeaderEpoch || err == kerr.UnknownTopicOrPartition ||
		err == kerr.InvalidRequest {
		p.end(err)
		return
	}
	stored, waiting := w.sent, w.waiting
	p.runs.stored(stored, err != nil)
	w.busy, w.sent, w.waiting = false, nil, nil
	if p.m.env.Buggify.Costly() {
		p.checkInvariants()
	}
	if err == nil {
		p.writeDeadLetters(stored)
	} else {
		w.retryAt = p.m.now().Add(storeAgainAfter)
	}
	for _, done := range waiting {
		done(err)
	}
	w.due = w.due || p.runs.start > w.start
	if err == nil || len(w.changes) > 0 {
		p.flush()
	} else if w.due { // no member says it again
		p.m.env.Loop.AfterFunc(storeAgainAfter, p.flush)
	}
	p.arm()
	p.wake()
	p.endIfUnused()
}

func (w *writer) isActive() bool { return w.busy || w.due }

// fail tells all who wait that nothing more is stored.
func (w *writer) fail(err error) {
	all := append(w.waiting, w.told...)
	*w = writer{busy: true}
	for _, done := range all {
		done(err)
	}
}
