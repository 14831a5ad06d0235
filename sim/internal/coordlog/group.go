package coordlog

import (
	"cmp"
	"slices"
	"strconv"
)

// Role is the role in which a member has a partition or task.
type Role uint8

// The roles. Only members of streams groups have another role than Active.
const (
	Active Role = iota
	Standby
	Warmup
)

// Unit is a partition or a task of a member.
type Unit struct {
	Role  Role
	Name  string // a topic's id as 16 bytes, a topic's name (classic) or a subtopology's id
	Index int32
}

// Compare orders units.
func (u Unit) Compare(o Unit) int {
	return cmp.Or(cmp.Compare(u.Role, o.Role), cmp.Compare(u.Name, o.Name), cmp.Compare(u.Index, o.Index))
}

// Member is what a member has said about itself.
type Member struct {
	Instance string
	Topics   []string
	Regex    string
	Assignor string
	Process  string
}

// Current is a member's current assignment.
type Current struct {
	Epoch              int32
	Assigned, Revoking []Unit
}

// Classic is the last completed rebalance of a classic group.
type Classic struct {
	Generation int32
	Members    map[string][]Unit // with their assignments, if these are consumers
}

// Subtopology is a part of a streams application.
type Subtopology struct {
	Inputs   []string // source and repartition topics
	Stateful bool
}

// Group is the membership records of a group. An epoch without a record is 0.
type Group struct {
	Classic *Classic // nil: it has no such record

	Protocol           Protocol // of the last record that was written
	Epoch, TargetEpoch int32
	Members            map[string]*Member
	Targets            map[string][]Unit
	Current            map[string]*Current
	Regexes            map[string][]string    // the topics that each matches
	Ready              []Unit                 // initialized share-partitions
	Topology           map[string]Subtopology // by id
	Standbys           int                    // num.standby.replicas

	Changed int64 // ms: the time of its last classic metadata or epoch

	records int
}

// NewGroup returns a group without records.
func NewGroup() *Group {
	return &Group{
		Members: map[string]*Member{}, Targets: map[string][]Unit{},
		Current: map[string]*Current{}, Regexes: map[string][]string{},
	}
}

// Exists reports whether the group has any record besides offsets.
func (g *Group) Exists() bool { return g.records > 0 }

// Size is the number of members.
func (g *Group) Size() int {
	if g.Classic != nil {
		return len(g.Classic.Members)
	}
	return len(g.Members)
}

// Apply takes the change of a key other than an offset's. It reports whether the value could be
// decoded.
func (g *Group) Apply(k Key, change Change) bool {
	if change.Old != nil {
		g.records--
	}
	if change.New == nil {
		g.delete(k)
		return true
	}
	if g.records++; k.Part == ClassicPart || k.Part == EpochPart {
		g.Changed = change.New.Timestamp
	}
	c := &cursor{rest: change.New.Value}
	version := c.int16()
	if k.Part == ClassicPart {
		g.Classic = readClassic(c, version)
	} else {
		g.Protocol = k.Protocol
		g.read(k, c)
	}
	return !c.broken
}

func (g *Group) delete(k Key) {
	switch k.Part {
	case ClassicPart:
		g.Classic = nil
	case EpochPart:
		g.Epoch = 0
	case TargetEpochPart:
		g.TargetEpoch = 0
	case MemberPart:
		delete(g.Members, k.Name)
	case TargetPart:
		delete(g.Targets, k.Name)
	case CurrentPart:
		delete(g.Current, k.Name)
	case RegexPart:
		delete(g.Regexes, k.Name)
	case ReadyPart:
		g.Ready = nil
	case TopologyPart:
		g.Topology = nil
	}
}

func (g *Group) read(k Key, c *cursor) {
	switch k.Part {
	case EpochPart:
		if g.Epoch = c.int32(); k.Protocol == Streams {
			g.Standbys = readStandbys(c)
		}
	case TargetEpochPart:
		g.TargetEpoch = c.int32()
	case MemberPart:
		g.Members[k.Name] = readMember(c, k.Protocol)
	case TargetPart:
		g.Targets[k.Name] = readUnits(c, k.Protocol)
	case CurrentPart:
		g.Current[k.Name] = readCurrent(c, k.Protocol)
	case RegexPart:
		g.Regexes[k.Name] = c.strings()
	case ReadyPart:
		readNamedUnits(c) // those being initialized
		g.Ready = readNamedUnits(c)
	case TopologyPart:
		g.Topology = readTopology(c)
	}
}

// Subscription returns the names of the topics that a member reads.
func (g *Group) Subscription(m *Member) []string {
	topics := slices.Concat(m.Topics, g.Regexes[m.Regex])
	for _, id := range sortedKeys(g.Topology) {
		topics = append(topics, g.Topology[id].Inputs...)
	}
	return topics
}

// Subscriber returns the first member that reads a topic, or an empty string.
func (g *Group) Subscriber(topic string) string {
	for _, id := range sortedKeys(g.Members) {
		if slices.Contains(g.Subscription(g.Members[id]), topic) {
			return id
		}
	}
	return ""
}

func readMember(c *cursor, p Protocol) *Member {
	m := &Member{}
	if p != Share {
		m.Instance = c.string()
	}
	c.repeat(3, func() { c.string() }) // rack, client id, client host
	switch p {
	case Consumer:
		m.Topics, m.Regex = c.strings(), c.string()
		c.int32() // rebalance timeout
		m.Assignor = c.string()
	case Share:
		m.Topics = c.strings()
	case Streams:
		c.take(8) // rebalance timeout, topology epoch
		m.Process = c.string()
	}
	return m
}

func readCurrent(c *cursor, p Protocol) *Current {
	current := &Current{Epoch: c.int32()}
	c.take(5) // previous epoch, state
	if current.Assigned = readUnits(c, p); p != Share {
		current.Revoking = readUnits(c, p)
	}
	return current
}

// readUnits reads a list of topics with partitions, or the three lists of a member's tasks.
func readUnits(c *cursor, p Protocol) (units []Unit) {
	name, last := c.uuid, Active
	if p == Streams {
		name, last = c.string, Warmup
	}
	for role := Active; role <= last; role++ {
		c.structs(func() {
			of := name()
			c.array(func() { units = append(units, Unit{role, of, c.int32()}) })
		})
	}
	return units
}

func readNamedUnits(c *cursor) (units []Unit) {
	c.structs(func() {
		id, _ := c.uuid(), c.string()
		c.array(func() { units = append(units, Unit{Active, id, c.int32()}) })
	})
	return units
}

// readStandbys reads the rest of a streams group's metadata.
func readStandbys(c *cursor) (n int) {
	c.int64() // metadata hash
	if settings := c.tags()[1]; settings != nil {
		settings.structs(func() {
			if key, value := settings.string(), settings.string(); key == "num.standby.replicas" {
				n, _ = strconv.Atoi(value)
			}
		})
	}
	return n
}

func readTopology(c *cursor) map[string]Subtopology {
	internalTopics := func() (names []string) {
		c.structs(func() {
			names = append(names, c.string())
			c.take(6) // partitions, replication factor
			c.structs(func() { c.repeat(2, func() { c.string() }) })
		})
		return names
	}
	topology := map[string]Subtopology{}
	c.int32() // epoch
	c.structs(func() {
		id, sources, _, changelogs := c.string(), c.strings(), c.strings(), internalTopics()
		c.strings() // repartition sinks
		topology[id] = Subtopology{append(sources, internalTopics()...), len(changelogs) > 0}
		c.structs(func() { c.repeat(3, func() { c.array(func() { c.int16() }) }) }) // copartitioning
	})
	return topology
}

// readClassic reads the versions 0 to 3 of a classic group's metadata.
func readClassic(c *cursor, version int16) *Classic {
	protocolType := c.fixedString()
	g := &Classic{Generation: c.int32(), Members: map[string][]Unit{}}
	c.repeat(2, func() { c.fixedString() }) // protocol, leader
	if version >= 2 {
		c.int64() // state timestamp
	}
	c.fixedArray(func() {
		id := c.fixedString()
		if version >= 3 {
			c.fixedString() // instance id
		}
		c.repeat(2, func() { c.fixedString() }) // client id, client host
		if version >= 1 {
			c.int32() // rebalance timeout
		}
		c.int32()      // session timeout
		c.fixedBytes() // subscription
		assignment := c.fixedBytes()
		if g.Members[id] = nil; protocolType == "consumer" {
			g.Members[id] = ReadClassicAssignment(assignment)
		}
	})
	return g
}

// ReadClassicAssignment decodes a consumer's assignment as far as it is readable.
func ReadClassicAssignment(assignment []byte) (units []Unit) {
	c := cursor{rest: assignment}
	c.int16() // version
	c.fixedArray(func() {
		topic := c.fixedString()
		c.fixedArray(func() { units = append(units, Unit{Active, topic, c.int32()}) })
	})
	return units
}

// IsDefault reports whether a value says no more than the absence of its record.
func IsDefault(k Key, value []byte) bool {
	g := NewGroup()
	g.Apply(k, Change{New: &Entry{Value: value}})
	switch k.Part {
	case ClassicPart:
		return g.Size() == 0
	case EpochPart, TargetEpochPart:
		return max(g.Epoch, g.TargetEpoch) <= 1
	case CurrentPart:
		return g.Current[k.Name].Epoch == 0 && len(g.Current[k.Name].Assigned) == 0
	case ReadyPart:
		return len(g.Ready) == 0
	}
	return false
}
