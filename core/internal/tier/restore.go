package tier

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

var errNoSegment = errors.New("no remote segment reaches the leader's local log")

// CanRestoreFollowers implements replica.RemoteLog. A leader that does not know its segments yet
// assumes that it can: the follower retries.
func (t *partition) CanRestoreFollowers() bool {
	v := t.view()
	if v == nil || !t.synced {
		return true
	}
	if t.copier.awaitsInVain() && t.hasCopiedAll(v) {
		return false
	}
	local := t.log().LocalStartOffset()
	for _, s := range slices.Backward(v.spans) {
		if s.isWhole() && s.end >= local && isKept(s) {
			return true
		}
	}
	return false
}

// hasCopiedAll reports whether the remote segments were compacted as one log with the local ones.
// Another broker's copy may have the empty batch of a transaction whose marker this one removed.
func (t *partition) hasCopiedAll(v *view) bool {
	return !slices.ContainsFunc(v.spans, func(s span) bool { return s.Broker != t.m.cfg.NodeID })
}

// restoration finds the remote segment after which a follower continues.
type restoration struct {
	t          *partition
	leader     replica.LeaderLog
	candidates []*segment
	epochEnds  map[int32]int64 // in the leader's log; -1: it lacks the epoch
	done       func(error)
}

// Restore implements replica.RemoteLog. The follower continues after the first finished segment
// that reaches the leader's local log and whose last record is the leader's. An empty follower
// takes the last such segment if follower.fetch.last.tiered.offset.enable is true.
func (t *partition) Restore(leader replica.LeaderLog, done func(error)) {
	meter := t.m.meter(t.id.Topic)
	meter.AuxStateRequests++
	r := &restoration{t: t, leader: leader, epochEnds: map[int32]int64{}}
	r.done = func(err error) {
		if err != nil {
			meter.AuxStateErrors++
		}
		done(err)
	}
	s := t.m.shardOf(t.id)
	if s == nil {
		r.done(errNoTopic)
		return
	}
	s.sync(func() {
		r.choose()
		r.next()
	})
}

func (r *restoration) choose() {
	remote := r.t.remote()
	if remote == nil {
		return
	}
	for _, s := range remote.segments {
		if s.State == remotelog.CopyFinished && s.End+1 >= r.leader.LocalStart {
			r.candidates = append(r.candidates, s)
		}
	}
	slices.SortStableFunc(r.candidates, func(a, b *segment) int { return cmp.Compare(a.End, b.End) })
	log := r.t.log()
	if r.t.m.dynamic.FetchLastTiered && log.LogEndOffset() == log.LogStartOffset() {
		slices.Reverse(r.candidates)
	}
}

func (r *restoration) next() {
	for ; len(r.candidates) > 0; r.candidates = r.candidates[1:] {
		s := r.candidates[0]
		end, isKnown := r.epochEnds[s.lastEpoch()]
		if !isKnown {
			r.askLeader(s.lastEpoch())
			return
		}
		if end > s.End {
			r.candidates = r.candidates[1:]
			r.t.m.restorers.acquire(func() { r.restore(s) })
			return
		}
	}
	r.done(errNoSegment)
}

func (r *restoration) askLeader(epoch int32) {
	r.leader.EndOfEpoch(epoch, func(end int64, err error) {
		if err != nil {
			r.done(err)
			return
		}
		r.epochEnds[epoch] = end
		r.next()
	})
}

// restore reads a segment's producers and epochs. If they are corrupt, another segment may do.
func (r *restoration) restore(s *segment) {
	t := r.t
	t.m.store.getIndexes(s, func(x remotelog.Indexes, err error) {
		t.m.env.Loop.Defer(t.m.restorers.release)
		if err == nil {
			t.viewOf = viewSource{}
			err = r.leader.StartAfter(storage.RemoteState{
				End: s.End + 1, ProducerSnapshot: x.Producers, EpochCheckpoint: x.Epochs,
			})
		}
		if errors.Is(err, storage.ErrCorrupt) {
			err = fmt.Errorf("%w: %w", remotelog.ErrCorrupt, err)
		}
		if !isOfObject(err) {
			r.done(err)
			return
		}
		t.m.reportCorrupt(s, err)
		r.next()
	})
}
