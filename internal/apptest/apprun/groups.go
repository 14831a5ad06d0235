package apprun

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/serve"
)

// groups has the commits of the consumer groups on the inputs. Each group has a progress of its
// own: one may commit a record that another, which writes the output, has not read yet.
type groups struct {
	named   []string                       // Options.Groups
	byTopic map[string]map[string]struct{} // the groups that have committed on a topic
	commits map[groupPartition][]commit    // with growing offsets
	// hasNewcomer: a group has members, and has committed nothing so far.
	hasNewcomer   bool
	hasAny        bool
	isRebalancing bool // one of them is
}

type groupPartition struct {
	group string
	event.Partition
}

// commit is a committed offset, and when the run saw it first.
type commit struct {
	offset int64
	at     scheduler.Instant
}

func newGroups(named []string) *groups {
	return &groups{
		named: named, byTopic: map[string]map[string]struct{}{}, commits: map[groupPartition][]commit{},
	}
}

// note takes the groups of the coordinators that are up.
func (g *groups) note(all []serve.Group, now scheduler.Instant) {
	g.hasNewcomer, g.hasAny, g.isRebalancing = false, len(all) > 0, false
	for _, group := range all {
		g.isRebalancing = g.isRebalancing || group.Members > 0 && group.State != "Stable"
		g.hasNewcomer = g.hasNewcomer || g.named == nil && group.Members > 0 && len(group.Committed) == 0
		for _, c := range group.Committed {
			key := groupPartition{group.ID, event.Partition{Topic: c.Topic, Index: c.Partition}}
			if old := g.commits[key]; old == nil || old[len(old)-1].offset < c.Offset {
				g.commits[key] = append(old, commit{c.Offset, now})
			}
			if g.byTopic[c.Topic] == nil {
				g.byTopic[c.Topic] = map[string]struct{}{}
			}
			g.byTopic[c.Topic][group.ID] = struct{}{}
		}
	}
}

// of returns the groups whose commits count on a topic.
func (g *groups) of(topic string) []string {
	known := slices.Sorted(maps.Keys(g.byTopic[topic]))
	if g.named == nil {
		return known
	}
	known = slices.DeleteFunc(known, func(name string) bool { return !slices.Contains(g.named, name) })
	for _, name := range g.named { // a group without any commit may read every input
		hasCommitted := false
		for _, committers := range g.byTopic { // order: any
			_, has := committers[name]
			hasCommitted = hasCommitted || has
		}
		if !hasCommitted {
			known = append(known, name)
		}
	}
	return known
}

// passing returns a group's first commit after a place, or nil.
func (g *groups) passing(group string, p place) *commit {
	all := g.commits[groupPartition{group, p.Partition}]
	at, _ := slices.BinarySearchFunc(all, p.offset+1, func(c commit, offset int64) int {
		return int(c.offset - offset)
	})
	if at == len(all) {
		return nil
	}
	return &all[at]
}

// latest returns a group's highest commit on a partition, or 0.
func (g *groups) latest(group string, p event.Partition) int64 {
	if all := g.commits[groupPartition{group, p}]; all != nil {
		return all[len(all)-1].offset
	}
	return 0
}

// isPassed reports whether any group has committed after a record. Another group may have ended
// with its instance.
func (g *groups) isPassed(it *item) bool {
	p := it.places[0]
	passes := func(group string) bool { return g.passing(group, p) != nil }
	return slices.ContainsFunc(g.of(p.Topic), passes)
}

// consumed returns when the last group committed after a record. It returns 0 before that, with a
// group that has not, if it knows one. readers has the result of of for each input.
func (g *groups) consumed(it *item, readers map[string][]string) (at scheduler.Instant, late string) {
	for _, p := range it.places {
		if readers[p.Topic] == nil || p.offset < 0 {
			return 0, ""
		}
		for _, group := range readers[p.Topic] {
			c := g.passing(group, p)
			if c == nil {
				return 0, group
			}
			at = max(at, c.at)
		}
	}
	return at, ""
}
