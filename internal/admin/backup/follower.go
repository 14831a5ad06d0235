package backup

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

const (
	// followerPatience is short, because the caller repeats a failed step and has other work.
	followerPatience = 2 * time.Second
	sightEvery       = time.Minute
	resetAfter       = 20 * time.Second // see cluster
)

// Follower keeps the logs of a Store as long as those of a cluster, and finds cuts in them.
type Follower struct {
	*backup
	store    Store
	findsCut bool
	isFresh  bool      // the logs are not yet those of a view
	caughtUp time.Time // see FollowerOptions

	sightAt  time.Time // of the last checkSight; zero: it is due
	settings *Settings
	reread   time.Duration // the settings are read again after so long

	producer   int64 // the highest producer id so far, also of deleted topics
	quietSince time.Time
}

// FollowerOptions say what a Follower copies. It does not use Options.Dir.
type FollowerOptions struct {
	Options
	// Cluster is the id of the source; empty: that of the first broker that responds.
	Cluster string
	Store   Store
	// FindsCuts allows Cut. The follower then also reads the partitions that the store does not host.
	FindsCuts bool
	// CaughtUp is a time at which the store had all records of the source, or was empty.
	CaughtUp time.Time
}

// NewFollower returns a follower that has not contacted the source yet.
func NewFollower(o FollowerOptions) *Follower {
	f := &Follower{backup: newBackup(o.Options, followerPatience), store: o.Store}
	f.findsCut, f.isFresh, f.caughtUp, f.producer = o.FindsCuts, true, o.CaughtUp, -1
	f.cluster.id, f.cluster.resetAfter, f.to = o.Cluster, resetAfter, f
	return f
}

// Survey returns the id of a cluster, and the size in bytes of the records on its disks.
func Survey(o Options) (cluster string, size int64, err error) {
	b := newBackup(o, followerPatience)
	if err := b.cluster.update(); err != nil {
		return "", 0, err
	}
	size, err = b.checkSight()
	return b.cluster.id, size, err
}

// CatchUp copies the topics, settings and records that the source has by now. After an error it
// may have copied some of them.
func (f *Follower) CatchUp() error {
	_, err := f.catchUpWith()
	return err
}

// catchUpWith returns the view whose topics it has copied.
func (f *Follower) catchUpWith() (*view, error) {
	began := f.o.Host.Now()
	if err := f.follow(); err != nil {
		for _, l := range f.logs {
			distrust(l)
		}
		return nil, err
	}
	v := f.cluster.view
	f.isFresh = false
	if err := f.keepSight(); err != nil {
		return nil, err
	}
	unread := f.keepSettings(v)
	if !f.configs.cover(v) {
		return nil, cmp.Or(unread, fmt.Errorf("%w: a topic was deleted", errAgain))
	}
	f.configureKeptLogs()
	for _, l := range f.logs {
		if f.findsCut {
			l.tail.collectNames()
		}
	}
	ends, err := f.cluster.sample(f.logs, latest)
	err = cmp.Or(f.copyTo(ends), err) // an offline partition does not hold back the others
	for _, l := range f.logs {
		f.producer = max(f.producer, l.producer)
		if end, ok := ends[l.partition]; !ok {
			distrust(l)
		} else if l.verifiedIn == end.epoch && l.next >= end.at {
			keptOf(l).noteCaughtUp(began)
		}
	}
	return v, cmp.Or(unread, err)
}

// Remarks returns what the copies may lack, and has not returned before.
func (f *Follower) Remarks() []string {
	remarks := f.gapNotes()
	for _, l := range f.logs {
		k := keptOf(l)
		if k.mayKeepDeleted {
			remarks = append(remarks, fmt.Sprintf("the first copy of topic %s took longer than its "+
				"delete.retention.ms, so it may lack tombstones and transaction markers", l.partition.Topic))
		}
		l.passedTo, k.mayKeepDeleted = 0, false
	}
	return remarks
}

// keepSight fails if the client is denied some topics. They would seem to be deleted.
func (f *Follower) keepSight() error {
	now := f.o.Host.Now()
	if !f.findsCut || !f.sightAt.IsZero() && now.Sub(f.sightAt).Abs() < sightEvery {
		return nil
	}
	size, err := f.checkSight()
	if err != nil {
		return err
	}
	f.sightAt, f.all = now, size
	return nil
}

// Producer is the highest producer id that the follower has seen, or -1.
func (f *Follower) Producer() int64 { return f.producer }

// Follows reports whether the source has a partition, as far as the follower knows.
func (f *Follower) Follows(p event.Partition, topicID [16]byte) bool {
	return f.isFresh || f.cluster.view.partition(p, topicID) != nil
}

// EachStart asks the source where its logs start, and visits those that it gets a response for.
func (f *Follower) EachStart(visit func(p event.Partition, topicID [16]byte, start int64)) {
	starts, _ := f.cluster.sample(f.logs, f.startTimestamp()) // CatchUp reports the failure
	for _, l := range f.logs {
		if start, ok := starts[l.partition]; ok {
			visit(l.partition, l.topicID, start.at)
		}
	}
}

func (f *Follower) startTimestamp() int64 {
	for _, l := range f.logs {
		if f.o.SkipRemote && l.isTiered {
			return earliestLocal
		}
	}
	return earliest
}

// open implements destination.
func (f *Follower) open(p event.Partition, topicID [16]byte) (*logCopy, error) {
	if why := metadata.TopicNameFault(p.Topic); why != "" {
		return nil, seam.AsPermanent(fmt.Errorf("the source has a topic %q: %s", p.Topic, why))
	}
	k := &keptLog{host: f.o.Host, caughtUp: f.caughtUp}
	switch {
	case p.Topic != config.TransactionState && f.store.Hosts(p, topicID):
		k.log = f.store.Log(p, topicID)
	case !f.findsCut:
		return nil, nil
	}
	k.copy = newLogCopy(p, topicID, k)
	return k.copy, nil
}

// drop implements destination. The store keeps the log while a cut has it.
func (f *Follower) drop(*logCopy) error {
	f.sightAt = time.Time{}
	return nil
}

// continueAt implements destination. DeleteRecords may have left the end of a batch, which a stored
// log takes only as a whole.
func (f *Follower) continueAt(l *logCopy, lead leadership, start int64) error {
	got, err := f.cluster.fetch(lead, start, 1) // the first batch is always whole
	if got == nil || err != nil {
		return cmp.Or(err, errThrottled)
	}
	first, _, err := record.Parse(got.RecordBatches)
	if err != nil || first.BaseOffset() >= start {
		return l.startAt(start)
	}
	if first.BaseOffset() > l.next {
		if err := l.startAt(first.BaseOffset()); err != nil {
			return err
		}
	}
	return errors.Join(l.take(first), l.flush())
}
