package coordinators

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
)

// GroupLog is what the committed records say about a group, now and earlier.
type GroupLog struct {
	*coordlog.Group
	assignments map[string]timeline          // by member: epoch and assignment
	offsets     map[event.Partition]timeline // offset and metadata
	numOffsets  int
	readings    map[string]*reading // by topic
	presence    timeline            // absent, or the number of members
	readySince  map[string]int32    // by topic id: the epoch since which a share group has state of it

	RestartedAt scheduler.Instant // when it was last deleted; epochs may be used again since
	ConvertedAt scheduler.Instant // when it last changed to or from the classic protocol
	LostAt      scheduler.Instant // when records of its members were last lost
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

// Group returns what the committed records say about a group, which may be nothing.
func (l *CoordinatorLog) Group(id string) *GroupLog {
	g := l.groups[id]
	if g == nil {
		g = &GroupLog{
			Group: coordlog.NewGroup(), assignments: map[string]timeline{},
			offsets: map[event.Partition]timeline{}, readings: map[string]*reading{},
		}
		l.groups[id] = g
	}
	return g
}

// applyToGroup takes the change of a key, which a batch has made. It reports whether the value
// could be decoded.
func (c *Checker) applyToGroup(
	g *GroupLog, k coordlog.Key, change coordlog.Change, batch int32,
) bool {
	if k.Part == coordlog.OffsetPart {
		g.setOffset(k, change, version{number: absent, since: c.Now, batch: batch})
		c.noteReading(g, k, change)
		return true
	}
	assign := func(member string, epoch int32, units []coordlog.Unit) {
		v := version{number: int64(epoch), text: c.unitsText(units), since: c.Now}
		g.assignments[member] = append(g.assignments[member], v)
	}
	if k.Part == coordlog.ClassicPart && g.Classic != nil {
		for id := range g.Classic.Members { // order: each on its own
			assign(id, absent, nil)
		}
	}
	ok := g.Apply(k, change)
	switch {
	case k.Part == coordlog.ClassicPart && g.Classic != nil:
		for id, units := range g.Classic.Members { // order: each on its own
			assign(id, g.Classic.Generation, units)
		}
	case k.Part == coordlog.CurrentPart && change.New != nil:
		assign(k.Name, g.Current[k.Name].Epoch, g.Current[k.Name].Assigned)
	case k.Part == coordlog.CurrentPart:
		assign(k.Name, absent, nil)
	case k.Part == coordlog.ReadyPart:
		g.NoteReady()
	}
	return ok
}

// NoteReady runs when the initialized share-partitions have changed.
func (g *GroupLog) NoteReady() {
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

func (g *GroupLog) setOffset(k coordlog.Key, c coordlog.Change, v version) {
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
func (g *GroupLog) notePresence(now scheduler.Instant) {
	size := int64(absent)
	if g.Exists() || g.numOffsets > 0 {
		size = int64(g.Size())
	}
	if size != g.presence.latest().number {
		g.presence = append(g.presence, version{number: size, since: now})
	}
}

// onGroupReverted takes a key whose value is not the last committed one any more.
func (c *Checker) onGroupReverted(l *CoordinatorLog, change coordlog.Change) {
	k := coordlog.ParseKey(change.Key)
	g := l.Group(k.Group)
	if k.Part != coordlog.OffsetPart {
		g.loseMembership(c.Now)
	}
	c.applyToGroup(g, k, change, none)
	g.notePresence(c.Now)
}

func (g *GroupLog) loseMembership(now scheduler.Instant) { g.LostAt = now }

// loseOffsets marks the offsets that took effect with a batch that is lost.
func (g *GroupLog) loseOffsets(batch int32) {
	for _, t := range g.offsets { // order: each on its own
		for i := range t {
			t[i].lost = t[i].lost || t[i].batch == batch
		}
	}
}

// HasCommit reports whether a commit is among the committed records that were not lost.
func (g *GroupLog) HasCommit(p event.Partition, metadata string) bool {
	return slices.ContainsFunc(g.offsets[p], func(v version) bool {
		return v.text == metadata && v.batch != none && !v.lost
	})
}

// IsOffsetDeleted reports whether a tombstone of an offset was committed from then on.
func (g *GroupLog) IsOffsetDeleted(p event.Partition, then scheduler.Instant) bool {
	return slices.ContainsFunc(g.offsets[p], func(v version) bool {
		return v.number == absent && v.batch != none && v.since >= then
	})
}

// unitText names a partition or a task.
func (c *Checker) unitText(u coordlog.Unit) string {
	name := u.Name
	if topic, known := c.topicNames[name]; known {
		name = topic
	}
	return [...]string{"", "standby ", "warm-up "}[u.Role] + name + "-" + strconv.Itoa(int(u.Index))
}

// unitsText is the same for the same units, in any order and with topics by name or by id.
func (c *Checker) unitsText(units []coordlog.Unit) string {
	texts := make([]string, len(units))
	for i, u := range units {
		texts[i] = c.unitText(u)
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}
