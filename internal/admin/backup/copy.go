package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	copiesAtOnce = 8   // partitions that are read with requests of their own
	checksAtOnce = 64  // copies that are compared with their leaders
	writesAtOnce = 256 // partitions of a response that are stored
)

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
				if l, err = b.to.open(p, v.topics[name].id); err != nil {
					return err
				}
			}
			if l != nil {
				b.logs = append(b.logs, l)
			}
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
			err = errors.Join(err, b.to.drop(l))
		}
		return isDeleted
	})
	return err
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
		errs := b.copyOnce(logs, ends)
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

// task is to extend a copy up to an end.
type task struct {
	*logCopy
	lead leadership
	at   int64
	err  error
}

func (t *task) end() int64 { return max(t.at, t.successorsEnd) }

func (t *task) isDone() bool { return t.err != nil || t.next >= t.end() }

// copyOnce tries to extend each copy, and returns the errors.
func (b *backup) copyOnce(logs []*logCopy, ends sample) (errs []error) {
	var tasks []*task
	for _, l := range logs {
		end, isListed := ends[l.partition]
		switch lead, err := b.cluster.leader(l); {
		case !isListed, err == errGone:
		case err != nil:
			errs = append(errs, err)
		case lead.epoch == end.epoch:
			tasks = append(tasks, &task{logCopy: l, lead: lead, at: end.at})
		}
	}
	isVerified := func(t *task) bool { return t.verifiedIn == t.lead.epoch }
	b.each(tasks, isVerified, checksAtOnce, b.prepare)
	b.copyTogether(tasks)
	b.each(tasks, (*task).isDone, copiesAtOnce, b.copyAlone)
	for _, t := range tasks {
		if t.err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", t.partition, t.err))
		}
	}
	return errs
}

// each runs a step of the tasks that are not to be skipped.
func (b *backup) each(tasks []*task, skip func(*task) bool, atOnce int, step func(*task) error) {
	tasks = slices.DeleteFunc(slices.Clone(tasks), skip)
	b.o.Host.Parallel(len(tasks), atOnce, func(i int) { tasks[i].err = step(tasks[i]) })
}

// prepare makes a copy fit a new leader.
func (b *backup) prepare(t *task) error {
	if err := b.to.verify(t.logCopy, t.lead); err != nil {
		return err
	}
	t.verifiedIn = t.lead.epoch
	return b.skipRemote(t.logCopy, t.lead)
}

// copyAlone reads a partition with requests of its own. It deals with all that a leader may answer.
func (b *backup) copyAlone(t *task) error {
	err := b.skipRemote(t.logCopy, t.lead)
	for err == nil && t.next < t.end() {
		err = b.copyPart(t.logCopy, t.lead, t.end())
	}
	return err
}

func (b *backup) copyPart(l *logCopy, lead leadership, end int64) error {
	got, err := b.cluster.fetch(lead, l.next, fetchBytes)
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
	err = b.store(l, got, end)
	if err == nil && l.next == before {
		return fmt.Errorf("the leader returned no complete batch at offset %d", before)
	}
	return err
}

// store appends the batches of a response that begin below an end.
func (b *backup) store(l *logCopy, got *kmsg.FetchResponseTopicPartition, end int64) error {
	batches, err := confirmed(got.RecordBatches)
	if err != nil {
		return err
	}
	held := len(l.tail.batches)
	size, err := l.append(batches, end, got.HighWatermark)
	if written := b.written.Add(size); b.o.Progress != nil {
		b.o.Progress(written, max(written, b.all))
	}
	if b.inWindow.Add(int64(len(l.tail.batches)-held)) > mostInWindow && l.tail.isOpen {
		return cmp.Or(err, errFullWindow)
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
		return b.to.continueAt(l, lead, start)
	}
	err = fmt.Errorf("offset %d: %w", l.next, kerr.OffsetOutOfRange)
	return b.cluster.explain(lead, l.next, err)
}
