package standby

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// store implements backup.Store with the logs of a broker.
type store struct {
	*Node
	loop    seam.Core
	brokers placement
	space   space

	producerExpirationMs int64

	failure atomic.Pointer[error] // of a directory: the logs must be opened again

	// The loop owns the other fields.
	logs    *storage.Manager // nil on a node that is only a controller
	cleaner *storage.Cleaner
	configs map[string]storage.LogConfig // by topic
	bounds  map[logKey]*bounds           // of the logs that kept cuts have
	limits  map[logKey]int64             // for compaction
	grown   map[logKey]int64             // bytes after the last producer snapshot
	news    news

	announced announcement
}

// logKey tells a partition from that of an earlier topic with the same name.
type logKey struct {
	event.Partition
	topicID [16]byte
}

func keyOf(l *storage.Log) logKey { return logKey{l.Partition(), l.TopicID()} }

// news are what has happened to the logs, for the next status.
type news struct {
	conflict      string
	overtaken     int64
	lastOvertaken string
}

// openStore recovers the logs. It changes no record.
func openStore(n *Node, loop seam.Core, layout Layout) (*store, error) {
	s := &store{Node: n, loop: loop, brokers: layout.Brokers(), grown: map[logKey]int64{}}
	text, _ := n.Config.BrokerValue("producer.id.expiration.ms", config.Dynamic{})
	s.producerExpirationMs, _ = strconv.ParseInt(text, 10, 64) // config.Parse has checked it
	if !n.Config.Broker {
		return s, nil
	}
	err := loop.Run(func(e *env.Env, done func(error)) {
		e.Memory = n.Memory
		var dirs []*storage.LogDir
		for _, i := range n.logDirs() {
			own := *e
			own.Disk = e.Disks[i]
			d := storage.NewLogDir(&own, n.Dirs[i].Path(), [16]byte{15: byte(i + 1)})
			d.JournalBytes = n.Config.JournalBytes()
			dirs = append(dirs, d)
		}
		storage.OpenManager(e, dirs, s.configOf, func(logs *storage.Manager, err error) {
			for _, d := range dirs {
				err = errors.Join(err, d.Failure())
			}
			if s.logs = logs; err == nil {
				logs.OnDirFailure(s.onDirFailure)
				logs.Each(func(l *storage.Log) { l.SetHighWatermark(l.LogEndOffset()) })
			}
			done(err)
		})
	})
	if err != nil {
		return nil, fmt.Errorf("opening the logs: %w", err)
	}
	return s, nil
}

func (s *store) onDirFailure(d *storage.LogDir, err error) {
	s.logs.Fail(d, err)
	s.fail(fmt.Errorf("log directory %s: %w", d.Path, err))
}

func (s *store) fail(err error) { s.failure.CompareAndSwap(nil, &err) }

// failed returns the first failure of a directory, or nil.
func (s *store) failed() error {
	if err := s.failure.Load(); err != nil {
		return seam.AsPermanent(*err)
	}
	return nil
}

// run calls f on the loop, unless the store has failed or has no logs.
func (s *store) run(f func(done func(error))) error {
	if s.logs == nil {
		return nil
	}
	err := s.loop.Run(func(_ *env.Env, done func(error)) {
		if err := s.failed(); err != nil {
			done(err)
			return
		}
		f(done)
	})
	if failure := s.failed(); failure != nil {
		return failure // it names the cause
	}
	return err
}

// close shuts the logs down cleanly, for a broker of an epoch; -1: for none.
func (s *store) close(brokerEpoch int64) error {
	return s.run(func(done func(error)) {
		if s.cleaner != nil {
			s.cleaner.Stop()
		}
		s.logs.SetBrokerEpoch(brokerEpoch)
		s.logs.Shutdown(done)
	})
}

// Hosts implements backup.Store.
func (s *store) Hosts(p event.Partition, topicID [16]byte) bool {
	return slices.Contains(s.brokers.replicas(p, topicID), s.Config.NodeID)
}

// Log implements backup.Store.
func (s *store) Log(p event.Partition, topicID [16]byte) backup.StoredLog {
	return &storedLog{store: s, key: logKey{p, topicID}}
}

// Configure implements backup.Store. The cleaner may go up to the kept cuts now: the source still
// compacted a topic after them, if it does so now.
func (s *store) Configure(topics map[string]map[string]string) error {
	configs := make(map[string]storage.LogConfig, len(topics))
	for name, values := range topics { // order: into a map
		configs[name] = s.logConfig(values)
	}
	return s.run(func(done func(error)) {
		before := s.configs
		s.configs, s.limits = configs, make(map[logKey]int64, len(s.bounds))
		s.logs.Each(func(l *storage.Log) {
			topic, b := l.Partition().Topic, s.bounds[keyOf(l)]
			if configs[topic] != before[topic] {
				l.SetConfig(s.configOf(l.Partition()))
			}
			if b != nil {
				s.limits[keyOf(l)] = b.stable
			}
		})
		done(nil)
	})
}

func (s *store) configOf(p event.Partition) storage.LogConfig {
	if c, ok := s.configs[p.Topic]; ok {
		return c
	}
	return s.logConfig(map[string]string{"cleanup.policy": "delete"})
}

// logConfig has no retention: only the log start offsets of the source delete records.
func (s *store) logConfig(values map[string]string) storage.LogConfig {
	c := core.TopicLogConfig(s.Config.TopicConfig(values, config.Dynamic{}), s.Memory)
	c.RetentionMs, c.RetentionBytes, c.FlushMessages = -1, -1, 1
	c.ProducerIDExpirationMs = s.producerExpirationMs
	return c
}

// find returns the log of a key, or nil.
func (s *store) find(key logKey) *storage.Log {
	if l := s.logs.Get(key.Partition); l != nil && l.TopicID() == key.topicID {
		return l
	}
	return nil
}

// open finds or creates a log. It sets aside the log of another topic with the same name, which a
// cut may need, and takes back one that was set aside.
func (s *store) open(key logKey, done func(*storage.Log, error)) {
	if l := s.find(key); l != nil {
		done(l, nil)
		return
	}
	s.logs.SetAside(key.Partition, func(err error) {
		if err = errors.Join(err, s.failed()); err != nil {
			done(nil, err)
			return
		}
		dir := s.logs.StrayDir(key.Partition, key.topicID)
		if dir == nil {
			dir = s.logs.Emptiest()
		}
		s.logs.Create(dir, key.Partition, key.topicID, s.configOf(key.Partition), done)
	})
}

// lacking describes a log that does not have its part of a cut; empty: all do.
func (s *store) lacking(c *backup.Cut) (what string, err error) {
	err = s.run(func(done func(error)) {
		c.Each(func(p event.Partition, topicID [16]byte, at *backup.CutPartition) {
			if what != "" || at.End == 0 || !s.Hosts(p, topicID) {
				return
			}
			switch l := s.find(logKey{p, topicID}); {
			case l == nil && s.logs.StrayDir(p, topicID) == nil:
				what = fmt.Sprintf("the log of %s is missing", p)
			case l != nil && l.LogEndOffset() < at.End:
				what = fmt.Sprintf("the log of %s ends at offset %d, and had %d", p, l.LogEndOffset(),
					at.End)
			case l != nil && max(l.LogStartOffset(), l.CleanedUpTo()) > at.End:
				what = fmt.Sprintf("the log of %s was deleted or compacted beyond offset %d", p, at.End)
			}
		})
		done(nil)
	})
	return what, err
}
