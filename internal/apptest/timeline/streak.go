package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A streak gets a line from this size on. The manual states the numbers.
const (
	fewestErrors = 5
	// shortestStreak is longer than a failover. A streak that lasts until the end may be shorter.
	shortestStreak = 5 * time.Second
)

// streaks is the errors that clients have got, of all APIs.
type streaks struct {
	all         []*streak // by their first errors
	open        map[goal][]*streak
	lastRequest map[string]scheduler.Instant // by client id
}

// goal is what a client tries until it succeeds.
type goal struct {
	client string
	api    kmsg.Key
	subject
	broker int32 // -1 if any broker's success counts
}

// streak is the responses with one error for one goal, without a success between them.
type streak struct {
	goal
	code  int16
	calls []*call
	end   streakEnd
}

type streakEnd int

const (
	unresolved streakEnd = iota // no success follows
	recovered
	lasting // unresolved, and the client still gets the error when it or the recording ends
)

func newStreaks() streaks {
	return streaks{open: map[goal][]*streak{}, lastRequest: map[string]scheduler.Instant{}}
}

// onCodes follows the error codes of a response.
func (b *builder) onCodes(c *call) {
	b.logs.eachCode(c, func(s subject, code int16) {
		g := goal{client: c.client, api: kmsg.Key(c.Key), subject: s, broker: -1}
		if isOfOneBroker(g.api, s) {
			g.broker = c.conn.broker
		}
		if code == 0 {
			b.streaks.onSuccess(g)
		} else {
			b.streaks.onError(g, code, c)
		}
	})
}

func (s *streaks) onSuccess(g goal) {
	for _, k := range s.open[g] {
		k.end = recovered
	}
	delete(s.open, g)
}

func (s *streaks) onError(g goal, code int16, c *call) {
	i := slices.IndexFunc(s.open[g], func(k *streak) bool { return k.code == code })
	if i < 0 {
		k := &streak{goal: g, code: code, calls: []*call{c}}
		s.all, s.open[g] = append(s.all, k), append(s.open[g], k)
	} else if k := s.open[g][i]; last(k.calls) != c { // elements without a name share a goal
		k.calls = append(k.calls, c)
	}
}

func (k *streak) first() scheduler.Instant { return k.calls[0].ended }
func (k *streak) last() scheduler.Instant  { return last(k.calls).ended }

// lastsUntil reports whether the streak's next error was not yet overdue at some time. The slack
// allows for a backoff that doubles, and for the requests with which a client closes.
func (k *streak) lastsUntil(t scheduler.Instant) bool {
	slack := shortestStreak
	for i, c := range k.calls[1:] {
		slack = max(slack, 2*c.ended.Sub(k.calls[i].ended))
	}
	return t.Sub(k.last()) <= slack
}

// repeated returns the streaks that deserve a line. Those of one client, API, error and end form a
// group if they overlap, so that many partitions take one line.
func (s *streaks) repeated() (groups [][]*streak) {
	type likeness struct {
		client string
		api    kmsg.Key
		scope  scope
		code   int16
		end    streakEnd
	}
	latest, until := map[likeness]int{}, map[likeness]scheduler.Instant{}
	for _, k := range s.all {
		if k.end == unresolved && k.lastsUntil(s.lastRequest[k.client]) {
			k.end = lasting
		}
		isShort := k.end != lasting && k.last().Sub(k.first()) < shortestStreak
		if len(k.calls) < fewestErrors || isShort {
			continue
		}
		like := likeness{k.client, k.api, k.scope, k.code, k.end}
		if _, ok := latest[like]; !ok || k.first() > until[like] {
			latest[like], groups = len(groups), append(groups, nil)
		}
		groups[latest[like]] = append(groups[latest[like]], k)
		until[like] = max(until[like], k.last())
	}
	return groups
}

// describeStreaks reports the clients that get the same error again and again. Its lines replace
// those of the single errors.
func (b *builder) describeStreaks() {
	covered := map[failedCall]bool{}
	for _, group := range b.streaks.repeated() {
		b.add(describeStreak(group))
		for _, k := range group {
			for _, c := range k.calls {
				covered[failedCall{c, k.code}] = true
			}
		}
	}
	b.entries = slices.DeleteFunc(b.entries, func(e entry) bool { return covered[e.failed] })
	b.describeAbandoned()
}

// describeAbandoned reports a retriable error after which a client never tries again, although it
// goes on with other requests. Writes have their own lines.
func (b *builder) describeAbandoned() {
	const sendsOnFor = 10 * time.Second
	described := map[*call]bool{}
	for _, k := range b.streaks.all {
		c := last(k.calls)
		if k.end != unresolved || len(k.calls) >= fewestErrors || !isRetriable(k.code) || described[c] ||
			!slices.Contains(lookups, k.api) || b.streaks.lastRequest[k.client].Sub(c.ended) < sendsOnFor {
			continue
		}
		described[c] = true
		b.add(entry{
			at: c.ended, client: k.client, kind: Error, weight: notable,
			say: text(fmt.Sprintf("gets %s for %s%s, with no success afterwards", errorName(k.code),
				k.api.Name(), subjectsOf([]*streak{k}))),
		})
	}
}

// lookups are the requests without which a client cannot begin to read or write.
var lookups = []kmsg.Key{
	kmsg.FindCoordinator, kmsg.OffsetFetch, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch,
	kmsg.InitProducerID,
}

func describeStreak(group []*streak) entry {
	k := group[0]
	e := entry{at: k.first(), client: k.client, kind: RepeatedError, weight: notable}
	calls, brokers := map[*call]bool{}, map[string]bool{}
	for _, other := range group {
		for _, c := range other.calls {
			calls[c], brokers[schedule.NodeName(c.conn.broker)] = true, true
		}
		e.until = max(e.until, other.last())
	}
	sequel := "with no success afterwards"
	switch {
	case k.end == lasting:
		e.weight = harmful
	case k.end == recovered:
		if sequel = "and succeeds later"; isRetriable(k.code) {
			e.weight = background
		}
	}
	e.repeats = len(calls) - 1
	e.say = text(fmt.Sprintf("keeps getting %s from %s for %s%s, %s", errorName(k.code),
		list(slices.Sorted(maps.Keys(brokers))), k.api.Name(), subjectsOf(group), sequel))
	return e
}

// subjectsOf writes " of in-0 in-1 in group g", or as much of it as the streaks have.
func subjectsOf(group []*streak) string {
	var names []string
	for _, k := range slices.SortedFunc(slices.Values(group), func(a, b *streak) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.partition, b.partition))
	}) {
		if name := k.element(); name != "" {
			names = append(names, name)
		}
	}
	switch elements, within := list(slices.Compact(names)), group[0].scope; {
	case elements == "" && within == scope{}:
		return ""
	case elements == "":
		return " of " + within.String()
	case within == scope{}:
		return " of " + elements
	default:
		return fmt.Sprintf(" of %s in %s", elements, within)
	}
}
