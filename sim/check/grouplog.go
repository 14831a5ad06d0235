package check

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
)

// groupLog is what the committed records say about a group, now and earlier.
type groupLog struct {
	*coordlog.Group
	assignments map[string]timeline          // by member: epoch and assignment
	offsets     map[event.Partition]timeline // offset and metadata
	numOffsets  int
	presence    timeline         // absent, or the number of members
	readySince  map[string]int32 // by topic id: the epoch since which a share group has state of it

	restartedAt scheduler.Instant // when it was last deleted; epochs may be used again since
	lostAt      scheduler.Instant // when records of its members were last lost
}

// timeline is the committed values of something, oldest first. Before the first it was absent.
type timeline []version

// version is a value, and when it was committed.
type version struct {
	number int64
	text   string
	since  scheduler.Instant
	batch  int32 // that made it take effect; none after a loss
	lost   bool  // that batch is
}

// absent is the number of a version that says that there is no value.
const absent = -1

// find reports whether a version that matches was ever committed, and whether one was the latest
// at some time from then on.
func (t timeline) find(then scheduler.Instant, matches func(*version) bool) (ever, since bool) {
	current := true
	for i := len(t) - 1; i >= 0; i-- {
		if matches(&t[i]) {
			return true, current
		}
		current = t[i].since >= then
	}
	ever = matches(&version{number: absent})
	return ever, ever && current
}

func (t timeline) latest() version {
	if len(t) == 0 {
		return version{number: absent}
	}
	return t[len(t)-1]
}

func (l *coordinatorLog) group(id string) *groupLog {
	g := l.groups[id]
	if g == nil {
		g = &groupLog{
			Group: coordlog.NewGroup(), assignments: map[string]timeline{},
			offsets: map[event.Partition]timeline{},
		}
		l.groups[id] = g
	}
	return g
}

// applyToGroup takes the change of a key, which a batch has made. It reports whether the value
// could be decoded.
func (s *State) applyToGroup(g *groupLog, k coordlog.Key, c coordlog.Change, batch int32) bool {
	if k.Part == coordlog.OffsetPart {
		g.setOffset(k, c, version{number: absent, since: s.now, batch: batch})
		return true
	}
	assign := func(member string, epoch int32, units []coordlog.Unit) {
		v := version{number: int64(epoch), text: s.unitsText(units), since: s.now}
		g.assignments[member] = append(g.assignments[member], v)
	}
	if k.Part == coordlog.ClassicPart && g.Classic != nil {
		for id := range g.Classic.Members { // order: each on its own
			assign(id, absent, nil)
		}
	}
	ok := g.Apply(k, c)
	switch {
	case k.Part == coordlog.ClassicPart && g.Classic != nil:
		for id, units := range g.Classic.Members { // order: each on its own
			assign(id, g.Classic.Generation, units)
		}
	case k.Part == coordlog.CurrentPart && c.New != nil:
		assign(k.Name, g.Current[k.Name].Epoch, g.Current[k.Name].Assigned)
	case k.Part == coordlog.CurrentPart:
		assign(k.Name, absent, nil)
	case k.Part == coordlog.ReadyPart:
		g.noteReady()
	}
	return ok
}

// noteReady runs when the initialized share-partitions have changed.
func (g *groupLog) noteReady() {
	since := map[string]int32{}
	for _, u := range g.Ready {
		epoch, known := g.readySince[u.Name]
		if !known {
			epoch = g.Epoch
		}
		since[u.Name] = epoch
	}
	g.readySince = since
}

func (g *groupLog) setOffset(k coordlog.Key, c coordlog.Change, v version) {
	if c.Old != nil {
		g.numOffsets--
	}
	if c.New != nil {
		o := coordlog.ReadOffset(c.New.Value)
		v.number, v.text = o.Offset, o.Metadata
		g.numOffsets++
	}
	p := event.Partition{Topic: k.Name, Index: k.Partition}
	g.offsets[p] = append(g.offsets[p], v)
}

// notePresence runs after each batch that has changed the group.
func (g *groupLog) notePresence(now scheduler.Instant) {
	size := int64(absent)
	if g.Exists() || g.numOffsets > 0 {
		size = int64(g.Size())
	}
	if size != g.presence.latest().number {
		g.presence = append(g.presence, version{number: size, since: now})
	}
}

// onGroupReverted takes a key whose value is not the last committed one any more.
func (s *State) onGroupReverted(l *coordinatorLog, c coordlog.Change) {
	k := coordlog.ParseKey(c.Key)
	g := l.group(k.Group)
	if k.Part != coordlog.OffsetPart {
		g.loseMembership(s.now)
	}
	s.applyToGroup(g, k, c, none)
	g.notePresence(s.now)
}

func (g *groupLog) loseMembership(now scheduler.Instant) { g.lostAt = now }

// loseOffsets marks the offsets that took effect with a batch that is lost.
func (g *groupLog) loseOffsets(batch int32) {
	for _, t := range g.offsets { // order: each on its own
		for i := range t {
			t[i].lost = t[i].lost || t[i].batch == batch
		}
	}
}

// hasCommit reports whether a commit is among the committed records that were not lost.
func (g *groupLog) hasCommit(p event.Partition, metadata string) bool {
	return slices.ContainsFunc(g.offsets[p], func(v version) bool {
		return v.text == metadata && v.batch != none && !v.lost
	})
}

// isOffsetDeleted reports whether a tombstone of an offset was committed from then on.
func (g *groupLog) isOffsetDeleted(p event.Partition, then scheduler.Instant) bool {
	return slices.ContainsFunc(g.offsets[p], func(v version) bool {
		return v.number == absent && v.batch != none && v.since >= then
	})
}

// unitText names a partition or a task.
func (s *State) unitText(u coordlog.Unit) string {
	name := u.Name
	if topic, known := s.coordinators.topicNames[name]; known {
		name = topic
	}
	return [...]string{"", "standby ", "warm-up "}[u.Role] + name + "-" + strconv.Itoa(int(u.Index))
}

// unitsText is the same for the same units, in any order and with topics by name or by id.
func (s *State) unitsText(units []coordlog.Unit) string {
	texts := make([]string, len(units))
	for i, u := range units {
		texts[i] = s.unitText(u)
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}
