package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// OffsetFetch (key 9), versions 1 to 10: how far groups have read. From version 2 a null list of topics asks for all; from 7 the client may insist on offsets
// for which no transaction is under way (KIP-447); from 8 there are many groups in a request (KIP-709); from 10 topics are named by id.
func (k *call) offsetFetch() {
	req := k.req.Body.(*kmsg.OffsetFetchRequest)
	groups := fetchedGroups(req)
	answers := make([]kmsg.OffsetFetchResponseGroup, len(groups))
	w := newWaiter(func() { k.reply(fetchAnswer(req, answers)) })
	k.pace.Each(len(groups), func(i int) {
		done := w.add()
		k.fetchGroup(req, &groups[i], func(g kmsg.OffsetFetchResponseGroup) {
			answers[i] = g
			done()
		})
	}, w.end)
}

func offsetFetchAPI() descriptor {
	return descriptor{
		handle:       (*call).offsetFetch,
		yields:       true,
		mergeRepeats: merging(mergeOffsetFetch),
		needs:        access{auth.GroupResource: auth.Describe, auth.TopicResource: auth.Describe},
	}
}

// fetchedGroups are the groups of a request of any version.
func fetchedGroups(req *kmsg.OffsetFetchRequest) []kmsg.OffsetFetchRequestGroup {
	if req.Version >= 8 {
		return req.Groups
	}
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = req.Group
	if req.Topics != nil {
		g.Topics = make([]kmsg.OffsetFetchRequestGroupTopic, 0, len(req.Topics))
	}
	for i := range req.Topics {
		g.Topics = append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: req.Topics[i].Topic, Partitions: req.Topics[i].Partitions})
	}
	return []kmsg.OffsetFetchRequestGroup{g}
}

func (k *call) fetchGroup(req *kmsg.OffsetFetchRequest, asked *kmsg.OffsetFetchRequestGroup, done func(kmsg.OffsetFetchResponseGroup)) {
	if !k.may(auth.GroupResource, asked.Group) {
		done(fetchError(req.Version, asked, kerr.GroupAuthorizationFailed))
		return
	}
	byID := req.Version >= 10
	if !byID {
		k.identify(asked.Topics)
	}
	known, refused := asked, []kmsg.OffsetFetchResponseGroupTopic(nil)
	if asked.Topics != nil {
		known, refused = k.splitFetch(asked, byID)
	}
	fetch := k.server.Groups.FetchOffsets
	if k.followsOffsetWrite() {
		fetch = k.server.Groups.FetchOffsetsAfterWrite
	}
	fetch(known, req.RequireStable, func(told *kmsg.OffsetFetchResponseGroup, err error) {
		switch {
		case err != nil:
			done(fetchError(req.Version, asked, err))
		case asked.Topics == nil:
			told.Topics = slices.DeleteFunc(told.Topics, func(t kmsg.OffsetFetchResponseGroupTopic) bool { return !k.sees(t.Topic) })
			if byID {
				k.addTopicIDs(told)
			}
			done(*told)
		default:
			told.Topics = append(told.Topics, refused...)
			done(*told)
		}
	})
}

// followsOffsetWrite reports whether an earlier request of the connection still changes offsets.
// Apache Kafka handles one request of a connection at a time, so its clients expect to read that.
func (k *call) followsOffsetWrite() bool {
	if k.conn == nil {
		return false
	}
	for _, earlier := range k.conn.waiting {
		if earlier == k {
			break
		}
		if earlier.state == open && changesOffsets(kmsg.Key(earlier.req.Key)) {
			return true
		}
	}
	return false
}

func changesOffsets(key kmsg.Key) bool {
	return key == kmsg.OffsetCommit || key == kmsg.TxnOffsetCommit || key == kmsg.OffsetDelete ||
		key == kmsg.DeleteGroups
}

// identify gives topics their ids: what was committed for a topic before them that had the name is not theirs.
func (k *call) identify(topics []kmsg.OffsetFetchRequestGroupTopic) {
	for i := range topics {
		if topic := k.server.topicByName(topics[i].Topic); topic != nil {
			topics[i].TopicID = topic.ID
		}
	}
}

// splitFetch gives topics that are named by id their names, and answers for those that are unknown or that the client may not see.
func (k *call) splitFetch(asked *kmsg.OffsetFetchRequestGroup, byID bool) (*kmsg.OffsetFetchRequestGroup, []kmsg.OffsetFetchResponseGroupTopic) {
	known := *asked
	known.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
	var refused []kmsg.OffsetFetchResponseGroupTopic
	for _, t := range asked.Topics {
		err := error(nil)
		if byID {
			t.Topic = k.server.topicNameByID(t.TopicID)
		}
		switch {
		case byID && t.Topic == "":
			err = kerr.UnknownTopicID
		case !k.mayWithTopic(t.Topic):
			err = kerr.TopicAuthorizationFailed
		default:
			known.Topics = append(known.Topics, t)
			continue
		}
		told := kmsg.NewOffsetFetchResponseGroupTopic()
		told.Topic, told.TopicID = t.Topic, t.TopicID
		told.Partitions = refusedOffsets(t.Partitions, err)
		refused = append(refused, told)
	}
	return &known, refused
}

func refusedOffsets(partitions []int32, err error) (told []kmsg.OffsetFetchResponseGroupTopicPartition) {
	for _, index := range partitions {
		p := kmsg.NewOffsetFetchResponseGroupTopicPartition()
		p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode = index, -1, -1, kmsg.StringPtr(""), wire.Code(err)
		told = append(told, p)
	}
	return told
}

// addTopicIDs leaves out the topics that are gone: without an id they cannot be named.
func (k *call) addTopicIDs(told *kmsg.OffsetFetchResponseGroup) {
	named := told.Topics[:0]
	for _, t := range told.Topics {
		if topic := k.server.topicByName(t.Topic); topic != nil {
			t.TopicID = topic.ID
			named = append(named, t)
		}
	}
	told.Topics = named
}

// fetchError is a group's error; in version 1 only partitions have errors.
func fetchError(version int16, asked *kmsg.OffsetFetchRequestGroup, err error) kmsg.OffsetFetchResponseGroup {
	told := kmsg.NewOffsetFetchResponseGroup()
	told.Group = asked.Group
	if version >= 2 {
		told.ErrorCode = wire.Code(err)
		return told
	}
	for _, t := range asked.Topics {
		told.Topics = append(told.Topics, kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic, Partitions: refusedOffsets(t.Partitions, err)})
	}
	return told
}

// fetchAnswer is the answer in the form of the request's version.
func fetchAnswer(req *kmsg.OffsetFetchRequest, groups []kmsg.OffsetFetchResponseGroup) *kmsg.OffsetFetchResponse {
	resp := kmsg.NewPtrOffsetFetchResponse()
	if req.Version >= 8 {
		resp.Groups = groups
		return resp
	}
	resp.ErrorCode = groups[0].ErrorCode
	for _, t := range groups[0].Topics {
		told := kmsg.NewOffsetFetchResponseTopic()
		told.Topic = t.Topic
		for _, p := range t.Partitions {
			told.Partitions = append(told.Partitions, kmsg.OffsetFetchResponseTopicPartition{
				Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: p.Metadata, ErrorCode: p.ErrorCode,
			})
		}
		resp.Topics = append(resp.Topics, told)
	}
	return resp
}

func mergeOffsetFetch(req *kmsg.OffsetFetchRequest) {
	type (
		oldTopic = kmsg.OffsetFetchRequestTopic
		group    = kmsg.OffsetFetchRequestGroup
		topic    = kmsg.OffsetFetchRequestGroupTopic
	)
	req.Topics = mergeTopics(req.Topics,
		func(t *oldTopic) string { return t.Topic },
		func(t *oldTopic) *[]int32 { return &t.Partitions })
	req.Groups = mergeGroups(req.Groups,
		func(g *group) string { return g.Group },
		func(g *group) *[]topic { return &g.Topics })
	for i := range req.Groups {
		req.Groups[i].Topics = mergeTopics(req.Groups[i].Topics,
			func(t *topic) topicRef { return topicRef{id: t.TopicID, name: t.Topic} },
			func(t *topic) *[]int32 { return &t.Partitions })
	}
}
