// Package tailcopy remembers a follower's copy of the records that it is about to truncate.
//
// The leader may change while the copy is written. The follower then truncates only when a leader
// reports the divergence again, and must not begin the same copy again at that time.
package tailcopy

import "github.com/lockstep/lockstep/core/storage"

// Log is a partition's log or the metadata log.
type Log interface {
	LogEndOffset() int64
	EpochAt(offset int64) int32
	CopyTail(offset, maxBytes int64, done func(storage.TailCopy, error))
}

// Copy is the latest copy of a log's tail. The zero value is none.
type Copy struct {
	IsRunning bool
	Result    storage.TailCopy // of the finished copy

	of   tail // zero until the copy has finished
	from int64
}

// tail identifies the last records of a log.
type tail struct {
	log       Log
	end       int64
	lastEpoch int32
}

func tailOf(log Log) tail {
	end := log.LogEndOffset()
	return tail{log, end, log.EpochAt(end - 1)}
}

// Covers reports whether a copy of the log's records from offset on has finished.
func (c *Copy) Covers(log Log, offset int64) bool { return c.of == tailOf(log) && c.from <= offset }

// Start copies the records from offset on; see storage.Log.CopyTail.
func (c *Copy) Start(log Log, offset, maxBytes int64, done func(error)) {
	*c = Copy{IsRunning: true, from: offset}
	of := tailOf(log)
	log.CopyTail(offset, maxBytes, func(result storage.TailCopy, err error) {
		if c.IsRunning = false; err == nil {
			c.of, c.Result = of, result
		}
		done(err)
	})
}
