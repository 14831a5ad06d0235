package storage

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// lateWriteDelay keeps the fsyncs of small files out of the fail-over that causes them.
const lateWriteDelay = time.Second

// lateWriter runs deferred writes of one log directory. It runs one at a time, so that other fsyncs
// do not queue behind thousands of them.
type lateWriter struct {
	writes    []func(done func())
	isRunning bool
}

func (w *lateWriter) add(loop scheduler.Loop, write func(done func())) {
	if w.writes = append(w.writes, write); !w.isRunning {
		w.isRunning = true
		loop.AfterFunc(lateWriteDelay, w.writeNext)
	}
}

func (w *lateWriter) writeNext() {
	if w.isRunning = len(w.writes) > 0; w.isRunning {
		write := w.writes[0]
		w.writes[0], w.writes = nil, w.writes[1:]
		write(w.writeNext)
	}
}
