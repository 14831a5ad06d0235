package backup

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// copyTogether reads the partitions of each leader with one request at a time, as a consumer does.
// It leaves a task to copyAlone as soon as the leader responds with anything but records.
func (b *backup) copyTogether(tasks []*task) {
	for tasks = slices.Clone(tasks); ; {
		byLeader := map[int32][]*task{}
		for _, t := range slices.DeleteFunc(tasks, (*task).isDone) {
			byLeader[t.lead.broker] = append(byLeader[t.lead.broker], t)
		}
		if len(byLeader) == 0 {
			return
		}
		leaders := slices.Sorted(maps.Keys(byLeader))
		left := make([][]*task, len(leaders))
		b.o.Host.Parallel(len(leaders), copiesAtOnce, func(i int) {
			left[i] = b.copyFromLeader(byLeader[leaders[i]])
		})
		tasks = slices.Concat(left...)
	}
}

// copyFromLeader stores one response, and returns the tasks for the next request.
func (b *backup) copyFromLeader(tasks []*task) []*task {
	got, err := b.cluster.fetchAll(tasks)
	if err != nil {
		for _, t := range tasks {
			t.err = err
		}
		return nil
	}
	var answered, waiting []*task
	for _, t := range tasks {
		switch p := got[t.partition]; {
		case p == nil || p.ErrorCode != 0:
		case len(p.RecordBatches) == 0: // the response may have had no room for it
			waiting = append(waiting, t)
		default:
			answered = append(answered, t)
		}
	}
	before := make([]int64, len(answered))
	b.o.Host.Parallel(len(answered), writesAtOnce, func(i int) {
		t := answered[i]
		before[i] = t.next
		t.err = b.store(t.logCopy, got[t.partition], t.end())
	})
	isMoving := false
	for i, t := range answered {
		isMoving = isMoving || t.next > before[i]
	}
	if !isMoving {
		return nil
	}
	// A leader fills its response in the order of the request, and compacted logs cannot wait.
	var compacted, others []*task
	for _, t := range append(waiting, answered...) {
		if t.isCompacted {
			compacted = append(compacted, t)
		} else {
			others = append(others, t)
		}
	}
	return append(compacted, others...)
}

// fetchAll reads the next batches of the partitions of one leader.
func (c *cluster) fetchAll(tasks []*task) (
	map[event.Partition]*kmsg.FetchResponseTopicPartition, error,
) {
	req, names := newFetch(fetchBytes), map[[16]byte]string{}
	for _, t := range tasks {
		addToFetch(req, t.lead, t.next)
		names[t.topicID] = t.partition.Topic
	}
	resp, err := c.sendFetch(tasks[0].lead.broker, req)
	if err != nil {
		return nil, err
	}
	got := make(map[event.Partition]*kmsg.FetchResponseTopicPartition, len(tasks))
	for _, t := range resp.Topics {
		name := t.Topic
		if name == "" { // from version 13 on
			name = names[t.TopicID]
		}
		for i := range t.Partitions {
			got[event.Partition{Topic: name, Index: t.Partitions[i].Partition}] = &t.Partitions[i]
		}
	}
	return got, nil
}
