package triage

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// watched is the situation that each fault met in one failing run. From it come the edits that tie
// a fault to that situation, instead of a time and a node id. Times count from the main phase.
type watched struct {
	schedule *schedule.Schedule
	chaos    *fault.Chaos // nil before the main phase
	began    scheduler.Instant
	places   []schedule.Place // the roles of the run; those of the violation's partition first

	events   []seenEvent
	messages []seenMessage
	faults   []seenFault // as in schedule
}

type seenEvent struct {
	at   time.Duration
	kind event.Kind
	text string // for on= and until=
}

type seenMessage struct {
	at             time.Duration
	from, to, name string
}

type seenFault struct {
	hasBegun     bool
	began        time.Duration
	before, last int                 // the number of events before its start, and before its end
	roles        map[string][]string // of each node at its start
	target, peer string              // nodes or clients
}

// watch runs a failing schedule once more.
func (k *shrinker) watch(s *schedule.Schedule) *watched {
	w := &watched{schedule: s, faults: make([]seenFault, len(s.Faults))}
	if len(s.Faults) == 0 {
		return w
	}
	w.places = placesOf(&s.Options, k.out.Result.Reason())
	now := func() time.Duration { return k.world.Now().Sub(w.began) }
	k.runWith(s, k.trial, run.RunOptions{
		Began: func(_ *cluster.Cluster, c *fault.Chaos) { w.chaos, w.began = c, k.world.Now() },
		Event: func(node int32, e *event.Event) { w.onEvent(now(), node, e) },
		Trace: trace.TracerFunc(func(e *trace.Entry) { w.onEntry(now(), e) }),
		Sent: func(from, to int32, name string, _ []byte) {
			if w.chaos != nil {
				m := seenMessage{now(), schedule.NodeName(from), schedule.NodeName(to), name}
				w.messages = append(w.messages, m)
			}
		},
	})
	return w
}

// placesOf lists the roles that a schedule can name.
func placesOf(o *schedule.Options, reason string) []schedule.Place {
	var named, others []schedule.Place
	for _, t := range o.TopicPointers() {
		for i := range int32(t.Partitions) {
			p, list := event.Partition{Topic: t.Name, Index: i}, &others
			if strings.Contains(reason, p.String()) {
				list = &named
			}
			for _, role := range []string{schedule.RoleLeader, schedule.RoleFollower,
				schedule.RoleLastFollower, schedule.RoleOutsider} {
				*list = append(*list, schedule.Place{Role: role, Partition: p})
			}
		}
	}
	return slices.Concat(named, others, []schedule.Place{
		{Role: schedule.RoleController}, {Role: schedule.RoleVoter}, {Role: schedule.RoleLastVoter},
	})
}

// isRoutine reports whether a healthy cluster under load has such events all the time.
func isRoutine(kind event.Kind) bool {
	switch kind {
	case event.Appended, event.Written, event.HighWatermark, event.RaftHighWatermark,
		event.MetadataApplied, event.BatchRetained, event.RequestAnswered, event.ConnectionLost:
		return true
	}
	return false
}

func (w *watched) onEvent(at time.Duration, node int32, e *event.Event) {
	if w.chaos == nil {
		return
	}
	where := schedule.RoleAny
	if i := slices.IndexFunc(w.places, func(p schedule.Place) bool {
		return e.Partition.Topic != "" && p.Partition == e.Partition && w.chaos.Counts(node, e, "", p)
	}); i >= 0 {
		where = w.places[i].String()
	} else if isRoutine(e.Kind) {
		return
	}
	w.events = append(w.events, seenEvent{at, e.Kind, e.Kind.String() + "@" + where})
}

func (w *watched) onEntry(at time.Duration, e *trace.Entry) {
	if e.Kind != "fault" {
		return
	}
	i := slices.IndexFunc(w.schedule.Faults, func(f schedule.Fault) bool { return f.Label == e.Fault })
	switch {
	case i < 0: // a later round
	case strings.HasPrefix(e.Note, "begins"):
		f := &w.schedule.Faults[i]
		seen := seenFault{hasBegun: true, began: at, before: len(w.events), roles: map[string][]string{}}
		seen.target = w.chaos.Resolve(schedule.ParsePlace(f.Target))
		seen.peer = w.chaos.Resolve(schedule.ParsePlace(f.Peer))
		for _, p := range w.places {
			node := w.chaos.Resolve(p)
			seen.roles[node] = append(seen.roles[node], p.String())
		}
		delete(seen.roles, "")
		w.faults[i] = seen
	case strings.HasPrefix(e.Note, "ends"):
		w.faults[i].last = len(w.events)
	}
}

// useRoles replaces each node id by a role that the node had: in a partition, or in the quorum.
func (w *watched) useRoles(ofQuorum bool) edit {
	return func(s *schedule.Schedule) {
		for i := range s.Faults {
			roleOf := func(host string) string {
				switch roles := w.faults[i].roles[host]; {
				case len(roles) == 0:
					return host
				case ofQuorum:
					return roles[len(roles)-1]
				default:
					return roles[0]
				}
			}
			f := &s.Faults[i]
			f.Target, f.Peer = roleOf(f.Target), roleOf(f.Peer)
			for _, text := range []*string{&f.On, &f.Until} {
				if name, host, ok := strings.Cut(*text, "@"); ok {
					*text = name + "@" + roleOf(host)
				}
			}
		}
	}
}

// ties returns edits that let a fault follow one of the events before its start: the last two that
// are not routine, and the last routine one.
func (w *watched) ties(i int) []edit {
	rare := w.lastEvents(i, false, 2)
	return append(rare, w.lastEvents(i, true, 1)...)
}

// longestDelay is the longest time by which a fault follows an event.
const longestDelay = 3 * time.Second

func (w *watched) lastEvents(i int, routine bool, most int) (edits []edit) {
	seen, kinds := &w.faults[i], []event.Kind{}
	if f := &w.schedule.Faults[i]; !seen.hasBegun || f.On == schedule.DiskChange ||
		f.Target == schedule.RoleAny || f.Kind.TakesMessage() {
		return nil
	}
	for n := seen.before - 1; n >= 0 && len(edits) < most; n-- {
		e := w.events[n]
		if seen.began-e.at > longestDelay {
			break
		}
		if isRoutine(e.kind) != routine || slices.Contains(kinds, e.kind) {
			continue
		}
		kinds = append(kinds, e.kind)
		from, nth := w.countFrom(i, n)
		edits = append(edits, func(s *schedule.Schedule) {
			f := &s.Faults[i]
			f.At, f.On, f.Nth, f.Delay = from, e.text, nth, round(seen.began-e.at)
		})
	}
	return edits
}

// countFrom says from when a fault waits for event n, and the number of that event then. The wait
// begins with the fault that may have caused the event, unless many such events came since.
func (w *watched) countFrom(i, n int) (from time.Duration, nth int) {
	e := w.events[n]
	for j, other := range w.faults {
		if j != i && other.hasBegun && other.before <= n {
			from = max(from, w.schedule.Faults[j].At)
		}
	}
	previous := from
	for _, earlier := range w.events[:n] {
		if earlier.at >= from && earlier.text == e.text {
			nth, previous = nth+1, earlier.at
		}
	}
	switch {
	case nth == 0:
		return from, 0
	case nth < 3:
		return from, nth + 1
	}
	return ((previous + e.at) / 2).Truncate(time.Millisecond), 0
}

// tieAll lets each fault that has only a time follow the last event that is not routine.
func (w *watched) tieAll() edit {
	return func(s *schedule.Schedule) {
		for i := range s.Faults {
			if ties := w.lastEvents(i, false, 1); len(ties) > 0 && s.Faults[i].On == "" {
				ties[0](s)
			}
		}
	}
}

// endAtEvent lets a fault last until the last event within it that is not routine.
func (w *watched) endAtEvent(i int) edit {
	return func(s *schedule.Schedule) {
		seen, f := &w.faults[i], &s.Faults[i]
		for n := seen.last - 1; n >= seen.before && seen.hasBegun && f.Until == ""; n-- {
			if e := w.events[n]; !isRoutine(e.kind) {
				f.Until, f.For = e.text, round(2*f.For+time.Second)
			}
		}
	}
}

// holdMessage replaces a fault that delays a link by one that holds a single message of that link:
// the first that is not a fetch or a heartbeat, or else the first.
func (w *watched) holdMessage(i int) edit {
	return func(s *schedule.Schedule) {
		seen, f := &w.faults[i], s.Faults[i]
		if !seen.hasBegun || f.Kind != schedule.Clog && f.Kind != schedule.Delay {
			return
		}
		name := ""
		for _, m := range w.messages {
			if m.at < seen.began || m.at > seen.began+f.For || m.from != seen.target ||
				f.Kind.HasPeer() && m.to != seen.peer {
				continue
			}
			if name == "" || isPeriodic(name) && !isPeriodic(m.name) {
				name = m.name
			}
		}
		if name == "" {
			return
		}
		s.Become(i, schedule.HoldMessage, 0)
		held := &s.Faults[i]
		if held.Message, held.Peer, held.Nth = name, f.Peer, 0; !f.Kind.HasPeer() {
			held.Peer = schedule.RoleAny
		}
	}
}

func isPeriodic(message string) bool {
	name, _, _ := strings.Cut(message, "/")
	return name == "Fetch" || name == "MetadataFetch" || name == "BrokerHeartbeat"
}

// preferRoles is a pass that replaces node ids.
func (k *shrinker) preferRoles() bool {
	w := k.watch(k.best)
	return k.change(w.useRoles(false)) || k.change(w.useRoles(true))
}

// preferEvents is a pass that ties faults that have only a time to an event or a message.
func (k *shrinker) preferEvents() (gave bool) {
	w := k.watch(k.best)
	for i := range k.best.Faults {
		gave = k.change(w.holdMessage(i)) || gave
		if f := &k.best.Faults[i]; f.On == "" && !f.Kind.TakesMessage() {
			isKept := func(e edit) bool { return k.change(e) }
			gave = slices.ContainsFunc(w.lastEvents(i, false, 2), isKept) || gave
		}
	}
	return gave
}
