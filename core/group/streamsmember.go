package group

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/streams"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsMember is a member of a streams group.
type streamsMember = modernMember[roleTasks, streamsMetadata]

// roleTasks is streams.Tasks as an assignable.
type roleTasks streams.Tasks

func (t roleTasks) tasks() *streams.Tasks { return (*streams.Tasks)(&t) }

func (t roleTasks) equal(o roleTasks) bool          { return t.tasks().Equal(o.tasks()) }
func (t roleTasks) samePartitions(o roleTasks) bool { return t.tasks().SameTasks(o.tasks()) }
func (t roleTasks) sinceZero() roleTasks            { return roleTasks(t.tasks().SinceZero()) }

// streamsStateOf converts a state to its number in streams groups, which is one higher.
func streamsStateOf(s memberState) streams.State {
	if s == stateUnknown {
		return streams.UnknownState
	}
	return streams.State(s + 1)
}

// stateOfStreams is the reverse of streamsStateOf.
func stateOfStreams(s streams.State) memberState { return memberStateOf(int8(s) - 1) }

// placeOf returns how far a member is, for core/streams.
func placeOf(mb *streamsMember) streams.Place {
	return streams.Place{
		Epoch: mb.epoch, State: streamsStateOf(mb.state),
		Assigned: streams.Tasks(mb.assigned), Revoking: streams.Tasks(mb.revoking),
	}
}

// streamsMetadata is what a member reports about its application instance.
type streamsMetadata struct {
	topologyEpoch int32
	processID     string                 // of an instance, which may have several members
	endpoint      *kmsg.Endpoint         // where its state can be asked for; nil: nowhere
	tags          []kmsg.TopicInfoConfig // by key
}

// update takes the fields of a heartbeat; a null field has not changed.
func (x *streamsMetadata) update(req *kmsg.StreamsGroupHeartbeatRequest) {
	if req.Topology != nil {
		x.topologyEpoch = req.Topology.Epoch
	}
	if req.ProcessID != nil {
		x.processID = *req.ProcessID
	}
	if e := req.UserEndpoint; e != nil {
		x.endpoint = &kmsg.Endpoint{Host: e.Host, Port: e.Port}
	} else if req.MemberEpoch == 0 {
		x.endpoint = nil
	}
	if req.ClientTags != nil {
		x.tags = nil
		for _, t := range req.ClientTags {
			x.tags = append(x.tags, kmsg.TopicInfoConfig{Key: t.Key, Value: t.Value})
		}
		slices.SortFunc(
			x.tags, func(a, b kmsg.TopicInfoConfig) int { return strings.Compare(a.Key, b.Key) },
		)
	}
}

func (x streamsMetadata) equal(o streamsMetadata) bool {
	return x.sameForAssignor(o) && x.sameEndpoint(o)
}

// sameForAssignor compares the fields that may change the assignment.
func (x streamsMetadata) sameForAssignor(o streamsMetadata) bool {
	sameTag := func(a, b kmsg.TopicInfoConfig) bool { return a.Key == b.Key && a.Value == b.Value }
	return x.topologyEpoch == o.topologyEpoch && x.processID == o.processID &&
		slices.EqualFunc(x.tags, o.tags, sameTag)
}

func (x streamsMetadata) sameEndpoint(o streamsMetadata) bool {
	if x.endpoint == nil || o.endpoint == nil {
		return x.endpoint == o.endpoint
	}
	return x.endpoint.Host == o.endpoint.Host && x.endpoint.Port == o.endpoint.Port
}

// hasTag reports whether a client has sent a tag.
func (x streamsMetadata) hasTag(key string) bool {
	return slices.ContainsFunc(x.tags, func(t kmsg.TopicInfoConfig) bool { return t.Key == key })
}

// taskOffsets is how much of its tasks' state a member says that it has, and how much there is.
type taskOffsets struct{ has, end []kmsg.TaskOffset }

// withoutTags returns a copy without unknown tagged fields, which would keep the request in memory.
func withoutTags(offsets []kmsg.TaskOffset) []kmsg.TaskOffset {
	offsets = slices.Clone(offsets)
	for i := range offsets {
		offsets[i].UnknownTags = kmsg.Tags{}
	}
	return offsets
}

// byTask is how much it has, by task.
func (o taskOffsets) byTask() map[streams.Task]int64 {
	by := make(map[streams.Task]int64, len(o.has))
	for _, t := range o.has {
		by[streams.Task{Subtopology: t.SubtopologyID, Partition: t.Partition}] = t.Offset
	}
	return by
}
