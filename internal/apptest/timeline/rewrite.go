package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
)

// placed is a record in a final log.
type placed struct {
	*batch
	offset int64
}

func (p placed) span() Range { return span(p.partition, p.offset, p.offset) }

// copies returns the records of each key and value, by time, without aborted transactions.
// The logs must be settled.
func (l *logs) copies() map[topicRecord][]placed {
	if l.byContent != nil {
		return l.byContent
	}
	all := map[topicRecord][]placed{}
	for _, name := range slices.SortedFunc(maps.Keys(l.partitions), event.Partition.Compare) {
		for _, t := range l.of(name).final() {
			if !t.counts() || config.IsInternal(name.Topic) {
				continue
			}
			for i, print := range t.prints {
				r := topicRecord{name.Topic, print}
				all[r] = append(all[r], placed{t, t.first + int64(i)})
			}
		}
	}
	for _, same := range all { // order: each is sorted alone
		slices.SortStableFunc(same, func(a, b placed) int { return cmp.Compare(a.at, b.at) })
	}
	l.byContent = all
	return all
}

// describeRewrites finds output that was written twice because input was fetched twice: a key and
// value that occurs exactly twice, the second time after a repeated fetch. A value that an application
// writes all the time proves nothing.
func (b *builder) describeRewrites() {
	firstRefetch := b.now()
	retried := map[Range]bool{}
	for _, e := range b.entries {
		switch e.kind {
		case FetchedAgain:
			firstRefetch = min(firstRefetch, e.at)
		case Duplicated:
			for _, r := range e.offsets {
				retried[r] = true
			}
		}
	}
	if firstRefetch == b.now() {
		return
	}
	repeated := map[*batch]offsets{}
	for _, same := range b.logs.copies() { // order: sorted below, and by fold
		if len(same) != 2 || retried[same[1].span()] || !same[0].isDecided() || !same[1].isDecided() {
			continue
		}
		if same[1].writer != nil && firstRefetch < same[1].at && same[0].batch != same[1].batch {
			repeated[same[1].batch] = append(repeated[same[1].batch], same[0].span(), same[1].span())
		}
	}
	for _, t := range slices.SortedFunc(maps.Keys(repeated), func(a, b *batch) int {
		return cmp.Or(a.partition.Compare(b.partition), cmp.Compare(a.first, b.first))
	}) {
		b.add(entry{
			at: t.at, client: t.client, kind: Duplicated, weight: harmful, offsets: repeated[t],
			say: func(o offsets, _ int) string {
				return fmt.Sprintf("writes a key and value that the log has already: %s", o)
			},
		})
	}
}
