// Package sharestate is the share coordinator: for each group and partition it keeps how far the
// group has come, and what was delivered beyond. The partition's leader asks it when it begins, and
// tells it what consumers have acknowledged. It runs on __share_group_state, in Kafka's record
// formats (KIP-932).
package sharestate

import (
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Config is what the coordinator obeys; see Kafka's keys of the same names.
type Config struct {
	Topic              string
	UpdatesPerSnapshot int           // share.coordinator.snapshot.update.records.per.snapshot
	WriteTimeout       time.Duration // share.coordinator.write.timeout.ms
	LoadBufferSize     int           // share.coordinator.load.buffer.size
	PruneInterval      time.Duration // share.coordinator.state.topic.prune.interval.ms
	ColdInterval       time.Duration // share.coordinator.cold.partition.snapshot.interval.ms
	IsStale            func() bool   // see coordinator.Config
}

// Key names a partition as a group shares it.
type Key struct {
	Group     string
	Topic     [16]byte
	Partition int32
}

// String is what the coordinator's partition is found by, also by FindCoordinator.
func (k Key) String() string {
	return k.Group + ":" + base64.RawURLEncoding.EncodeToString(k.Topic[:]) + ":" +
		strconv.Itoa(int(k.Partition))
}

// IsKey reports whether a text is one of a key: group:topic-id:partition.
func IsKey(s string) bool {
	parts := strings.Split(s, ":")
	n := len(parts)
	if n < 3 || parts[0] == "" {
		return false
	}
	id, err := base64.RawURLEncoding.DecodeString(parts[n-2])
	_, notNumber := strconv.ParseUint(parts[n-1], 10, 31)
	return err == nil && len(id) == 16 && notNumber == nil
}

// Coordinator keeps the state of the keys whose partition of __share_group_state this broker leads.
type Coordinator struct {
	cfg     Config
	image   func() *metadata.Image
	runtime *coordinator.Runtime
}

// New makes the coordinator. It must be called before the first replicas.Apply.
func New(
	e *env.Env, cfg Config, image func() *metadata.Image, replicas *replica.Manager,
) *Coordinator {
	c := &Coordinator{cfg: cfg, image: image}
	c.runtime = coordinator.New(e, coordinator.Config{
		Topic:        cfg.Topic,
		WriteTimeout: cfg.WriteTimeout,
		LoadBytes:    cfg.LoadBufferSize,
		IsStale:      cfg.IsStale,
		NewMachine: func(s *coordinator.Shard) coordinator.Machine {
			id := event.Partition{Topic: cfg.Topic, Index: s.Partition()}
			m := newMachine(s, &c.cfg, func(upTo int64) {
				replicas.DeleteRecords(id, upTo, cfg.WriteTimeout, func(replica.DeleteRecordsResult) {})
			})
			m.gauge = s.NewGauge(statelimit.ShareState, m.weight)
			m.isCostly = e.Buggify.Costly()
			return m
		},
	}, image, replicas)
	return c
}

// Apply follows the metadata: the states of topics that were deleted go.
func (c *Coordinator) Apply(_ *metadata.Image, d *metadata.Delta) {
	if d != nil && len(d.Deleted) > 0 {
		c.runtime.Each(func(s *coordinator.Shard) { s.Machine().(*machine).forgetTopics(d.Deleted) })
	}
}

// find is the machine that has a key.
func (c *Coordinator) find(k Key) (*machine, error) {
	if k.Group == "" || k.Partition < 0 {
		return nil, kerr.InvalidRequest
	}
	s, err := c.runtime.Shard(k.String())
	if err != nil {
		return nil, err
	}
	return s.Machine().(*machine), nil
}

// findExisting is find for a partition that must exist.
func (c *Coordinator) findExisting(k Key) (*machine, error) {
	m, err := c.find(k)
	if err != nil {
		return nil, err
	}
	if t := c.image().TopicByID(k.Topic); t == nil || int(k.Partition) >= len(t.Partitions) {
		return nil, kerr.UnknownTopicOrPartition
	}
	return m, nil
}

// findBegun is findExisting for a key that must have a state.
func (c *Coordinator) findBegun(k Key) (*machine, error) {
	if m, err := c.find(k); err != nil {
		return nil, err
	} else if m.states[k] == nil {
		return nil, kerr.InvalidRequest
	}
	return c.findExisting(k)
}

// Initialize begins a key's state anew at an offset; -1: where the group's setting says. What done
// gets is the client's error, after the record is committed.
func (c *Coordinator) Initialize(k Key, stateEpoch int32, start int64, done func(error)) {
	m, err := c.findExisting(k)
	if stateEpoch < 0 {
		err = kerr.InvalidRequest
	}
	if err == nil {
		err = m.initialize(k, stateEpoch, start, done)
	}
	if err != nil {
		done(err)
	}
}

// Read tells the leader of an epoch what it has to begin with. No older leader writes from here on.
func (c *Coordinator) Read(k Key, leaderEpoch int32, done func(*State, error)) {
	m, err := c.findBegun(k)
	if err == nil {
		err = m.read(k, leaderEpoch, done)
	}
	if err != nil {
		done(nil, err)
	}
}

// Write takes what has changed at the leader.
func (c *Coordinator) Write(k Key, w *Write, done func(error)) {
	m, err := c.findBegun(k)
	if err == nil {
		err = m.write(k, w, done)
	}
	if err != nil {
		done(err)
	}
}

// Delete forgets a key; to forget one that is unknown is no error.
func (c *Coordinator) Delete(k Key, done func(error)) {
	m, err := c.find(k)
	if err == nil {
		err = m.remove(k, done)
	}
	if err != nil {
		done(err)
	}
}

// Summary tells an administrator how far a group has come; nil where it has no state.
func (c *Coordinator) Summary(k Key, done func(*State, error)) {
	m, err := c.findExisting(k)
	if err != nil {
		done(nil, err)
		return
	}
	m.summary(k, done)
}

// Stalled returns a sentence for each partition of __share_group_state that it cannot load.
func (c *Coordinator) Stalled() []string { return c.runtime.Stalled() }
