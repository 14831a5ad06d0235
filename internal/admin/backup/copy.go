package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
)

// copiesAtOnce is how many partitions are read at the same time.
const copiesAtOnce = 8

// follow refreshes the view, and makes the logs those of its topics.
func (b *backup) follow() error {
	if err := b.cluster.update(); err != nil {
		return err
	}
	if err := b.dropDeleted(); err != nil {
		return err
	}
	have := b.byPartition()
	v := b.cluster.view
	b.logs = nil
	for _, name := range v.names() {
		for i := range v.topics[name].partitions {
			p := event.Partition{Topic: name, Index: int32(i)}
			l := have[p]
			if l == nil {
				var err error
				if l, err = newLogCopy(b.o.Dir, p, v.topics[name].id); err != nil {
					return err
				}
			}
			b.logs = append(b.logs, l)
		}
	}
	return nil
}

func (b *backup) byPartition() map[event.Partition]*logCopy {
	logs := make(map[event.Partition]*logCopy, len(b.logs))
	for _, l := range b.logs {
		logs[l.partition] = l
	}
	return logs
}

// dropDeleted removes the copies of topics that the view no longer has.
func (b *backup) dropDeleted() (err error) {
	b.logs = slices.DeleteFunc(b.logs, func(l *logCopy) bool {
		isDeleted := b.cluster.view.partition(l.partition, l.topicID) == nil
		if isDeleted {
			err = errors.Join(err, b.o.Dir.Remove(l.name))
		}
		return isDeleted
	})
	return asWriteError(err)
}

// catchUp copies what the logs have by now.
func (b *backup) catchUp() error {
	ends, err := b.cluster.sample(b.logs, latest)
	if err != nil {
		return err
	}
	return b.copyTo(ends)
}

// copyTo extends the copies to the given ends. It leaves a copy short if the partition was deleted
// or has a new leader epoch: the end may not exist in that leader's log.
func (b *backup) copyTo(ends sample) error {
	var logs []*logCopy
	for _, isCompacted := range []bool{true, false} { // first what the cleaner may remove
		for _, l := range b.logs {
			if l.isCompacted == isCompacted {
				logs = append(logs, l)
			}
		}
	}
	return b.cluster.persist("reading records", func() error {
		before := b.written.Load()
		errs := make([]error, len(logs))
		b.o.Host.Parallel(len(logs), copiesAtOnce, func(i int) {
			if end, ok := ends[logs[i].partition]; ok {
				errs[i] = b.copyLog(logs[i], end)
			}
		})
		if i := slices.IndexFunc(errs, seam.IsPermanent); i >= 0 {
			return errs[i]
		}
		err := cmp.Or(errs...)
		if err != nil && b.written.Load() > before {
			return fmt.Errorf("%w: %w", errProgress, err)
		}
		return err
	})
}

func (b *backup) copyLog(l *logCopy, end offset) error {
	lead, err := b.cluster.leader(l)
	switch {
	case err == errGone || err == nil && lead.epoch != end.epoch:
		return nil
	case err != nil:
		return err
	}
	if err = b.verify(l, lead); err == nil && b.o.SkipRemote && l.isTiered {
		err = b.skipRemote(l, lead)
	}
	for err == nil && l.next < max(end.at, l.successorsEnd) {
		err = b.copyPart(l, lead, max(end.at, l.successorsEnd))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", l.partition, err)
	}
	return nil
}

// verify makes sure that the copy is a prefix of the leader's log, or else empties it.
//
// Counter-example without it: the backup copies offsets 0 to 99. An unclean election truncates the
// log to 50, and producers fill it to 120 again. The backup continues at 100: it has 50 records
// that the cluster lost, and lacks the 50 acknowledged ones in their place.
func (b *backup) verify(l *logCopy, lead leadership) error {
	if l.verifiedIn == lead.epoch {
		return nil
	}
	isPrefix := false
	if l.epoch >= 0 {
		var err error
		isPrefix, err = b.cluster.hasPrefix(lead, l.epoch, l.next)
		if isPrefix && err == nil {
			isPrefix, err = b.cluster.hasBatchAt(lead, l.next-1)
		}
		if err != nil && !(b.o.SkipRemote && errors.Is(err, errRemote)) {
			return err
		}
	}
	if !isPrefix {
		if err := l.reset(); err != nil {
			return err
		}
	}
	l.verifiedIn, l.successorsEnd = lead.epoch, min(l.successorsEnd, l.next)
	return nil
}

func (b *backup) copyPart(l *logCopy, lead leadership, end int64) error {
	got, err := b.cluster.fetch(lead, l.next)
	switch {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return b.skipDeleted(l, lead)
	case err != nil:
		return b.cluster.explain(lead, l.next, err)
	case got == nil:
		return b.o.Host.Sleep(retryAfter)
	case len(got.RecordBatches) == 0 && got.HighWatermark >= end:
		if l.silent+1 >= emptyAnswers {
			if err := b.cluster.checkLocal(lead, l.next, errNoRecords); err != nil {
				return err
			}
		}
		if isGap, err := l.passOver(end); isGap || err != nil {
			return err
		}
		return b.o.Host.Sleep(retryAfter)
	}
	before := l.next
	if got.RecordBatches, err = confirmed(got.RecordBatches); err != nil {
		return err
	}
	size, err := l.append(got.RecordBatches, end, got.HighWatermark)
	if err == nil && l.next == before {
		return fmt.Errorf("the leader returned no complete batch at offset %d", before)
	}
	if written := b.written.Add(size); b.o.Progress != nil {
		b.o.Progress(written, max(written, b.all))
	}
	return err
}

// skipDeleted continues at the leader's log start offset.
func (b *backup) skipDeleted(l *logCopy, lead leadership) error {
	starts, err := b.cluster.listOffsets([]leadership{lead}, earliest)
	if err != nil {
		return err
	}
	if start := starts[l.partition].at; start > l.next {
		return l.startAt(start)
	}
	err = fmt.Errorf("offset %d: %w", l.next, kerr.OffsetOutOfRange)
	return b.cluster.explain(lead, l.next, err)
}
