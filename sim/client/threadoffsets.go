package client

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// onInterval commits and fetches offsets now and then. A commit follows the heartbeat on the same
// connection, so it may have the epoch before the member's, or name a task that is being revoked.
func (t *thread) onInterval() {
	if t.all.schedule.Options.Cluster.ThreadCommits == 0 || t.over {
		return
	}
	if t.past.isKept() {
		t.past.remember(t.activeTasks())
	}
	if stale, ok := t.past.draw(t.groupClient); ok {
		t.commitTasks(stale)
	}
	switch t.churn.IntN(6) {
	case 0, 1:
		t.commit()
	case 2:
		t.fetchOffsets()
	}
}

// commit commits an offset for the input of each active task.
func (t *thread) commit() {
	if t.all.schedule.Options.Cluster.ThreadCommits == 0 || t.coordinator == nil || t.state != steady {
		return
	}
	t.commitTasks(t.activeTasks())
}

func (t *thread) activeTasks() pastAssignment {
	now := pastAssignment{generation: t.generation}
	for i, task := range t.tasks {
		if task.held {
			now.partitions = append(now.partitions, pastPartition{ordinal: i, since: task.since})
		}
	}
	return now
}

func (t *thread) commitTasks(of pastAssignment) {
	const offset = 0 // the topic is empty; the metadata tells commits apart
	topic := kmsg.OffsetCommitRequestTopic{Topic: schedule.StreamsInput}
	commits := map[int32]check.Commit{}
	for _, task := range of.partitions {
		i := task.ordinal
		c := check.Commit{Metadata: t.unchecked(i, of.generation)}
		if t.history != nil {
			c = t.history.Sent(0, i, offset, of.generation, t.owner(), task.since, t.all.world.Now())
		}
		commits[int32(i)] = c
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{
			Partition: int32(i), Offset: offset, LeaderEpoch: -1, Metadata: &c.Metadata,
		})
	}
	if len(commits) == 0 {
		return
	}
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.Generation, req.MemberID = 9, t.groupID, of.generation, t.id
	req.InstanceID, req.Topics = t.instance, append(req.Topics, topic)
	x := t.exchange()
	t.SendOn(t.coordinator, req, t.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err != nil || t.history == nil {
			return
		}
		for _, p := range resp.(*kmsg.OffsetCommitResponse).Topics[0].Partitions {
			t.onCommitted(x, commits[p.Partition], offset, kerr.ErrorForCode(p.ErrorCode))
		}
	}), false)
}

// onCommitted only reports. The next heartbeat tells a thread that it is fenced.
func (t *thread) onCommitted(x exchange, c check.Commit, offset int64, err error) {
	fate := fateOf(err)
	t.checkError(err, fate != check.Unknown || isCoordinatorLost(err) ||
		err == kerr.CoordinatorLoadInProgress || err == kerr.UnknownTopicOrPartition)
	if err == nil {
		t.response(x).Offset(taskInput(c.Partition), offset, c.Metadata)
	}
	t.all.reportAll(t.history.Answered(0, c, fate, t.all.world.Now()))
}

// unchecked returns metadata as long as that of a checked run, so that both runs are the same.
func (t *thread) unchecked(task int, generation int32) string {
	key := [2]int{-1, task}
	if t.all.commits == nil {
		t.all.commits = map[[2]int]int{}
	}
	t.all.commits[key]++
	return fmt.Sprintf("%d/%d", generation, t.all.commits[key]-1)
}

// fetchOffsets asks for the committed offsets of all tasks, as a member in its epoch.
func (t *thread) fetchOffsets() {
	topic := kmsg.OffsetFetchRequestGroupTopic{Topic: schedule.StreamsInput}
	for i := range t.tasks {
		topic.Partitions = append(topic.Partitions, int32(i))
	}
	id := t.id
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Version, req.Groups = 9, []kmsg.OffsetFetchRequestGroup{{
		Group: t.groupID, MemberID: &id, MemberEpoch: t.generation,
		Topics: []kmsg.OffsetFetchRequestGroupTopic{topic},
	}}
	x := t.exchange()
	t.SendOn(t.coordinator, req, t.Timeout, AskerFunc(func(msg kmsg.Response, err error) {
		if err != nil || t.history == nil || msg.(*kmsg.OffsetFetchResponse).Groups[0].ErrorCode != 0 {
			return
		}
		r := t.response(x)
		for _, p := range msg.(*kmsg.OffsetFetchResponse).Groups[0].Topics[0].Partitions {
			if p.ErrorCode != 0 {
				continue
			}
			task, metadata := int(p.Partition), strings.Clone(*p.Metadata)
			r.Offset(taskInput(task), p.Offset, metadata)
			t.all.reportAll(t.history.Fetched(
				0, task, p.Offset, metadata, !r.IsDeposed(), x.sent, t.all.world.Now()))
		}
	}), false)
}
