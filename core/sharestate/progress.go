package sharestate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
)

// Progress is how far a share group has consumed a partition.
type Progress struct {
	Group     string
	Partition event.Partition
	Start     int64 // the share-partition start offset
	Complete  int64 // offsets from Start on that need no further delivery
}

// Progress returns at most limit share partitions of this coordinator, by group name, and the
// number of groups that it omitted. It returns all partitions that it has of a group, or none.
func (c *Coordinator) Progress(limit int) (reported []Progress, omitted int) {
	sizes := map[string]int{}
	c.eachStarted(func(k Key, _ *State) { sizes[k.Group]++ })
	for _, group := range slices.Sorted(maps.Keys(sizes)) {
		if sizes[group] <= limit {
			limit -= sizes[group]
		} else {
			delete(sizes, group)
			omitted++
		}
	}
	c.eachStarted(func(k Key, s *State) {
		if sizes[k.Group] == 0 {
			return
		}
		if t := c.image().TopicByID(k.Topic); t != nil {
			id := event.Partition{Topic: t.Name, Index: k.Partition}
			reported = append(reported, Progress{k.Group, id, s.Start, int64(max(s.Complete, 0))})
		}
	})
	slices.SortStableFunc(reported, func(a, b Progress) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), a.Partition.Compare(b.Partition))
	})
	return reported, omitted
}

// eachStarted calls f for each share partition that has a start offset.
func (c *Coordinator) eachStarted(f func(Key, *State)) {
	c.runtime.Each(func(shard *coordinator.Shard) {
		for k, s := range shard.Machine().(*machine).states { // order: callers count or sort
			if s.Start >= 0 {
				f(k, s)
			}
		}
	})
}
