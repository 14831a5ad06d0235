package osdisk

import (
	"errors"
	"io"
	"os"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/directio"
)

type opKind uint8

const (
	opRead opKind = iota
	opWrite
	opSync
	opTruncate
)

// op is a call on a file under way. It holds a reference to the file. Records are reused, with
// their bound functions, so that a call allocates nothing.
type op struct {
	kind      opKind
	file      *File
	p         []byte
	bufs      [][]byte
	pos       int64 // of a truncation: the new size
	n         int
	err       error
	held      bool // the file is retained
	queued    bool // counts as pending
	short     bool // runs as a job of RunIO, where it should not block
	uncached  bool // a read that bypasses the page cache
	thenSyncs bool // a write that becomes a sync when it has succeeded
	done      func(err error)
	readDone  func(n int, err error)
	check     func() // follows a read that has filled p; may be nil

	call call

	one              [1][]byte // room for a vector of one
	onWorker, onLoop func()
	onShort          func() (done func())
	next             *op // among the unused
}

// begin takes a record for a call. If its err is set, the call fails at once.
func (f *File) begin(kind opKind) *op {
	o := f.disk.takeOp()
	o.kind, o.file = kind, f
	if f.refs.Load() <= 0 {
		o.err = disk.ErrClosed
		return o
	}
	f.Retain()
	o.held = true
	f.disk.calls.add(&o.call, verbs[kind], f.name)
	if f.poisoned {
		o.err = disk.ErrPoisoned
	}
	return o
}

func (d *Disk) takeOp() *op {
	o := d.unused
	if o == nil {
		o = &op{}
		o.onWorker, o.onLoop, o.onShort = o.workAndPost, o.complete, o.workShort
		return o
	}
	d.unused, o.next = o.next, nil
	return o
}

// post completes the call in a later turn.
func (o *op) post() { o.file.disk.poster.Post(o.onLoop) }

// submit hands the call to a worker, unless it has failed.
func (o *op) submit() {
	if o.err != nil {
		o.post()
		return
	}
	o.queued = true // before a worker may see it
	o.file.addPending(o.kind, 1)
	if !o.hand(o.file.disk.workers) {
		o.queued = false
		o.file.addPending(o.kind, -1)
		o.err = disk.ErrClosed
		o.post()
	}
}

// ioRunner is a loop that runs short system calls on the goroutine that ran its turns.
type ioRunner interface {
	RunIO(job func() (done func()))
}

// submitShort is submit for a small read or write, which the page cache can probably serve at once.
func (o *op) submitShort() {
	loop, ok := o.file.disk.poster.(ioRunner)
	if !ok {
		o.submit()
		return
	}
	o.queued, o.short = true, true
	o.file.addPending(o.kind, 1)
	loop.RunIO(o.onShort)
}

// workShort does the call if it need not wait for a descriptor or the device, and returns the turn
// that completes it. Otherwise it hands the call to a worker.
func (o *op) workShort() (done func()) {
	w := o.file.disk.workers
	if !w.enter() {
		o.err = disk.ErrClosed
		return o.onLoop
	}
	defer w.leave()
	if o.kind == opRead && o.readCached() || o.kind == opWrite && o.workNow() {
		o.checkRead()
		return o.onLoop
	}
	o.short = false
	if o.hand(w) {
		return nil
	}
	o.err = disk.ErrClosed
	return o.onLoop
}

func (o *op) hand(w *workers) bool {
	if o.kind == opSync {
		return w.submitSlow(o.onWorker)
	}
	return w.submit(o.onWorker)
}

func (o *op) workAndPost() {
	if o.work(); o.thenSyncs && o.err == nil {
		o.kind = opSync
		o.work()
	}
	o.checkRead()
	o.post()
}

func (o *op) checkRead() {
	if o.check != nil && o.err == nil && o.n == len(o.p) {
		o.check()
	}
}

// work does the call. It runs on a worker.
func (o *op) work() {
	if o.uncached && o.readDirect() {
		return
	}
	f := o.file
	take := f.take
	if o.kind == opSync {
		take = f.takeToSync
	}
	h, err := take()
	if err != nil {
		o.err = err
		return
	}
	o.workWith(h)
}

// workNow does the call if the file has a descriptor at the moment.
func (o *op) workNow() bool {
	h := o.file.tryTake()
	if h == nil {
		return false
	}
	o.workWith(h)
	return true
}

// workWith does the call with the file's descriptor, and drops that.
func (o *op) workWith(h *os.File) {
	switch o.kind {
	case opRead:
		if o.uncached { // the file system has no direct reads
			directio.Evict(h, o.pos, int64(len(o.p)))
		}
		o.n, o.err = h.ReadAt(o.p, o.pos)
		if errors.Is(o.err, io.EOF) {
			o.err = nil
		}
	case opWrite:
		o.err = writeAll(h, o.bufs, o.pos)
	case opSync:
		o.err = o.file.sync(h)
	case opTruncate:
		o.err = h.Truncate(o.pos)
	}
	o.file.drop(o.kind == opWrite || o.kind == opTruncate)
	if o.kind != opRead && o.err == nil {
		o.err = o.file.checkPlace(!o.short)
	}
}

// complete ends the call on the loop.
func (o *op) complete() {
	f := o.file
	if o.queued {
		f.addPending(o.kind, -1)
		if o.kind == opSync {
			o.err = f.judgeSync(o.err)
		}
	}
	f.disk.calls.remove(&o.call)
	c := *o
	f.disk.reuseOp(o)
	if c.kind == opRead {
		c.readDone(c.n, mapError(c.err))
	} else {
		c.done(mapError(c.err))
	}
	if c.held {
		f.Close()
	}
}

func (d *Disk) reuseOp(o *op) {
	*o = op{onWorker: o.onWorker, onLoop: o.onLoop, onShort: o.onShort, next: d.unused}
	d.unused = o
}
