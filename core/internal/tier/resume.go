package tier

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

const (
	resumeTick     = 250 * time.Millisecond // between checks of the timeout and the backoff
	firstReminder  = 2 * time.Second        // from the election to the log line about the wait
	reminderPeriod = time.Minute
)

// resumption makes an elected replica the leader once its log includes all remote segments. It
// lasts for one leader epoch; see replica.Partition.IsResuming.
type resumption struct {
	t                        *partition
	since, remindAt, retryAt scheduler.Instant

	loaded *segment // whose state the replica has; nil: none
	state  storage.RemoteState
	// The replica has read the copies of its local records back up to this offset.
	verified   int64
	hasBadCopy bool // the next copy is unreadable

	isLoading bool
	failures  int
	obstacle  string // for the log line
	hasWarned bool   // of an open transaction
}

// resumes reports whether elected replicas compare their logs with the store.
func (m *Manager) resumes() bool {
	return m.dynamic.ResumeTimeout != 0 && m.needs.Image().Topic(m.needs.MetadataTopic) != nil
}

func newResumption(t *partition) *resumption {
	now := t.m.now()
	r := &resumption{t: t, since: now, remindAt: now.Add(firstReminder)}
	t.m.after(resumeTick, r.onTick)
	return r
}

func (r *resumption) isCurrent() bool { return r.t.resumption == r && r.t.replica.IsResuming() }

func (r *resumption) onTick() {
	if r.next(); !r.isCurrent() {
		return
	}
	if now := r.t.m.now(); now >= r.remindAt {
		r.remindAt = now.Add(reminderPeriod)
		r.emit(event.RemoteResumeWaiting, r.obstacle)
	}
	r.t.m.after(resumeTick, r.onTick)
}

// next takes the step that is possible now. The table must be from after the election.
func (r *resumption) next() {
	if !r.isCurrent() {
		return
	}
	t, now := r.t, r.t.m.now()
	timeout := t.m.dynamic.ResumeTimeout
	isOverdue := timeout >= 0 && now.Sub(r.since) >= timeout
	if !t.synced || t.remote() == nil {
		r.obstacle = t.m.needs.MetadataTopic + " is unavailable"
		if isOverdue {
			r.lead("remote.log.resume.timeout.ms has passed and " + r.obstacle +
				", so offsets of remote records may be used again")
		}
		return
	}
	switch last := r.lastCopies(); {
	case len(last) == 0:
		r.leadWithOwnLog()
	case slices.Contains(last, r.loaded):
		if isOverdue || !r.verifies() {
			r.leadAfter(r.loaded, r.state, "")
		}
	case isOverdue:
		r.leadAfter(last[0], storage.BareRemoteState(), "; remote.log.resume.timeout.ms has "+
			"passed, so its producers and open transactions are unknown")
	case !r.isLoading && now >= r.retryAt:
		r.load(last[r.failures%len(last)])
	}
}

// finished returns the segments that earlier leaders have copied, from the log start on.
func (r *resumption) finished() (all []*segment) {
	t := r.t
	for _, s := range t.remote().segments {
		if s.State == remotelog.CopyFinished && s.End >= t.log().LogStartOffset() &&
			s.lastEpoch() < t.role.epoch {
			all = append(all, s)
		}
	}
	return all
}

// lastCopies returns the segments with the store's last record, unless the log is as complete. As
// in an election, the latest leader epoch wins, and then the highest offset: a segment that ends
// later in an older epoch has records that an unclean election has dropped.
func (r *resumption) lastCopies() (last []*segment) {
	end := r.t.log().LogEndOffset() - 1
	epoch := r.t.log().EpochAt(end)
	for _, s := range r.finished() {
		switch order := cmp.Or(cmp.Compare(s.lastEpoch(), epoch), cmp.Compare(s.End, end)); {
		case epoch < 0 && s.End <= end: // the log has lost its epochs, with its checkpoint
		case order > 0:
			last, epoch, end = append(last[:0], s), s.lastEpoch(), s.End
		case order == 0 && len(last) > 0:
			last = append(last, s)
		}
	}
	return last
}

// load reads a segment's producers and epochs. A missing object is no reason to take an earlier
// segment: the store may be an empty mount point, and the offsets are used in any case.
func (r *resumption) load(s *segment) {
	m := r.t.m
	if r.isLoading = true; r.failures == 0 {
		r.obstacle = "the object store has not responded"
	}
	m.restorers.acquire(func() {
		m.meter(r.t.id.Topic).AuxStateRequests++
		m.store.getIndexes(s, func(x remotelog.Indexes, err error) {
			m.env.Loop.Defer(m.restorers.release)
			r.isLoading = false
			switch {
			case !r.isCurrent():
			case err != nil:
				m.meter(r.t.id.Topic).AuxStateErrors++
				r.fail(s, err)
			default:
				r.state = storage.RemoteState{ProducerSnapshot: x.Producers, EpochCheckpoint: x.Epochs}
				r.loaded = s
				r.next()
			}
		})
	})
}

// unsaved is the first local offset that has not expired, and whose copy was not read back.
func (r *resumption) unsaved() int64 {
	expired := min(r.t.remote().deletedUpTo, r.finished()[0].Start)
	return max(r.t.log().LocalStartOffset(), expired, r.verified)
}

// verifies reads back the copies of the local records, which the replica is about to drop. It
// reports whether that is still under way.
func (r *resumption) verifies() bool {
	if r.isLoading || r.t.m.now() < r.retryAt {
		return true
	}
	from := r.unsaved()
	s, isCopied := r.t.currentView().spanAt(from)
	if !isCopied || r.hasBadCopy {
		return false
	}
	r.isLoading, r.obstacle = true, "it is reading back the copies of its local records"
	r.t.queueReadBack(s.segment, from, s.end, func(reached int64, err error) {
		r.isLoading, r.verified, r.hasBadCopy = false, min(reached, s.end), isOfObject(err)
		if err == nil {
			r.verified = s.end // compaction may have removed its last records
		} else if !r.hasBadCopy {
			r.fail(s.segment, err)
		}
		r.t.m.after(0, r.next)
	})
	return true
}

func (r *resumption) fail(s *segment, err error) {
	m := r.t.m
	if isOfObject(err) {
		m.reportCorrupt(s, err)
	}
	r.failures++
	r.retryAt = m.now().Add(m.backoff(r.failures))
	r.obstacle = fmt.Sprintf("segment %s: %v", m.cfg.Layout.LogKey(&s.Segment), err)
}

// leadAfter continues the log after a segment. The log starts with the oldest segment, unless the
// replica knows of a later start or adopts one.
func (r *resumption) leadAfter(s *segment, state storage.RemoteState, caveat string) {
	t, log, all := r.t, r.t.log(), r.finished()
	state.LogStart, state.End = max(log.LogStartOffset(), all[0].Start), s.End+1
	state.AddOlderEpochs(epochsOf(all))
	ownEnd := log.LogEndOffset()
	if err := t.replica.ResumeAfter(state, min(r.unsaved(), state.End)); err != nil {
		if errors.Is(err, storage.ErrCorrupt) {
			r.loaded = nil
		}
		r.fail(s, err)
		return
	}
	if open := log.LastStableOffset(); open < state.End && !s.outcomes.areKnown {
		r.hasWarned = true
		caveat += fmt.Sprintf("; the transaction at offset %d has lost its marker and blocks "+
			"read_committed consumers: abort it with kafka-transactions.sh", open)
	}
	r.lead(fmt.Sprintf("its log ended at offset %d, and now continues after the last remote "+
		"segment; records that were not copied are lost%s", ownEnd, caveat))
}

// epochsOf returns the leader epochs of segments, by epoch and start.
func epochsOf(segments []*segment) (all []storage.EpochEntry) {
	for _, s := range segments {
		for _, e := range s.Epochs {
			all = append(all, storage.EpochEntry{Epoch: e.Epoch, Start: e.Start})
		}
	}
	slices.SortFunc(all, func(a, b storage.EpochEntry) int {
		return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Start, b.Start))
	})
	return all
}

// leadWithOwnLog keeps the log. An empty one skips the offsets of deleted segments.
func (r *resumption) leadWithOwnLog() {
	log, deleted := r.t.log(), r.t.remote().deletedUpTo
	if end := log.NextOffset(); end > log.LogStartOffset() || end >= deleted {
		r.end()
		return
	}
	r.t.replica.ResumeAt(deleted)
	r.lead("its log was empty, and the remote segments before that offset are deleted")
}

func (r *resumption) lead(note string) {
	r.emit(event.RemoteLogResumed, note)
	r.end()
}

func (r *resumption) end() {
	r.t.replica.Lead()
	r.t.repeater.RepeatMarkers()
	r.reportOpen()
	r.t.adoptLogStart() // last, because the view may lose the segment with the outcomes
}

// reportOpen warns of the first transaction that began in a remote segment and is still open.
func (r *resumption) reportOpen() {
	v, log := r.t.currentView(), r.t.log()
	if v == nil || r.hasWarned || log.IsRebuilding() {
		return
	}
	first := v.end()
	for _, p := range log.Producers() {
		if p.TxnFirstOffset >= 0 {
			first = min(first, p.TxnFirstOffset)
		}
	}
	if first == v.end() {
		return
	}
	remedy := "abort it with kafka-transactions.sh"
	if log.IsFull() {
		remedy = "free disk space, and if it then stays open, " + remedy
	}
	r.emit(event.RemoteMarkerLost, fmt.Sprintf("the transaction at offset %d has lost its marker "+
		"and blocks read_committed consumers: %s", first, remedy))
}

func (r *resumption) emit(kind event.Kind, note string) {
	t := r.t
	t.m.env.Event.Emit(&event.Event{
		Kind: kind, Partition: t.replica.ID(), TopicID: t.id.TopicID, Peer: -1,
		Epoch: t.role.epoch, Offset: t.log().LogEndOffset(), Note: note,
	})
}
