package replica

import (
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
)

// remoteFetch is what the last pass of a fetch found in the remote tier. A fetch waits for the
// store as it waits for new records, so its other partitions never wait for the store.
type remoteFetch struct {
	served bool          // the response has remote records
	waits  bool          // a partition waits for a load, or its load has failed
	wait   time.Duration // remote.fetch.max.wait.ms, if waits
}

// mustRestore reports whether a follower that fetches at an offset has to continue after a remote
// segment. If no segment fits, as after an unclean election, the leader serves it from the store.
func (p *Partition) mustRestore(offset int64) bool {
	return p.IsRemote(offset) && (p.remote == nil || p.remote.CanRestoreFollowers())
}

// AwaitedCopyEnd returns the offset that a remote segment must reach before a follower of this
// leader can continue after it, or 0; see takeRemovable. Such a follower repeats the leader's
// removable offset in its fetches of remote records.
func (p *Partition) AwaitedCopyEnd() int64 {
	if !p.IsLeader() {
		return 0
	}
	return min(p.lead.awaitedCopyEnd, p.log.Removable())
}

// awaitLoad has entry i wait for the remote store. err wraps ErrNotLoaded.
func (op *delayedFetch) awaitLoad(i int, p *Partition, err error) {
	if op.remote.waits = true; p.remote != nil {
		op.remote.wait = p.remote.FetchWait()
	}
	if err == errLoadFailed {
		// Not urgent: a client that retried at once would spin for as long as the store is down.
		part := &op.parts[i]
		*part = wire.NewFetchPartition(part.Index)
		part.ErrorCode = kerr.KafkaStorageError.Code
	}
}

// wakeRemote has the fetches looked at that wait below the local start.
func (l *fetchList) wakeRemote(localStart int64) {
	for w := l.first; w != nil; w = w.next {
		if w.offset < localStart && !w.heldBack {
			w.moved = true
			w.op.wake(false)
		}
	}
}
