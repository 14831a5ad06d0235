// Package share delivers records to share groups (KIP-932): several consumers take turns at one
// partition, and each record is with one of them until it says what became of it, or its time is
// over. It runs where the partition's leader is. What it must not forget is the share coordinator's
// (core/sharestate).
package share

import (
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/dlq"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Config is what the broker says of all groups.
type Config struct {
	MaxSessions int                       // group.share.max.share.sessions
	Settings    func(group string) Values // of a group
	// ParseSpan reads an ISO 8601 duration.
	ParseSpan func(string) (time.Duration, bool)
	// HasDeadLetters reports whether the cluster runs share.version 2 (KIP-1191).
	HasDeadLetters func() bool
	Verify         bool // log.fetch.verify.enable
}

// Persister keeps what a group has done with partitions. Its errors are Kafka's; it tries again by
// itself what may yet succeed.
type Persister interface {
	Read(k sharestate.Key, leaderEpoch int32, done func(*sharestate.State, error))
	Write(k sharestate.Key, w *sharestate.Write, done func(error))
}

// Manager has the partitions of share groups that this broker leads, and the sessions of consumers.
type Manager struct {
	env         *env.Env
	cfg         Config
	image       func() *metadata.Image
	replicas    *replica.Manager
	persister   Persister
	letters     *dlq.Writer
	partitions  map[sharestate.Key]*Partition
	byID        map[event.Partition][]*Partition
	loads       int64 // bytes of the partitions that were loading within the last second or so
	sessions    map[sessionKey]*session
	sessionKeys int                 // the weight of all sessions
	members     map[string]int      // sessions of a group
	acked       [ackRenew + 1]int64 // records, by type of acknowledgement
}

// New makes the manager.
func New(
	e *env.Env, cfg Config, image func() *metadata.Image, replicas *replica.Manager, p Persister,
	letters *dlq.Writer,
) *Manager {
	m := &Manager{
		env: e, cfg: cfg, image: image, replicas: replicas, persister: p, letters: letters,
		partitions: map[sharestate.Key]*Partition{},
		byID:       map[event.Partition][]*Partition{},
		sessions:   map[sessionKey]*session{},
		members:    map[string]int{},
	}
	replicas.OnReadable(m.onReadable)
	m.gauge().Watch(m.weight)
	return m
}

func (m *Manager) now() scheduler.Instant { return m.env.Loop.Now() }

// onReadable is told that there is more to read in a partition, or that its leader has changed, or that it
// is deleted.
func (m *Manager) onReadable(id event.Partition) {
	for _, p := range m.byID[id] {
		p.wake()
	}
	if len(m.byID[id]) > 0 && !m.isLeader(id) {
		for _, p := range slices.Clone(m.byID[id]) {
			p.endIfUnused()
		}
	}
}

func (m *Manager) isLeader(id event.Partition) bool {
	p := m.replicas.Partition(id)
	return p != nil && p.IsLeader()
}

// partition is that of a group, which begins now if nobody has asked for it in this leader epoch.
func (m *Manager) partition(k sharestate.Key) (*Partition, error) {
	id, err := m.find(k)
	if err != nil {
		return nil, err
	}
	leads := m.replicas.Partition(id)
	old := m.partitions[k]
	if leads == nil || !leads.IsLeader() {
		if old != nil {
			old.end(kerr.NotLeaderForPartition)
		}
		return nil, kerr.NotLeaderForPartition
	}
	if old != nil && old.epoch == leads.LeaderEpoch() {
		return old, nil
	}
	if old != nil {
		old.end(kerr.NotLeaderForPartition)
	}
	p := &Partition{m: m, key: k, id: id, epoch: leads.LeaderEpoch(), loading: true}
	if err := m.admit(p); err != nil {
		return nil, err
	}
	m.partitions[k] = p
	m.byID[id] = append(m.byID[id], p)
	p.load()
	return p, nil
}

func (m *Manager) forget(p *Partition) {
	m.gauge().Touch()
	if m.partitions[p.key] == p {
		delete(m.partitions, p.key)
	}
	others := slices.DeleteFunc(m.byID[p.id], func(o *Partition) bool { return o == p })
	if m.byID[p.id] = others; len(others) == 0 {
		delete(m.byID, p.id)
	}
}

// loadAgainAfter is the time between two attempts to begin with a partition whose state cannot be had:
// the coordinator may have lost it. Members ask again as soon as they are told.
const loadAgainAfter = time.Second

// load asks the coordinator what the last leader has left.
func (p *Partition) load() {
	p.m.persister.Read(p.key, p.epoch, func(s *sharestate.State, err error) {
		switch {
		case p.gone:
		case err != nil:
			p.m.env.Loop.AfterFunc(loadAgainAfter, func() { p.end(err) })
		case s.Start >= 0:
			p.begin(s, s.Start)
		default:
			p.reset(s)
		}
	})
}

// begin goes on at an offset, unless the log begins later.
func (p *Partition) begin(s *sharestate.State, start int64) {
	invariant.Check(p.loading, "share partition %s is loaded twice", p.id)
	p.stateEpoch, p.loading, p.writer.start = s.StateEpoch, false, s.Start
	p.runs.load(start, s.Batches)
	if leads := p.m.replicas.Partition(p.id); leads != nil {
		p.advanceTo(leads.Log().LogStartOffset())
	}
	p.resumeArchiving()
	p.wake()
}

// reset begins where the group's setting says. That is stored at once: for the next leader the latest
// records may be later ones.
func (p *Partition) reset(s *sharestate.State) {
	leads := p.m.replicas.Partition(p.id)
	if leads == nil {
		p.end(kerr.NotLeaderForPartition)
		return
	}
	begin := func(offset int64) {
		p.begin(s, offset)
		p.storeStart()
	}
	from, since := p.m.resetTo(p.limits().reset)
	switch from {
	case resetEarliest:
		begin(leads.Log().LogStartOffset())
	case resetLatest:
		begin(leads.HighWatermark())
	default:
		hw := leads.HighWatermark()
		leads.OffsetForTimestamp(since, hw, 0, func(offset, _ int64, _ int32, err error) {
			switch {
			case p.gone:
			case err != nil:
				p.end(err)
			case offset < 0:
				begin(hw)
			default:
				begin(offset)
			}
		})
	}
}

// Close ends the sessions of a connection that is gone, and gives back what they had.
func (m *Manager) Close(conn any) {
	for _, k := range slices.SortedFunc(maps.Keys(m.sessions), sessionKey.compare) {
		if m.sessions[k].conn == conn {
			m.release(k, func(sharestate.Key, error) {})
		}
	}
}
