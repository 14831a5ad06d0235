package backup

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

const (
	// A backup fails when it has opened leastWindows windows and momentPatience has passed.
	momentPatience = 2 * time.Minute
	leastWindows   = 10
	mostRounds     = 320 // of a window
	// mostInWindow bounds the batches whose headers are in memory, about 150 bytes for each.
	mostInWindow = 1 << 20
)

// errAgain is wrapped by the reason why a window cannot yield a consistent cut.
var errAgain = errors.New("no consistent cut")

// errFullWindow ends a window at once. The next one begins where the copies are by then.
var errFullWindow = seam.AsPermanent(fmt.Errorf(
	"%w: more than %d batches arrived during the search", errAgain, mostInWindow))

// copyMoment brings all copies to ends that are consistent with each other.
func (b *backup) copyMoment() error {
	for began, windows := b.o.Host.Now(), 1; ; windows++ {
		err := b.copyWindow()
		if !errors.Is(err, errAgain) {
			return err
		}
		if windows >= leastWindows && b.o.Host.Now().Sub(began) > momentPatience {
			return fmt.Errorf("%d attempts failed, the last with %w. Run the backup again when "+
				"the cluster is stable", windows, err)
		}
		b.o.Retrying(err)
	}
}

// window is one try to cut the logs: rounds of high watermarks, and the records up to the last.
type window struct {
	view   *view
	starts sample
	rounds []sample
}

func (b *backup) copyWindow() error {
	w, err := b.openWindow()
	if err != nil {
		return err
	}
	c, err := b.findCut(w)
	if err != nil {
		return err
	}
	return b.apply(w, c)
}

// findCut extends a window until it has a cut.
func (b *backup) findCut(w *window) (*cut, error) {
	for rounds := roundsBefore + roundsAfter; rounds <= mostRounds; rounds *= 2 {
		if err := b.extend(w, rounds); err != nil {
			return nil, err
		}
		s := newSearch(b.logs, w.rounds)
		if err := checkGaps(s); err != nil {
			return nil, err
		}
		if c := s.find(); c != nil {
			return c, nil
		}
	}
	return nil, fmt.Errorf("%w: the transaction markers do not match %s", errAgain,
		config.TransactionState)
}

func (b *backup) openWindow() (*window, error) {
	if err := b.follow(); err != nil {
		return nil, err
	}
	v := b.cluster.view
	if err := b.describeConfigs(); err != nil {
		return nil, err
	}
	for _, l := range b.logs {
		l.tail.collectNames()
	}
	if err := b.catchUp(); err != nil {
		return nil, err
	}
	b.taken = b.o.Host.Now()
	return b.beginWindow(v, earliest)
}

// beginWindow opens a window at the ends of the copies, which are those of the topics of a view.
// The timestamp selects the log start offsets.
func (b *backup) beginWindow(v *view, timestamp int64) (w *window, err error) {
	w = &window{view: v}
	b.inWindow.Store(0)
	for _, l := range b.logs {
		l.tail.openWindow(l.position())
	}
	// The log start offsets come before the cut. The share coordinator deletes a snapshot once it
	// has written a newer one, which may lie after the cut.
	w.starts, err = b.cluster.sample(b.logs, timestamp)
	return w, err
}

// extend adds rounds to a window, copies up to the last one, and confirms the result.
func (b *backup) extend(w *window, rounds int) error {
	for len(w.rounds) < rounds {
		round, err := b.cluster.sample(b.logs, latest)
		if err != nil {
			return err
		}
		w.rounds = append(w.rounds, round)
	}
	if err := b.copyTo(w.rounds[rounds-1]); err != nil {
		return err
	}
	if err := b.cluster.update(); err != nil {
		return err
	}
	if err := b.checkTopics(w.view); err != nil {
		return err
	}
	if err := b.dropDeleted(); err != nil {
		return err
	}
	return b.checkLeaders(w)
}

// checkLeaders makes sure that all rounds came from the leaders of now, and that the copies are
// prefixes of their logs.
func (b *backup) checkLeaders(w *window) error {
	for _, l := range b.logs {
		then := w.view.partition(l.partition, l.topicID).LeaderEpoch
		if b.cluster.view.partition(l.partition, l.topicID).LeaderEpoch != then || !l.tail.isOpen {
			return fmt.Errorf("%w: %s changed its leader epoch", errAgain, l.partition)
		}
		for _, round := range w.rounds {
			if end, ok := round[l.partition]; !ok || end.at < l.tail.begin.next || end.at > l.next {
				return fmt.Errorf("%w: the brokers disagree on %s", errAgain, l.partition)
			}
		}
	}
	return nil
}

// checkTopics looks at the partitions that were created or deleted during the window. The backup
// leaves them out, unless the records of a coordinator refer to them.
func (b *backup) checkTopics(then *view) error {
	now := b.cluster.view
	for _, views := range [][2]*view{{now, then}, {then, now}} {
		for _, name := range views[0].names() {
			t := views[0].topics[name]
			for i := range t.partitions {
				p := event.Partition{Topic: name, Index: int32(i)}
				if views[1].partition(p, t.id) == nil && (config.IsInternal(name) || b.isNamed(p)) {
					return fmt.Errorf("%w: %s was created or deleted", errAgain, p)
				}
			}
		}
	}
	return nil
}

func (b *backup) isNamed(p event.Partition) bool {
	for _, l := range b.logs {
		if l.tail.named[p] {
			return true
		}
	}
	return false
}

// checkGaps rejects a window that lacks records which the cut may need.
func checkGaps(s *search) error {
	for _, l := range s.logs {
		if l.tail.hasGap && (s.inTxns[l] || config.IsInternal(l.partition.Topic)) {
			return fmt.Errorf("%w: retention or compaction removed new records of %s before they "+
				"were copied", errAgain, l.partition)
		}
		if l.tail.hasShareSetup { // __consumer_offsets and __share_group_state may disagree
			return fmt.Errorf("%w: a share group changed its partitions", errAgain)
		}
	}
	return nil
}

// progress is the end of a log with the progress of consumers: one round before the records. It is
// then never ahead of the records that the consumers read, nor of those that they produced before
// they committed.
func (w *window) progress(l *logCopy, c *cut) int64 {
	return w.rounds[c.round-2][l.partition].at // w.rounds begins with round 1
}

// apply truncates the copies to a cut.
func (b *backup) apply(w *window, c *cut) error {
	for _, l := range b.logs {
		progress := w.progress(l, c)
		var err error
		switch end, isCut := c.ends[l]; {
		case l.partition.Topic == config.ConsumerOffsets:
			err = l.truncateOffsets(progress, end)
		case l.partition.Topic == config.ShareGroupState:
			err = l.truncate(progress)
		case isCut:
			err = l.truncate(end)
		}
		if err != nil {
			return err
		}
		l.start = min(max(l.start, w.starts[l.partition].at), l.next)
		if l.skipsRemote {
			l.skippedRemote = max(l.start-w.starts[l.partition].at, 0)
		}
	}
	return nil
}

// truncateOffsets truncates a partition of __consumer_offsets to the end of the consumers'
// progress, and appends the transactional batches from there to the cut. The batches between them
// become gaps, as compaction leaves them.
func (l *logCopy) truncateOffsets(progress, cut int64) error {
	batches := l.tail.contentWithin(progress, cut)
	if err := l.truncate(progress); err != nil {
		return err
	}
	l.tail.isOpen = false
	for _, b := range batches {
		if err := l.take(b); err != nil {
			return err
		}
	}
	return l.flush()
}
