package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// describeStalls reports how long a producer could not write. A record that expires in the
// client's buffer meanwhile leaves no other trace.
func (b *builder) describeStalls() {
	const shortest = 3 * time.Second
	type outcome struct {
		at, ended scheduler.Instant
		client    string
		isAck     bool
	}
	var all []outcome
	for _, c := range b.txns.failedInits {
		all = append(all, outcome{c.sent, cmp.Or(c.ended, b.now()), c.client, false})
	}
	for _, a := range b.produces.attempts {
		if a.failure == "" {
			all = append(all, outcome{max(a.sent, a.ended), a.ended, a.client, true})
		} else {
			all = append(all, outcome{a.sent, cmp.Or(a.ended, b.now()), a.client, false})
		}
	}
	slices.SortStableFunc(all, func(a, b outcome) int { return cmp.Compare(a.at, b.at) })
	var stalls []outcome
	open, ends := map[string]int{}, map[int]scheduler.Instant{}
	lastTry := map[string]scheduler.Instant{}
	for _, o := range all {
		lastTry[o.client] = max(lastTry[o.client], o.ended)
		switch i, ok := open[o.client]; {
		case o.isAck && ok:
			ends[i] = o.at
			delete(open, o.client)
		case !o.isAck && !ok:
			open[o.client], stalls = len(stalls), append(stalls, o)
		}
	}
	for i, first := range stalls {
		end, hasEnded := ends[i]
		if !hasEnded {
			end = lastTry[first.client] // the producer may have been closed since
		}
		if d := end.Sub(first.at); d >= shortest {
			b.add(entry{at: first.at, client: first.client, kind: Stalled, weight: notable, say: text(
				fmt.Sprintf("gets no write acknowledged for %s: records may expire in the client",
					d.Round(100*time.Millisecond)))})
		}
	}
}
