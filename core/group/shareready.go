package group

import (
	"errors"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
)

// shareReady is which partitions of a share group the share coordinator has a state for. Members get
// no others.
type shareReady struct {
	topics map[[16]byte]*readyTopic
	// beginning are partitions whose states the share coordinator was to begin when this was written. If
	// it is not known whether it did, the next heartbeat does it again, and a deletion deletes them.
	beginning map[[16]byte]*readyTopic
	// deleting are topics whose states were to be deleted when this was written, by their names. If that
	// did not end, the next deletion of the group does it again.
	deleting map[[16]byte]string
}

// readyTopic is the partitions of a topic that can be shared.
type readyTopic struct {
	name       string
	partitions []int32 // sorted
}

func (r shareReady) has(p topicPartition) bool {
	t := r.topics[p.topic]
	if t == nil {
		return false
	}
	_, found := slices.BinarySearch(t.partitions, p.index)
	return found
}

func (r shareReady) clone() shareReady {
	u := shareReady{maps.Clone(r.topics), maps.Clone(r.beginning), maps.Clone(r.deleting)}
	if u.topics == nil { // there was no record yet
		return shareReady{map[[16]byte]*readyTopic{}, map[[16]byte]*readyTopic{}, map[[16]byte]string{}}
	}
	return u
}

// withBeginning is r while the states of more partitions are being begun.
func (r shareReady) withBeginning(more []topicPartition, names map[[16]byte]string) shareReady {
	u := r.clone()
	for id, indexes := range indexesByTopic(more) { // order: independent topics
		delete(u.deleting, id)
		addPartitions(u.beginning, id, names[id], indexes)
	}
	return u
}

// with is r and more partitions. Whoever gives them has had their states begun.
func (r shareReady) with(more []topicPartition, names map[[16]byte]string) shareReady {
	u := r.clone()
	for id, indexes := range indexesByTopic(more) { // order: independent topics
		delete(u.deleting, id)
		addPartitions(u.topics, id, names[id], indexes)
		removePartitions(u.beginning, id, indexes)
	}
	return u
}

// mayHaveState reports whether the share coordinator may keep something of a topic.
func (r shareReady) mayHaveState(topic [16]byte) bool {
	_, isGoing := r.deleting[topic]
	return isGoing || r.topics[topic] != nil || r.beginning[topic] != nil
}

// indexesByTopic returns the sorted partition indexes of each topic.
func indexesByTopic(partitions []topicPartition) map[[16]byte][]int32 {
	by := map[[16]byte][]int32{}
	for _, p := range partitions {
		by[p.topic] = append(by[p.topic], p.index)
	}
	for _, indexes := range by { // order: independent topics
		slices.Sort(indexes)
	}
	return by
}

// addPartitions adds partitions to a topic. It replaces the topic, because clones share the old one.
func addPartitions(to map[[16]byte]*readyTopic, id [16]byte, name string, indexes []int32) {
	all := slices.Clone(indexes)
	if old := to[id]; old != nil {
		all = append(all, old.partitions...)
	}
	slices.Sort(all)
	to[id] = &readyTopic{name, slices.Compact(all)}
}

// removePartitions removes sorted indexes from a topic, and the topic with its last partition.
func removePartitions(from map[[16]byte]*readyTopic, id [16]byte, indexes []int32) {
	old := from[id]
	if old == nil {
		return
	}
	left := slices.DeleteFunc(slices.Clone(old.partitions), func(i int32) bool {
		_, found := slices.BinarySearch(indexes, i)
		return found
	})
	if from[id] = (&readyTopic{old.name, left}); len(left) == 0 {
		delete(from, id)
	}
}

// without is r while the states of topics are being deleted.
func (r shareReady) without(topics map[[16]byte]string) shareReady {
	u := r.clone()
	for id, name := range topics { // order: a map
		delete(u.topics, id)
		delete(u.beginning, id)
		u.deleting[id] = name
	}
	return u
}

// prepare has the share coordinator begin the state of partitions that members want and that have none.
// They are assigned when that is done. Before, a record tells that they are beginning: if this coordinator
// fails meanwhile, its successor can still delete their states with the group.
func (c *shareGroup) prepare() {
	if c.preparing || c.gone {
		return
	}
	missing, names := c.missing()
	if len(missing) == 0 || c.machine.admitShareStates(c.group.id, len(missing)) != nil {
		return
	}
	c.preparing = true
	epoch := c.epoch
	beginning := c.readyRecord(c.ready.withBeginning(missing, names))
	err := c.machine.log.Append([]coordinator.Record{beginning}, func(err error) {
		if err != nil || c.gone {
			c.preparing = false
			return
		}
		c.begin(epoch, missing, names)
	})
	if err != nil {
		c.preparing = false // the next heartbeat tries again
	}
}

// begin has the states of partitions begun, in an epoch that is committed, as are the partitions.
func (c *shareGroup) begin(epoch int32, missing []topicPartition, names map[[16]byte]string) {
	left, failed := len(missing), false
	for _, p := range missing {
		start := int64(-1)
		if c.ready.topics[p.topic] != nil {
			start = 0 // the topic has grown: none of what is written there is old
		}
		c.share().Prepare(c.group.id, p.topic, p.index, epoch, start, func(err error) {
			// A state of a higher epoch exists already, for example because __consumer_offsets lost
			// the group's records. The group continues with it: no retry could replace it.
			failed = failed || err != nil && !errors.Is(err, kerr.FencedStateEpoch)
			if left--; left > 0 {
				return
			}
			c.preparing = false
			if !failed && !c.gone {
				c.checkedAt = -1
				// If this cannot be written the next heartbeat tries again.
				_ = c.machine.log.Append([]coordinator.Record{c.readyRecord(c.ready.with(missing, names))}, nil)
			}
		})
	}
}

func (c *shareGroup) share() *Share { return &c.machine.coordinator.cfg.Share }

// missing are the partitions of the topics that members want which are not ready, and those topics' names.
func (c *shareGroup) missing() (missing []topicPartition, names map[[16]byte]string) {
	wanted := map[string]bool{}
	for _, mb := range c.members { // order: a map
		for _, name := range mb.meta.topics {
			wanted[name] = true
		}
	}
	names = map[[16]byte]string{}
	for _, name := range sortedKeys(wanted) {
		t := c.image().Topic(name)
		if t == nil {
			continue
		}
		names[t.ID] = name
		for i := range t.Partitions {
			if p := (topicPartition{t.ID, int32(i)}); !c.ready.has(p) {
				missing = append(missing, p)
			}
		}
	}
	return missing, names
}

// forgetTopics takes topics out that were deleted. The share coordinator deletes their states by itself.
func (c *shareGroup) forgetTopics(deleted []metadata.TopicRef) []coordinator.Record {
	u := c.ready.clone()
	for _, t := range deleted {
		delete(u.topics, t.ID)
		delete(u.beginning, t.ID)
		delete(u.deleting, t.ID)
	}
	if len(u.topics) == len(c.ready.topics) && len(u.beginning) == len(c.ready.beginning) &&
		len(u.deleting) == len(c.ready.deleting) {
		return nil
	}
	return []coordinator.Record{c.readyRecord(u)}
}
