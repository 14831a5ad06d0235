package coordlog

import (
	"errors"
	"fmt"
	"slices"
)

// Topic is a topic as the coordinator knew it when it wrote a batch.
type Topic struct {
	ID         string // 16 bytes
	Partitions int
}

// Namer returns a unit as a person reads it.
type Namer func(Unit) string

// CheckOwners returns an error if two members have a partition or active task, counting those
// that a member still has to revoke.
func (g *Group) CheckOwners(name Namer) error {
	if g.Protocol == Share {
		return nil // members share partitions
	}
	owners := map[Unit]string{}
	for _, id := range sortedKeys(g.Current) {
		for _, u := range slices.Concat(g.Current[id].Assigned, g.Current[id].Revoking) {
			if other := owners[u]; other != "" && other != id && u.Role == Active {
				return fmt.Errorf("%s has two owners, %s and %s", name(u), other, id)
			}
			owners[u] = id
		}
	}
	return nil
}

// CheckTargets returns an error if a target assignment that was just computed is not what the
// group's assignor promises for the members and the topics, which are by name.
func (g *Group) CheckTargets(topics map[string]Topic, name Namer) error {
	t := &targets{Group: g, ids: sortedKeys(g.Members), name: name, holders: map[Unit][]string{}}
	for _, id := range t.ids {
		for _, u := range g.Targets[id] {
			t.holders[u] = append(t.holders[u], id)
		}
	}
	if g.Protocol == Streams {
		return t.checkTasks(topics)
	}
	t.subscribe(topics)
	if err := t.checkCoverage(); err != nil || g.Protocol == Share {
		return err
	}
	return t.checkAssignor()
}

// targets is a target assignment under examination.
type targets struct {
	*Group
	ids     []string
	name    Namer
	holders map[Unit][]string
	readers map[string][]string // member ids by topic id
	units   []Unit              // that must be assigned
}

func (t *targets) subscribe(topics map[string]Topic) {
	t.readers = map[string][]string{}
	for _, name := range sortedKeys(topics) {
		topic := topics[name]
		for _, id := range t.ids {
			if slices.Contains(t.Subscription(t.Members[id]), name) {
				t.readers[topic.ID] = append(t.readers[topic.ID], id)
			}
		}
		for i := range int32(topic.Partitions) {
			u := Unit{Active, topic.ID, i}
			if t.readers[topic.ID] != nil && (t.Protocol != Share || slices.Contains(t.Ready, u)) {
				t.units = append(t.units, u)
			}
		}
	}
}

// checkCoverage: exactly the subscribed partitions are assigned, and only to subscribers. A
// consumer group assigns each once. In a share group each subscriber has a partition of the topic.
func (t *targets) checkCoverage() error {
	for _, u := range t.units {
		if n := len(t.holders[u]); n == 0 || n > 1 && t.Protocol != Share {
			return fmt.Errorf("%s is assigned to %d members", t.name(u), n)
		}
		for _, id := range t.readers[u.Name] {
			if t.Protocol == Share && len(t.of(id, u.Name)) == 0 {
				return fmt.Errorf("%s has no partition of the topic of %s", id, t.name(u))
			}
		}
	}
	for _, id := range t.ids {
		for _, u := range t.Targets[id] {
			if !slices.Contains(t.readers[u.Name], id) {
				return fmt.Errorf("%s is assigned to %s, which does not subscribe to it", t.name(u), id)
			}
			if t.Protocol == Share && !slices.Contains(t.Ready, u) {
				return fmt.Errorf("%s is assigned to %s before it is initialized", t.name(u), id)
			}
		}
	}
	return nil
}

// of returns a member's partitions of a topic, sorted.
func (t *targets) of(id, topic string) (indexes []int32) {
	for _, u := range t.Targets[id] {
		if u.Name == topic {
			indexes = append(indexes, u.Index)
		}
	}
	slices.Sort(indexes)
	return indexes
}

// checkAssignor applies the promise of the assignor that most members ask for. After a tie,
// which includes that no member asks for any, the promise of either one will do.
func (t *targets) checkAssignor() error {
	votes := map[string]int{}
	for _, id := range t.ids {
		votes[t.Members[id].Assignor]++
	}
	uniform, ranges := t.checkUniform(), t.checkRange()
	switch {
	case votes["uniform"] > votes["range"]:
		return uniform
	case votes["range"] > votes["uniform"]:
		return ranges
	case uniform != nil && ranges != nil:
		return errors.New(uniform.Error() + ", and " + ranges.Error())
	}
	return nil
}

// checkUniform: no partition could go to a subscriber with two partitions fewer than its owner.
func (t *targets) checkUniform() error {
	for _, u := range t.units {
		owner := t.holders[u][0]
		for _, id := range t.readers[u.Name] {
			if most, least := len(t.Targets[owner]), len(t.Targets[id]); most > least+1 {
				return fmt.Errorf("it is not uniform: %s has %d partitions, and %s, which could "+
					"take %s, has %d", owner, most, id, t.name(u), least)
			}
		}
	}
	return nil
}

// checkRange: each topic is cut into ranges whose sizes differ by one at most, and topics with
// the same subscribers and number of partitions are cut alike.
func (t *targets) checkRange() error {
	sizes := map[string]int{}
	for _, u := range t.units {
		sizes[u.Name]++
	}
	for _, u := range t.units {
		owner, readers := t.holders[u][0], t.readers[u.Name]
		own := t.of(owner, u.Name)
		if int(own[len(own)-1]-own[0]) != len(own)-1 {
			return fmt.Errorf("it is not in ranges: %s has partitions %v in addition to %s", owner, own, t.name(u))
		}
		for _, id := range readers {
			if n := len(t.of(id, u.Name)); len(own) > n+1 {
				return fmt.Errorf("its ranges are uneven: of the topic of %s, %s has %d partitions "+
					"and %s has %d", t.name(u), owner, len(own), id, n)
			}
		}
		for _, v := range t.units {
			alike := sizes[v.Name] == sizes[u.Name] && slices.Equal(t.readers[v.Name], readers)
			if alike && v.Index == u.Index && t.holders[v][0] != owner {
				return fmt.Errorf("it is not co-partitioned: %s and %s have different owners",
					t.name(u), t.name(v))
			}
		}
	}
	return nil
}

// checkTasks is the promise of the sticky task assignor. While topics are missing or do not fit
// the topology, no task is assigned at all.
func (t *targets) checkTasks(topics map[string]Topic) error {
	if len(t.holders) == 0 {
		return nil
	}
	processes := map[string]bool{}
	for _, id := range t.ids {
		processes[t.Members[id].Process] = true
	}
	total := 0
	for _, id := range sortedKeys(t.Topology) {
		tasks, standbys := 0, 0
		for _, input := range t.Topology[id].Inputs {
			tasks = max(tasks, topics[input].Partitions)
		}
		if t.Topology[id].Stateful {
			standbys = min(t.Standbys, len(processes)-1)
		}
		for i := range int32(tasks) {
			if err := t.checkTask(Unit{Active, id, i}, standbys); err != nil {
				return err
			}
		}
		total += tasks
	}
	quota := (total + len(t.ids) - 1) / len(t.ids)
	for _, id := range t.ids {
		active := slices.DeleteFunc(slices.Clone(t.Targets[id]), func(u Unit) bool { return u.Role != Active })
		if len(active) > quota {
			return fmt.Errorf("%s has %d of %d active tasks, more than its quota of %d",
				id, len(active), total, quota)
		}
	}
	return nil
}

// checkTask: a task has one active member and its standbys, each in another process.
func (t *targets) checkTask(u Unit, standbys int) error {
	active, standby := t.holders[u], t.holders[Unit{Standby, u.Name, u.Index}]
	if len(active) != 1 || len(standby) != standbys {
		return fmt.Errorf("%s has %d active and %d standby members, not 1 and %d",
			t.name(u), len(active), len(standby), standbys)
	}
	seen := map[string]bool{}
	for _, id := range slices.Concat(active, standby) {
		process := t.Members[id].Process
		if seen[process] {
			return fmt.Errorf("process %s has %s twice", process, t.name(u))
		}
		seen[process] = true
	}
	return nil
}
