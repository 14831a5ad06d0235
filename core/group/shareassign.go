package group

import (
	"maps"
	"slices"
)

// assign implements heartbeatSteps: each partition has a member, and each member has
// something as long as there is anything. Where there are more members than partitions, several
// share one.
func (b *shareBeat) assign(members []*shareMember) map[string]partitionSet {
	c := b.group
	target := make(map[string]partitionSet, len(members))
	readers := map[[16]byte][]string{}
	for _, mb := range members {
		target[mb.id] = partitionSet{}
		for _, name := range mb.meta.topics {
			if t := c.image().Topic(name); t != nil && c.ready.topics[t.ID] != nil {
				readers[t.ID] = append(readers[t.ID], mb.id)
			}
		}
	}
	next := 0 // so that one partition of each of many topics does not go to the same member
	for _, topic := range sortedIDs(c.ready.topics) {
		who, partitions := readers[topic], c.ready.topics[topic].partitions
		if len(who) == 0 {
			continue
		}
		for i := range max(len(who), len(partitions)) {
			p := topicPartition{topic, partitions[i%len(partitions)]}
			target[who[(next+i)%len(who)]][p] = 0
		}
		next += len(partitions)
	}
	return target
}

func sortedIDs[T any](topics map[[16]byte]T) [][16]byte {
	return slices.SortedFunc(maps.Keys(topics), compareIDs)
}
