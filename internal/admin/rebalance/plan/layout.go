package plan

import (
	"fmt"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/invariant"
)

// layout is the assignment that the planner changes step by step. It names a broker by its index
// in brokers.
type layout struct {
	goal    Goal
	brokers []broker // by id
	open    []int32  // the brokers that may get replicas
	parts   []*part  // by topic and index
	bySize  []*part  // the largest first
	topics  int
	// movesAny: balancing may move any replica, not only those that are copied anyway.
	movesAny bool
}

type broker struct {
	Broker
	rack     int // the same for all brokers of a rack
	removed  bool
	replicas int
	bytes    int64
}

func (b *broker) isOpen() bool { return !b.Down && !b.Cordoned && !b.removed }

type part struct {
	was, now []int32  // the preferred leader first
	room     [8]int32 // for both: searches then read one place in memory for each partition
	topic    int
	Partition
}

func (p *part) has(b int32) bool { return slices.Contains(p.now, b) }

// copies returns 1 if a replica on b has to be copied there, and 0 if it is there already.
func (p *part) copies(b int32) int {
	if slices.Contains(p.was, b) {
		return 0
	}
	return 1
}

func newLayout(c Cluster, g Goal) *layout {
	l := &layout{goal: g}
	for i := range c.Partitions {
		if p := &c.Partitions[i]; len(g.Topics) == 0 || slices.Contains(g.Topics, p.Topic) {
			invariant.Check(len(p.Replicas) > 0, "plan: %s has no replicas", p.ID)
			l.parts = append(l.parts, &part{Partition: *p})
		}
	}
	sort.Slice(l.parts, func(i, j int) bool {
		p, q := l.parts[i], l.parts[j]
		return p.Topic < q.Topic || p.Topic == q.Topic && p.Index < q.Index
	})
	index := l.addBrokers(c.Brokers)
	for i, p := range l.parts {
		if i == 0 || p.Topic != l.parts[i-1].Topic {
			l.topics++
		}
		p.topic, p.was, p.now = l.topics-1, p.room[:0:4], p.room[4:4]
		for _, id := range p.Replicas {
			p.was = append(p.was, index[id])
			l.add(p, index[id])
		}
	}
	l.bySize = slices.Clone(l.parts)
	sort.SliceStable(l.bySize, func(i, j int) bool { return l.bySize[i].Bytes > l.bySize[j].Bytes })
	return l
}

// addBrokers adds the registered brokers and those that only replicas name. It returns the index
// of each id.
func (l *layout) addBrokers(registered []Broker) map[int32]int32 {
	index := map[int32]int32{}
	add := func(b Broker) {
		if _, known := index[b.ID]; !known {
			index[b.ID] = 0
			l.brokers = append(l.brokers, broker{Broker: b})
		}
	}
	for _, b := range registered {
		add(b)
	}
	for _, p := range l.parts {
		for _, id := range p.Replicas {
			add(Broker{ID: id, Down: true})
		}
	}
	sort.Slice(l.brokers, func(i, j int) bool { return l.brokers[i].ID < l.brokers[j].ID })
	for i := range l.brokers {
		b := &l.brokers[i]
		for l.brokers[b.rack].Rack != b.Rack {
			b.rack++
		}
		index[b.ID], b.removed = int32(i), slices.Contains(l.goal.Remove, b.ID)
		if b.isOpen() {
			l.open = append(l.open, int32(i))
		}
	}
	return index
}

func (l *layout) count(p *part, b int32, n int) {
	l.brokers[b].replicas += n
	l.brokers[b].bytes += int64(n) * p.Bytes
}

func (l *layout) add(p *part, b int32) {
	invariant.Check(!p.has(b), "plan: two replicas on one broker")
	p.now = append(p.now, b)
	l.count(p, b, 1)
}

// move puts the replica of one broker on another, at the same position.
func (l *layout) move(p *part, from, to int32) {
	invariant.Check(!p.has(to), "plan: two replicas on one broker")
	p.now[slices.Index(p.now, from)] = to
	l.count(p, from, -1)
	l.count(p, to, 1)
}

// inRack returns how many of some replicas are in the rack of b.
func (l *layout) inRack(replicas []int32, b int32) (n int) {
	for _, other := range replicas {
		if l.brokers[other].rack == l.brokers[b].rack {
			n++
		}
	}
	return n
}

// mayGiveUp reports whether balancing may take a partition's replica from a broker.
func (l *layout) mayGiveUp(p *part, b int32) bool {
	return !p.Offline && l.brokers[b].isOpen() && (l.movesAny || p.copies(b) == 1)
}

// mayMove reports whether a replica may move without making the partition's racks less even.
func (l *layout) mayMove(p *part, from, to int32) bool {
	if !p.has(from) || p.has(to) || l.mayBeOffline(p, to) || !l.mayGiveUp(p, from) {
		return false
	}
	isSameRack := l.brokers[from].rack == l.brokers[to].rack
	return isSameRack || l.inRack(p.now, to) < l.inRack(p.now, from)
}

func (l *layout) level() {
	l.levelReplicas()
	for !l.goal.IgnoreBytes && l.levelBytes() {
		l.levelReplicas() // a swap may have made room on a rack
	}
}

// isUnevenAfterRemoval reports whether a removal has moved replicas, and has left a broker more
// than a tenth from the mean. While another broker is down or degraded, the mean says too little.
func (l *layout) isUnevenAfterRemoval(before []Load) bool {
	var moved bool
	var replicas, bytes int64
	for i := range l.brokers {
		switch b := &l.brokers[i]; {
		case b.removed:
			moved = moved || b.replicas < before[i].Replicas
		case b.Down && b.replicas > 0, b.Degraded:
			return false
		case b.isOpen():
			replicas, bytes = replicas+int64(b.replicas), bytes+b.bytes
		}
	}
	isOff := func(own, sum int64) bool {
		scaled := own * int64(len(l.open))
		return max(scaled-sum, sum-scaled) > sum/10
	}
	return moved && slices.ContainsFunc(l.open, func(b int32) bool {
		return isOff(int64(l.brokers[b].replicas), replicas) || isOff(l.brokers[b].bytes, bytes)
	})
}

func (l *layout) loads() []Load {
	loads := make([]Load, len(l.brokers))
	for i := range l.brokers {
		loads[i] = Load{Replicas: l.brokers[i].replicas, Bytes: l.brokers[i].bytes}
	}
	for _, p := range l.parts {
		loads[p.now[0]].Leaders++
	}
	return loads
}

func (l *layout) plan(before []Load) *Plan {
	plan := &Plan{Moves: []Move{}}
	for i, after := range l.loads() {
		b := &l.brokers[i]
		plan.Brokers = append(plan.Brokers,
			Change{b.ID, b.Rack, b.Down, b.Cordoned, before[i], after})
	}
	for _, p := range l.parts {
		invariant.Check(len(p.now) >= len(p.was), "plan: a partition loses a replica")
		added := len(Without(p.now, p.was))
		if added == 0 && p.now[0] == p.was[0] {
			continue
		}
		m := Move{ID: p.ID, From: slices.Clone(p.Replicas), Bytes: p.Bytes}
		for _, b := range p.now {
			m.To = append(m.To, l.brokers[b].ID)
		}
		plan.Moves = append(plan.Moves, m)
		plan.CopiedReplicas += added
		plan.CopiedBytes += int64(added) * p.Bytes
	}
	return plan
}

func (l *layout) checkSpace(p *Plan) error {
	unusable := map[int32]int64{} // a replica that leaves an offline directory frees no space
	for _, x := range l.parts {
		for _, b := range x.was {
			if l.hasFailed(x, b) && !x.has(b) {
				unusable[b] += x.Bytes
			}
		}
	}
	for i, c := range p.Brokers {
		more := c.After.Bytes - c.Before.Bytes + unusable[int32(i)]
		if free := l.brokers[i].Free; free > 0 && more > free {
			return fmt.Errorf("broker %d would get %d more bytes, but its log directories have "+
				"%d bytes free", c.ID, more, free)
		}
	}
	return nil
}
