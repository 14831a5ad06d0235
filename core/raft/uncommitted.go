package raft

import "github.com/lockstep/lockstep/core/storage"

// ReadUncommitted reads the batches from one offset up to another, which may lie above the high
// watermark. It fails if the log does not have them, or is truncated meanwhile. done runs in a
// later turn.
func (n *Node) ReadUncommitted(from, to int64, done func(batches []byte, err error)) {
	truncations := n.fetcher.truncations
	n.env.Loop.Defer(func() {
		n.readRange(nil, from, to, func(b []byte, err error) {
			if err == nil && truncations != n.fetcher.truncations {
				err = storage.ErrTruncated
			}
			done(b, err)
		})
	})
}

// readRange appends the batches of [from, to) to all.
func (n *Node) readRange(all []byte, from, to int64, done func([]byte, error)) {
	switch {
	case n.gone:
		done(nil, ErrClosed)
		return
	case from >= to:
		done(all, nil)
		return
	case to > n.log.LogEndOffset():
		done(nil, errNoProgress)
		return
	}
	onRead := func(slice storage.Slice, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		slice.Gather(func(b []byte, err error) {
			whole, next := committed(validPrefix(b, from), to)
			all = append(all, whole...)
			slice.Release()
			if err == nil && next <= from {
				err = errNoProgress
			}
			if err != nil {
				done(nil, err)
				return
			}
			n.readRange(all, next, to, done)
		})
	}
	request := storage.ReadRequest{Offset: from, MaxBytes: n.readBytes(), UpTo: to,
		MinOneBatch: true}
	if slice, err := n.log.Read(request, onRead); err != storage.ErrPending {
		onRead(slice, err)
	}
}
