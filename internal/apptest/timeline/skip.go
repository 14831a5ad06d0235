package timeline

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// describeSkips finds the records that a group's committed offset passes, although its clients
// never fetch them, or do not fetch them again after an abort.
func (b *builder) describeSkips() {
	type position struct {
		group     string
		partition event.Partition
	}
	highest := map[position]int64{}
	lastCommit := map[string]scheduler.Instant{} // by client id
	for _, k := range b.commits.all {
		if !b.tookEffect(k) {
			continue
		}
		var missed, stale offsets
		aborted := b.txns.abortedBetween(k.client, lastCommit[k.client], k.sent)
		for _, r := range k.applied {
			at := position{k.group, r.partition()}
			missed = append(missed, b.unfetched(k, at.partition, highest[at], r.First, 0)...)
			if aborted != nil && k.written.isTransactional {
				stale = append(stale,
					b.unfetched(k, at.partition, highest[at], r.First, aborted.began)...)
			}
			highest[at] = max(highest[at], r.First)
		}
		lastCommit[k.client] = k.sent
		e := entry{at: k.sent, client: k.client}
		switch {
		case missed != nil:
			e.kind, e.weight, e.offsets = Skipped, harmful, missed
			e.say = func(o offsets, _ int) string {
				return fmt.Sprintf("commits past %s, which no client of group %s ever fetches",
					o, k.group)
			}
		case stale != nil: // correct only if the application has kept the records in memory
			e.kind, e.weight, e.offsets = NotRewound, notable, stale
			e.say = func(o offsets, _ int) string {
				return fmt.Sprintf("commits past %s, which it has not fetched again since the aborted "+
					"transaction", o)
			}
		default:
			continue
		}
		b.add(e)
	}
}
