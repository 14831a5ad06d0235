package sharestate

import (
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// log is what a machine needs of its shard.
type log interface {
	Append(records []coordinator.Record, answer func(error)) error
	WhenCommitted(answer func(error))
	Await(upTo int64, w coordinator.Witness, answer func(error))
	Loop() scheduler.Loop
}

// machine is the states of one partition of __share_group_state. All of it is in records.
type machine struct {
	log    log
	cfg    *Config
	states map[Key]*State
	end    int64 // the offset after the last record
	gauge  *statelimit.Gauge

	isCostly bool // the assertions run that walk whole states

	prune       func(upTo int64) // deletes the partition's records below an offset
	pruned      int64
	pruneTimer  scheduler.Timer
	freezeTimer scheduler.Timer
	unloaded    bool
}

func newMachine(l log, cfg *Config, prune func(int64)) *machine {
	return &machine{
		log: l, cfg: cfg, states: map[Key]*State{}, prune: prune, isCostly: invariant.Costly,
	}
}

// Replay implements coordinator.Machine.
func (m *machine) Replay(r coordinator.Replayed) {
	m.end = r.Offset + 1
	kind, k, ok := readKey(r.Key)
	switch {
	case !ok:
	case kind == keySnapshot && r.Value == nil:
		delete(m.states, k)
	case kind == keySnapshot:
		if s, ok := readSnapshot(r.Value); ok {
			s.at, s.end = r.Offset, m.end
			m.states[k] = s
		}
	case r.Value != nil && m.states[k] != nil:
		if w, ok := readUpdate(r.Value, m.states[k].StateEpoch); ok {
			s := m.states[k].with(w)
			s.LeaderEpoch, s.updates = max(s.LeaderEpoch, w.LeaderEpoch), s.updates+1
			s.end = m.end
			m.states[k] = s
		}
	}
}

// ReplayMarker implements coordinator.Machine: no record here is of a transaction.
func (m *machine) ReplayMarker(int64, int16, bool) {}

// Loaded implements coordinator.Machine.
func (m *machine) Loaded() {
	m.declareTasks()
	m.pruneTimer = m.log.Loop().AfterFunc(m.cfg.PruneInterval, m.onPrune)
	m.freezeTimer = m.log.Loop().AfterFunc(m.cfg.ColdInterval, m.onCold)
}

// Unloaded implements coordinator.Machine.
func (m *machine) Unloaded() {
	m.unloaded = true
	for _, t := range []scheduler.Timer{m.pruneTimer, m.freezeTimer} {
		if t != nil {
			t.Stop()
		}
	}
}

// weigh estimates the bytes of a state in memory, with those at the partition's leader.
func weigh(k Key, s *State) int64 {
	return statelimit.SharePartitionBytes + int64(2*len(k.Group)+24*cap(s.Batches))
}

func (m *machine) weight() (bytes int64) {
	for k, s := range m.states { // order: a sum
		bytes += weigh(k, s)
	}
	return bytes
}

func (m *machine) initialize(k Key, stateEpoch int32, start int64, done func(error)) error {
	now := m.log.Loop().UnixMilli()
	s := &State{StateEpoch: stateEpoch, Start: start, Complete: -1, created: now, written: now}
	if start >= 0 {
		s.Complete = 0
	}
	if old := m.states[k]; old != nil {
		switch {
		case stateEpoch < old.StateEpoch:
			return kerr.FencedStateEpoch
		case stateEpoch == old.StateEpoch:
			// The request came twice, and members may have gone on since.
			// A successor may have deleted the state, and a new group may have reached its epoch.
			m.log.Await(old.end, coordinator.AnyWitness, done)
			return nil
		}
		s.SnapshotEpoch = old.SnapshotEpoch + 1
	} else if r := m.gauge.Admit(statelimit.New, weigh(k, s)); r != nil {
		return r.As(kerr.GroupMaxSizeReached)
	}
	return m.log.Append([]coordinator.Record{snapshotRecord(k, s)}, done)
}

// read answers when all that it tells is committed, and that an older leader writes no more.
func (m *machine) read(k Key, leaderEpoch int32, done func(*State, error)) error {
	s, err := m.of(k, leaderEpoch)
	if err != nil {
		return err
	}
	told := *s
	answer := func(err error) { done(&told, err) }
	if s.LeaderEpoch == leaderEpoch {
		m.log.Await(s.end, coordinator.AnyWitness, answer)
		return nil
	}
	w := &Write{StateEpoch: s.StateEpoch, LeaderEpoch: leaderEpoch, Start: s.Start, Complete: s.Complete}
	return m.change(k, s, w, answer)
}

func (m *machine) write(k Key, w *Write, done func(error)) error {
	s, err := m.of(k, w.LeaderEpoch)
	if err != nil {
		return err
	}
	if w.StateEpoch < s.StateEpoch {
		return kerr.FencedStateEpoch
	}
	forward := *w
	forward.Batches = s.withoutRegressions(w.Batches)
	return m.change(k, s, &forward, done)
}

// change appends a write to the state s of a key.
func (m *machine) change(k Key, s *State, w *Write, done func(error)) error {
	isSnapshotDue := s.updates >= m.cfg.UpdatesPerSnapshot
	err := m.log.Append([]coordinator.Record{m.record(k, s, w, isSnapshotDue)}, done)
	if isSnapshotDue && (err == kerr.MessageTooLarge || err == kerr.RecordListTooLarge) {
		// Only further writes can make the state smaller, so they must not wait for a snapshot.
		err = m.log.Append([]coordinator.Record{m.record(k, s, w, false)}, done)
	}
	if err == nil {
		checkChange(s, m.states[k], w)
		if m.isCostly {
			checkOrder(s, m.states[k])
		}
	}
	return err
}

// of is the state of a key as the leader of an epoch may have it.
func (m *machine) of(k Key, leaderEpoch int32) (*State, error) {
	s := m.states[k]
	switch {
	case s == nil || leaderEpoch < 0:
		return nil, kerr.InvalidRequest
	case leaderEpoch < s.LeaderEpoch:
		return nil, kerr.FencedLeaderEpoch
	}
	return s, nil
}

// record returns the update for a write, or a snapshot of the state after it.
func (m *machine) record(k Key, s *State, w *Write, isSnapshot bool) coordinator.Record {
	u := s.with(w)
	u.LeaderEpoch = max(s.LeaderEpoch, w.LeaderEpoch)
	if isSnapshot {
		u.SnapshotEpoch++
		u.created = m.log.Loop().UnixMilli()
		u.written = u.created
		return snapshotRecord(k, u)
	}
	return updateRecord(k, u, Merge(nil, w.Batches, u.Start))
}

func (m *machine) remove(k Key, done func(error)) error {
	if m.states[k] == nil {
		m.log.WhenCommitted(done)
		return nil
	}
	return m.log.Append([]coordinator.Record{tombstone(k)}, done)
}

func (m *machine) summary(k Key, done func(*State, error)) {
	s := m.states[k]
	if s == nil {
		m.log.WhenCommitted(func(err error) { done(nil, err) })
		return
	}
	told := *s
	m.log.Await(s.end, coordinator.AnyWitness, func(err error) { done(&told, err) })
}
