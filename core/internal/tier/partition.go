package tier

import (
	"errors"
	"time"

	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// partition is the tiered storage of one replica. It is a replica.RemoteLog.
type partition struct {
	m       *Manager
	replica *replica.Partition
	id      remotelog.Partition
	topic   TopicConfig
	closed  bool

	role   role
	synced bool // the shard has caught up since the role began

	syncing  bool
	syncedAt scheduler.Instant
	retry    scheduler.Timer // nil: none is armed
	retries  int

	cachedView view
	viewOf     viewSource

	isRecordingStart bool // see recordLogStart

	confirmer  confirmer
	refinement epochRefinement
	copier     copier
	expirer    expirer
	gap        gapCheck
	repeater   repeater
	resumption *resumption // nil unless the role resumes
	waiters    []*waiter   // lookups; see wake
}

// role is what the partition's tasks depend on. A task ends when the role changes.
type role struct {
	leads, tiered bool
	epoch         int32
	resumes       bool
}

var errRoleChanged = errors.New("the replica's role or settings have changed")

// viewSource is what a view was computed from.
type viewSource struct {
	remote  *remoteLog
	version int
	log     *storage.Log
}

func newPartition(m *Manager, p *replica.Partition) *partition {
	id := remotelog.Partition{Topic: p.ID().Topic, TopicID: p.TopicID(), Index: p.ID().Index}
	t := &partition{m: m, replica: p, id: id, syncedAt: m.now()}
	t.copier.t, t.expirer.t, t.repeater.t = t, t, t
	p.SetRemoteLog(t)
	p.SetMarkerRepeater(&t.repeater)
	return t
}

func (t *partition) log() *storage.Log { return t.replica.Log() }

// onChange runs in the middle of a change of the replica, and must not change it in this turn.
func (t *partition) onChange(topic TopicConfig) {
	r := role{
		t.replica.IsLeader(), t.log().Config().Tiered, t.replica.LeaderEpoch(),
		t.replica.IsResuming(),
	}
	if r == t.role && topic == t.topic {
		return
	}
	if remote := t.remote(); remote != nil && r.epoch != t.role.epoch {
		for _, s := range remote.segments {
			s.doomed = false // the next leader knows only what the table says
		}
	}
	if r != t.role {
		t.synced, t.viewOf = false, viewSource{}
		t.repeater.onRole(r)
		t.expirer.disabled, t.refinement.source = nil, nil
		if t.resumption = nil; r.resumes {
			t.resumption = newResumption(t)
		}
	}
	t.role, t.topic = r, topic
	t.copier.onChange()
	t.refresh()
}

func (t *partition) close() {
	t.closed = true
	t.role = role{}
	t.replica.SetRemoteLog(nil)
	t.replica.SetMarkerRepeater(nil)
	t.copier.onChange()
	t.m.env.Loop.Defer(t.wake)
}

func (t *partition) onTick() {
	t.retries = 0
	for _, s := range t.cachedView.spans {
		if s.end <= t.log().LocalStartOffset() {
			s.failedReads = 0 // no read-back would notice that an operator has restored it
		}
	}
	t.repeater.RepeatMarkers()
	t.confirmCopies() // confirmations expire also while the metadata topic is unavailable
	t.refresh()
}

// refresh syncs the segments' metadata and then runs the partition's tasks.
func (t *partition) refresh() {
	if t.syncing || t.closed || !t.role.tiered && !t.role.leads {
		return
	}
	s := t.m.shardOf(t.id)
	if s == nil {
		if t.role.tiered {
			t.m.createTopic()
			t.refreshSoon()
		}
		return
	}
	t.syncing = true
	r := t.role
	s.sync(func() {
		t.syncing, t.syncedAt = false, t.m.now()
		if r != t.role {
			t.refresh()
			return
		}
		t.synced = true
		t.runTasks()
		t.wake()
	})
}

// refreshSoon refreshes before the next tick, with a growing backoff.
func (t *partition) refreshSoon() {
	if t.retry != nil {
		return
	}
	t.retries++
	t.retry = t.m.after(t.m.backoff(t.retries), func() {
		t.retry = nil
		t.refresh()
	})
}

// missInterval limits the syncs that reads of an unknown offset cause.
const missInterval = 200 * time.Millisecond

// onMiss refreshes a view that lacks what a reader needs.
func (t *partition) onMiss() {
	if !t.synced || t.m.now().Sub(t.syncedAt) >= missInterval {
		t.refresh()
	}
}

func (t *partition) runTasks() {
	if t.resumption != nil {
		t.resumption.next()
		return
	}
	if t.currentView() == nil {
		return
	}
	if t.role.tiered {
		t.refineEpochs()
		t.confirmCopies()
	}
	if !t.role.leads || !t.synced {
		return
	}
	t.repeater.RepeatMarkers() // before retention, which may pass the segment with the outcomes
	if t.role.tiered {
		t.closeGap()
		t.applyRetention()
		t.recordLogStart()
		t.copier.next()
	}
	t.expirer.next()
}

// remote returns the partition's segments, or nil while the broker does not know all of them.
func (t *partition) remote() *remoteLog {
	s := t.m.shardOf(t.id)
	if t.closed || t.m.stopped || s == nil || !s.loaded {
		return nil
	}
	return s.table.log(keyOf(t.id))
}

// view returns the segments that belong to the log, or nil like remote. Readers may use an old
// view: they stay below the local start, where the log does not change without a new view.
func (t *partition) view() *view {
	remote := t.remote()
	if remote == nil {
		return nil
	}
	log := t.log()
	if source := (viewSource{remote, remote.version, log}); source != t.viewOf {
		t.viewOf = source
		t.cachedView = newView(remote.segments, log.Epochs(), log.LogStartOffset(),
			log.LogEndOffset())
	}
	return &t.cachedView
}

// currentView is view for decisions about local records, which a truncation may have replaced.
func (t *partition) currentView() *view {
	if !t.closed && !t.cachedView.describes(t.log()) {
		t.viewOf = viewSource{}
	}
	return t.view()
}
