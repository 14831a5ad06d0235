package group

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
)

// Progress is how far a group has come.
type Progress struct {
	Group   string
	State   string // as DescribeGroups has it
	Members int
	Offsets []Committed
}

// Committed is a group's offset in a partition.
type Committed struct {
	Partition event.Partition
	Offset    int64
}

// Progress is that of each group of this broker, by partition of __consumer_offsets and name.
func (c *Coordinator) Progress() (all []Progress) {
	c.runtime.Each(func(s *coordinator.Shard) {
		for _, g := range s.Machine().(*machine).sorted() {
			all = append(all, g.progress())
		}
	})
	return all
}

// ProgressWithin is Progress for groups with at most limit offsets in total; a group without
// offsets counts as one. Groups with members come first, then those that committed last, so that
// abandoned groups are omitted first. A group is reported completely or not at all: the sum of a
// part of its lag would be wrong.
func (c *Coordinator) ProgressWithin(limit int) (reported []Progress, omitted int) {
	var groups []*Group
	c.runtime.Each(func(s *coordinator.Shard) {
		for _, g := range s.Machine().(*machine).groups { // order: sorted below
			groups = append(groups, g)
		}
	})
	slices.SortStableFunc(groups, compareRelevance)
	for _, g := range groups {
		if cost := max(len(g.offsets), 1); cost <= limit {
			limit -= cost
			reported = append(reported, g.progress())
		}
	}
	return reported, len(groups) - len(reported)
}

// compareRelevance orders groups with members by name, because their commits would reorder them
// between any two scrapes.
func compareRelevance(a, b *Group) int {
	switch aEmpty, bEmpty := a.members.isEmpty(), b.members.isEmpty(); {
	case aEmpty && !bEmpty:
		return 1
	case !aEmpty && bEmpty:
		return -1
	case aEmpty && a.lastCommit != b.lastCommit:
		return cmp.Compare(b.lastCommit, a.lastCommit)
	}
	return strings.Compare(a.id, b.id)
}

func (g *Group) progress() Progress {
	p := Progress{Group: g.id, State: g.members.stateName(), Members: g.members.size()}
	for _, at := range g.offsets.sorted() {
		id := event.Partition{Topic: at.topic, Index: at.partition}
		if o := g.offsets[at]; !o.isPlaceholder() {
			p.Offsets = append(p.Offsets, Committed{id, o.offset})
		}
	}
	return p
}
