package replica

import (
	"time"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kerr"
)

// preparation is a batch that must be changed, off the loop, before it is appended: it gets the time of its append, is compressed anew, or
// is to be told what is wrong with it. Those of a partition are appended in the order in which they came, as are the batches behind them that need nothing.
type preparation struct {
	w       *produceWait
	entry   ProduceEntry
	frame   *network.Frame // of the batch as it came
	epoch   int32          // the leader epoch then
	rules   record.ProduceRules
	nowMs   int64
	size    int64 // bounds the batch that the rules rebuild; 0: they rebuild none
	ready   bool
	changed bool // the batch is in memory of its own
	wrong   []record.RecordError
	work    time.Duration // that took
	err     error
}

// mustPrepare reports whether a batch cannot be appended at once.
func (p *Partition) mustPrepare(e *ProduceEntry) bool {
	return p.held || len(p.preparing) > 0 || p.log.ProduceRules().Demands(e.Batch, e.Facts, p.m.loop.UnixMilli())
}

// prepare appends the entry when it, and all before it, are ready.
func (w *produceWait) prepare(e *ProduceEntry, frame *network.Frame) {
	p, now := w.p, w.p.m.loop.UnixMilli()
	x := &preparation{w: w, entry: *e, frame: frame, epoch: p.leaderEpoch}
	frame.Retain()
	w.op.writing++ // op stays ours
	p.preparing = append(p.preparing, x)
	rules := *p.log.ProduceRules()
	if !rules.Demands(e.Batch, e.Facts, now) {
		x.ready = true
		return
	}
	x.rules, x.nowMs = rules, now
	if x.size = rules.MaxRebuilt(e.Batch, e.Facts); x.size == 0 {
		x.apply()
		return
	}
	p.m.rebuilds.waiting = append(p.m.rebuilds.waiting, x)
	p.m.admitRebuilds()
}

// apply changes the batch off the loop.
func (x *preparation) apply() {
	p := x.w.p
	name, stopwatch := p.id.String(), p.m.env.Stopwatch
	if stopwatch == nil {
		stopwatch = func() time.Duration { return 0 }
	}
	work := func() {
		b, began := x.entry.Batch, stopwatch()
		x.entry.Batch, x.wrong, x.err = x.rules.Apply(b, x.entry.Facts, x.nowMs, name)
		x.changed = x.err == nil && &x.entry.Batch[0] != &b[0]
		x.work = stopwatch() - began
	}
	done := func() {
		x.ready = true
		p.appendPrepared()
	}
	if x.entry.Facts.IsCompressed || x.size > 0 {
		async.OffloadSlow(p.m.loop, work, done)
		return
	}
	p.m.loop.Offload(work, done)
}

func (p *Partition) appendPrepared() {
	for !p.held && len(p.preparing) > 0 && p.preparing[0].ready {
		x := p.preparing[0]
		p.preparing[0] = nil
		p.preparing = p.preparing[1:]
		x.append()
	}
}

func (x *preparation) append() {
	w := x.w
	op, p := w.op, w.p
	frame, isAppended := x.frame, false
	if x.changed {
		frame = nil
	}
	if !w.settled {
		op.results[w.index].Work = x.work
	}
	switch {
	case w.settled: // it took too long, or we do not lead any more
	case x.err != nil:
		op.results[w.index].RecordErrors = x.wrong
		w.settle(x.err)
	case !p.IsLeader() || p.leaderEpoch != x.epoch:
		w.settle(p.refusal())
	case op.acks == acksAll && p.IsUnderMinISR():
		w.settle(kerr.NotEnoughReplicas)
	default:
		isAppended = true
		w.append(&x.entry, frame)
	}
	if !isAppended {
		w.unreserve()
	}
	x.frame.Release()
	op.writing--
	op.maybeFree()
}
