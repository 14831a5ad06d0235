// Package backup copies a running cluster into a directory of Kafka's formats, as a client that reads
// everything, and makes the log directories of new nodes of such a copy. A Follower is a copy that
// never ends; package standby stores and promotes it.
//
// The package is deterministic and reaches the world only through package seam, so lockstepd and
// the simulator run the same code.
package backup

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// Options say what is to be copied, and where to.
type Options struct {
	Host   seam.Host
	Dir    seam.Dir
	Client seam.Client
	// Secrets reads the records with users' credentials from a controller; nil: they stay out.
	Secrets func() ([]metadata.Record, error)
	// SkipRemote leaves out the records of tiered topics that are only in the remote store.
	SkipRemote bool
	// Progress is called now and then with how many bytes of records are written, and about how
	// many there are. It may be nil.
	Progress func(written, all int64)
	// Retrying is called with the reason whenever a step has to be repeated. It may be nil.
	Retrying func(reason error)
}

// backup is one under way.
type backup struct {
	o       Options
	to      destination
	cluster *cluster
	logs    []*logCopy // sorted by partition
	configs *configs
	taken   time.Time
	written atomic.Int64
	all     int64

	inWindow atomic.Int64 // batches that the logs' tails hold
}

// destination is where the copies are: a backup's directory, or a Follower's store.
type destination interface {
	// open returns the copy of a partition, or nil if the destination has no use for it.
	open(p event.Partition, topicID [16]byte) (*logCopy, error)
	// drop gets the copy of a partition that the cluster has deleted.
	drop(l *logCopy) error
	// verify makes a copy a prefix of the leader's log.
	verify(l *logCopy, lead leadership) error
	// continueAt moves a copy to an offset below which the leader returns no records.
	continueAt(l *logCopy, lead leadership, start int64) error
}

func newBackup(o Options, patience time.Duration) *backup {
	if o.Retrying == nil {
		o.Retrying = func(error) {}
	}
	b := &backup{o: o}
	b.cluster = &cluster{client: o.Client, host: o.Host, retrying: o.Retrying, patience: patience}
	b.to = directory{b}
	return b
}

// Run makes a backup. What it returns is in the directory, too. After an error the directory says that it is not finished.
//
// Everything acknowledged before Run began is in it. Its logs are consistent: no committed offset
// or share state is ahead of its records, and each transaction is there as a whole or not at all.
func Run(o Options) (m *Manifest, err error) {
	b := newBackup(o, retryFor)
	if err := b.cluster.refresh(); err != nil && b.cluster.known == nil {
		return nil, fmt.Errorf("listing the topics: %w", err) // a wrong address: do not retry
	}
	if err := b.cluster.update(); err != nil {
		return nil, err
	}
	if b.all, err = b.checkSight(); err != nil {
		return nil, err
	}
	if err := claim(o.Dir); err != nil {
		return nil, err
	}
	if err := checkRoom(o.Dir, b.all); err != nil {
		return nil, err
	}
	// The first pass takes long. What arrives meanwhile is left to copyMoment.
	for _, step := range []func() error{
		b.follow, b.describeConfigs, b.addRemoteSize, b.catchUp, b.copyMoment,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return b.finish()
}

func idText(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// finish writes what is not a log, the manifest last.
func (b *backup) finish() (*Manifest, error) {
	v := b.cluster.view // as it was confirmed for the cut
	m := &Manifest{
		Version: manifestVersion, Cluster: v.id, Taken: b.taken.UTC().Round(time.Millisecond),
		Credentials: b.o.Secrets != nil, Brokers: append([]int32(nil), v.brokers...),
		Settings: b.configs.settings, Notes: append(b.configs.notes, b.gapNotes()...),
	}
	if err := b.syncLogs(); err != nil {
		return nil, err
	}
	m.Topics = b.manifestTopics(v)
	m.Notes = append(m.Notes, skippedNotes(m.Topics)...)
	m.addReplicas()
	records, err := b.describe(m)
	if err != nil {
		return nil, err
	}
	records = append(records, producerIDsAfter(b.lastProducerID()))
	if err := b.makeDataDir(m, records); err != nil {
		return nil, asWriteError(err)
	}
	if err := m.write(b.o.Dir); err != nil {
		return nil, asWriteError(err)
	}
	return m, asWriteError(markFinished(b.o.Dir, unfinishedFile))
}

func (b *backup) syncLogs() error {
	errs := make([]error, len(b.logs))
	b.o.Host.Parallel(len(b.logs), copiesAtOnce, func(i int) {
		l := b.logs[i]
		if errs[i] = l.segments.dropBefore(l.start); errs[i] == nil {
			errs[i] = l.segments.sync()
		}
	})
	return cmp.Or(errs...)
}

// gapNotes names what a leader did not send, where compaction does not explain it.
func (b *backup) gapNotes() (notes []string) {
	for _, l := range b.logs {
		if l.passedTo > 0 && !l.isCompacted {
			notes = append(notes, fmt.Sprintf("the leader of %s returned no records from "+
				"offset %d to %d, though the topic is not compacted", l.partition, l.passedFrom, l.passedTo))
		}
	}
	return notes
}

func (b *backup) manifestTopics(v *view) (topics []Topic) {
	for _, l := range b.logs {
		name := l.partition.Topic
		if n := len(topics); n == 0 || topics[n-1].Name != name {
			topics = append(topics, Topic{
				Name: name, ID: idText(l.topicID), Retention: b.configs.retention[name],
				Tiered: b.configs.isTiered[name],
			})
		}
		t, p := &topics[len(topics)-1], v.partition(l.partition, l.topicID)
		t.Partitions = append(t.Partitions, Partition{
			Index: p.Partition, Replicas: p.Replicas, LeaderEpoch: max(p.LeaderEpoch, l.epoch),
			Start: max(l.start, l.segments.bases[0]), End: l.next, Files: l.segments.files,
			SkippedRemote: l.skippedRemote,
		})
	}
	return topics
}
