package tier

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/quota"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Needs is what a Manager needs of its broker.
type Needs struct {
	Image    func() *metadata.Image
	Replicas *replica.Manager
	// Heartbeats returns remotelog.Claim.Heartbeats. Only a registered process calls it.
	Heartbeats func() int64
	// SetSegments gets the number of segments whose metadata is in memory.
	SetSegments func(count int)
	// MetadataTopic is the name of the topic with the segments' metadata. Create has it created.
	MetadataTopic string
	Create        func()
	// Send sends a request to a broker, perhaps this one, and calls done in a later turn.
	Send func(broker int32, req kmsg.Request, done func(kmsg.Response, error))
}

// Manager is the tiered storage of one broker.
type Manager struct {
	env     *env.Env
	cfg     Config
	dynamic Dynamic
	needs   Needs
	random  *rand.Rand // for segment ids

	partitions   []*partition // by name and index
	shards       []*shard     // by index; nil until one is needed
	store        *store
	cache        *cache
	janitor      *janitor
	marker       *marker
	claims       *claims
	meters       map[string]*TopicMeter
	deletedMeter TopicMeter

	restorers, verifiers slots
	copiers, expirers    slots
	copyQuota            *quota.Pace
	fetchQuota           *quota.Replication

	nextTrial scheduler.Instant // see copier.mayRetry
	ticker    scheduler.Timer
	prober    scheduler.Timer
	creating  bool // the metadata topic
	stopped   bool
}

// New starts tiered storage. It must be called before the replica manager hosts a partition.
func New(e *env.Env, cfg Config, needs Needs) *Manager {
	invariant.Check(e.Store != nil, "tiered storage is enabled, but the broker has no store")
	m := &Manager{
		env: e, cfg: cfg, needs: needs, random: e.Rand("remote segments"),
		meters:     map[string]*TopicMeter{},
		copyQuota:  quota.NewPace(cfg.CopyWindow),
		fetchQuota: quota.NewReplication(cfg.FetchWindow),
	}
	m.store, m.cache, m.janitor = &store{m: m}, newCache(m), newJanitor(m)
	m.marker, m.claims = &marker{m: m}, &claims{m: m}
	m.declareTasks()
	m.configure()
	needs.Replicas.OnPartitionChange(m.track)
	needs.Replicas.SetResumes(m.resumes)
	m.ticker = e.Loop.AfterFunc(cfg.TaskInterval, m.tick)
	m.prober = e.Loop.AfterFunc(m.claims.interval(), m.probe)
	return m
}

// Apply follows the cluster's metadata. The replica manager has applied it before.
func (m *Manager) Apply(img *metadata.Image, d *metadata.Delta) {
	if m.stopped {
		return
	}
	isOfBroker := func(k metadata.ResourceKey) bool { return k.Type == metadata.ResourceBroker }
	if slices.ContainsFunc(d.Configs, isOfBroker) {
		m.configure()
	}
	m.claims.apply(img)
	m.janitor.apply(img, d)
	if slices.Contains(d.Topics, m.needs.MetadataTopic) {
		for _, s := range m.shards {
			s.hurry()
		}
	}
}

// Stop cancels all requests to the store and starts no others.
func (m *Manager) Stop() {
	m.stopped = true
	m.ticker.Stop()
	m.prober.Stop()
	m.store.cancelAll()
}

func (m *Manager) configure() {
	m.dynamic = m.cfg.Dynamic()
	m.copyQuota.SetLimit(m.now(), m.dynamic.CopyBytesPerSecond)
	m.fetchQuota.SetLimit(m.dynamic.FetchBytesPerSecond)
	m.copiers.resize(m.dynamic.Copiers)
	m.expirers.resize(m.dynamic.Expirers)
	m.restorers.resize(m.dynamic.Readers)
	m.verifiers.resize(m.dynamic.Readers / 2)
}

// tick runs once in a task interval.
func (m *Manager) tick() {
	m.ticker.Reset(m.cfg.TaskInterval)
	for _, t := range m.partitions {
		t.onTick()
	}
	segments := 0
	for _, s := range m.shards {
		s.writes.expire(s)
		s.table.forgetEmpty(m.needs.Image())
		segments += len(s.table.segments)
	}
	m.needs.SetSegments(segments)
	m.janitor.sweep()
	m.cache.dropIdle()
	m.forgetMeters()
}

// probe runs once in an interval of the claims.
func (m *Manager) probe() {
	m.prober.Reset(m.claims.interval())
	if len(m.partitions) > 0 || m.claims.isDue() || m.store.isFailing() || m.marker.isWrongStore() {
		m.store.probe()
	}
}

// track starts, updates or ends the tiered storage of a replica whose role or settings changed.
func (m *Manager) track(p *replica.Partition) {
	at, found := slices.BinarySearchFunc(m.partitions, p.ID(),
		func(t *partition, id event.Partition) int { return t.replica.ID().Compare(id) })
	var topic TopicConfig
	wanted := !m.stopped && p.IsOnline()
	if wanted {
		topic = m.cfg.Topic(p.ID().Topic)
		wanted = p.Log().Config().Tiered || topic.DeleteOnDisable
	}
	switch {
	case found && m.partitions[at].replica != p:
		invariant.Check(!wanted, "%s is hosted twice", p.ID())
	case found && !wanted:
		m.partitions[at].close()
		m.partitions = slices.Delete(m.partitions, at, at+1)
	case found:
		m.partitions[at].onChange(topic)
	case wanted:
		m.partitions = slices.Insert(m.partitions, at, newPartition(m, p))
		m.partitions[at].onChange(topic)
	}
}

func (m *Manager) now() scheduler.Instant { return m.env.Loop.Now() }

// after calls f after a delay, unless the manager has stopped by then.
func (m *Manager) after(d time.Duration, f func()) scheduler.Timer {
	return m.env.Loop.AfterFunc(d, func() {
		if !m.stopped {
			f()
		}
	})
}

const (
	firstBackoff = 50 * time.Millisecond
	doublings    = 10
)

// backoff is the pause after so many failures in a row. It grows up to the task interval.
func (m *Manager) backoff(failures int) time.Duration {
	return min(firstBackoff<<min(failures-1, doublings), m.cfg.TaskInterval)
}

func (m *Manager) emit(kind event.Kind, note string) {
	m.env.Event.Emit(&event.Event{Kind: kind, Peer: -1, Epoch: -1, Offset: -1, Note: note})
}

// emitSegment emits an event of a remote segment. Its note begins with the segment's id.
func (m *Manager) emitSegment(kind event.Kind, s *remotelog.Segment, epoch int32, note string) {
	if note != "" {
		note = " " + note
	}
	m.env.Event.Emit(&event.Event{
		Kind: kind, Partition: event.Partition{Topic: s.Partition.Topic, Index: s.Partition.Index},
		TopicID: s.Partition.TopicID, Peer: -1, Epoch: epoch, Offset: s.Start,
		Len: s.End + 1 - s.Start, Note: remotelog.FormatID(s.ID) + note,
	})
}
