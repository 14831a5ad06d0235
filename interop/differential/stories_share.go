package differential

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareStories are about share groups (KIP-932). A group begins with the first record that is there.
func shareStories() []story {
	return []story{
		{76, "members of a share group", shareMembers},
		{76, "within the assignment interval", shareInterval},
		{78, "a share session", shareSession},
		{78, "acknowledged with the next fetch", func(t *talk) { acknowledges(t, shareFetchAcks) }},
		{78, "wrong partitions", wrongShares},
		{78, "an unknown acquire mode", unknownAcquireMode},
		{78, "partitions without acknowledgements", withoutAcks},
		{79, "partitions without acknowledgements", withoutAcks},
		{79, "acknowledged", func(t *talk) { acknowledges(t, shareAcks) }},
		{79, "a share session", acknowledgeSession},
		{83, "state", shareStates},
		{84, "state", shareStates},
		{85, "state", shareStates},
		{86, "state", shareStates},
		{87, "state", shareStates},
		{90, "offsets", shareOffsets},
		{91, "offsets", shareOffsets},
		{92, "offsets", shareOffsets},
	}
}

// sharer is a member of a share group.
type sharer struct {
	*talk
	group, id string
	epoch     int32 // of the member
	session   int32
}

// say sends a heartbeat.
func (s *sharer) say(label string, change M) {
	m := M{"GroupID": s.group, "MemberID": s.id, "MemberEpoch": int(s.epoch), "SubscribedTopicNames": nil}
	maps.Copy(m, change)
	if resp, ok := s.ask(label, 76, m).(*kmsg.ShareGroupHeartbeatResponse); ok && resp.ErrorCode == 0 {
		s.epoch = resp.MemberEpoch
	}
}

// fromTheStart has a group begin with the first record.
func (t *talk) fromTheStart(group string) {
	earliest := L{M{"Name": "share.auto.offset.reset", "Value": "earliest"}}
	t.quiet(44, M{"Resources": L{M{"ResourceType": int(ofGroup), "ResourceName": group, "Configs": earliest}}})
}

// sharer joins a group, and returns when the member has partitions of the topic.
func (t *talk) sharer(group, topic string, partitions int) *sharer {
	t.fromTheStart(group)
	s := &sharer{talk: t, group: group, id: "a"}
	for range 500 {
		m := M{"GroupID": group, "MemberID": s.id, "MemberEpoch": int(s.epoch), "SubscribedTopicNames": L{topic}}
		resp, ok := t.quiet(76, m).(*kmsg.ShareGroupHeartbeatResponse)
		if !ok {
			break
		}
		s.epoch = resp.MemberEpoch
		if a := resp.Assignment; a != nil && len(a.TopicPartitions) == 1 && len(a.TopicPartitions[0].Partitions) == partitions {
			return s
		}
		time.Sleep(20 * time.Millisecond)
	}
	panic("no partitions for the member of a share group")
}

func shareMembers(t *talk) {
	topic, group := t.topic("t", 2), t.name("g")
	time.Sleep(assignmentInterval)
	a, b := &sharer{talk: t, group: group, id: "one"}, &sharer{talk: t, group: group, id: "two"}
	a.say("no topics", nil)
	a.say("no member id", M{"MemberID": "", "SubscribedTopicNames": L{topic}})
	a.say("a long member id", M{"MemberID": "0123456789012345678901234567890123456", "SubscribedTopicNames": L{topic}})
	a.say("no group", M{"GroupID": "", "SubscribedTopicNames": L{topic}})
	a.say("an empty rack", M{"RackID": "", "SubscribedTopicNames": L{topic}})
	a.say("epoch -2", M{"MemberEpoch": -2, "SubscribedTopicNames": L{topic}})
	a.say("a stranger in an unknown group", M{"MemberEpoch": 3})
	a.say("a stranger leaves an unknown group", M{"MemberEpoch": -1})
	t.sharer(group, topic, 2)
	t.quiet(76, M{"GroupID": group, "MemberID": "a", "MemberEpoch": -1, "SubscribedTopicNames": nil})
	time.Sleep(assignmentInterval)
	a.say("a joins", M{"SubscribedTopicNames": L{topic}})
	time.Sleep(assignmentInterval)
	a.say("a again", nil)
	a.say("a is ahead", M{"MemberEpoch": int(a.epoch) + 1})
	a.say("a is far behind", M{"MemberEpoch": 1})
	a.say("a stranger", M{"MemberID": "x"})
	a.say("a stranger leaves", M{"MemberID": "x", "MemberEpoch": -1})
	t.ask("described", 77, M{"GroupIDs": L{group}, "IncludeAuthorizedOperations": true})
	time.Sleep(assignmentInterval)
	b.say("b joins", M{"SubscribedTopicNames": L{topic, t.name("none")}, "RackID": "r"})
	b.say("b again", nil)
	a.say("a hears of it", nil)
	t.ask("described with b", 77, M{"GroupIDs": L{group}})
	t.mine("listed", 16, M{"TypesFilter": L{"share"}})
	t.ask("it cannot be deleted", 42, M{"Groups": L{group}})
	t.ask("it has no offsets to commit", 8, M{"Group": group, "Generation": int(a.epoch), "MemberID": a.id, "Topics": L{t.committing(topic, 0, 5, "")}})
	t.ask("or to fetch", 9, t.offsetsOf(group, topic, 0))
	t.ask("a classic member", 11, joining(group, ""))
	t.ask("a consumer", 68, M{"Group": group, "MemberID": "c", "RebalanceTimeoutMillis": 10000, "Topics": L{}, "SubscribedTopicNames": L{topic}})
	t.ask("as a consumer group", 69, M{"Groups": L{group}})
	t.ask("as a classic group", 15, M{"Groups": L{group}})
	b.say("b leaves", M{"MemberEpoch": -1})
	b.say("b leaves again", M{"MemberEpoch": -1})
	a.say("a leaves", M{"MemberEpoch": -1})
	t.ask("empty", 77, M{"GroupIDs": L{group, t.name("none")}})
	t.ask("deleted", 42, M{"Groups": L{group}})
	t.ask("gone", 77, M{"GroupIDs": L{group}})
}

func shareInterval(t *talk) {
	topic, group := t.topic("t", 2), t.name("g")
	a := t.sharer(group, topic, 2)
	long := L{M{"Name": "share.assignment.interval.ms", "Value": "15000"}}
	resource := M{"ResourceType": int(ofGroup), "ResourceName": group, "Configs": long}
	t.quiet(44, M{"Resources": L{resource}})
	pauseFor(t, topic)
	a.say("drops the topic", M{"SubscribedTopicNames": L{t.name("none")}})
	a.say("subscribes again", M{"SubscribedTopicNames": L{topic}})
	a.say("leaves", M{"MemberEpoch": -1})
	b := &sharer{talk: t, group: group, id: "b"}
	b.say("the next member joins", M{"SubscribedTopicNames": L{topic}})
}

// asksFor are the fields of a fetch of one partition that says what became of records.
func (s *sharer) asksFor(topic string, partition int, acks L) M {
	m := M{"GroupID": s.group, "MemberID": s.id, "ShareSessionEpoch": int(s.session), "MaxWaitMillis": 2000, "MinBytes": 1, "MaxBytes": 1 << 20,
		"MaxRecords": 500, "BatchSize": 500}
	if topic != "" {
		m["Topics"] = L{M{"TopicID": s.topicIDs[topic], "Partitions": L{M{"Partition": partition, "AcknowledgementBatches": acks}}}}
	}
	return m
}

func (s *sharer) fetch(label, topic string, partition int, acks L, change M) {
	m := s.asksFor(topic, partition, acks)
	maps.Copy(m, change)
	if resp, ok := s.ask(label, 78, m).(*kmsg.ShareFetchResponse); ok && resp.ErrorCode == 0 {
		s.session++
	}
}

// fetchFirst fetches until there are records: how soon a leader has the group's state is a matter of time.
func (s *sharer) fetchFirst(label, topic string) {
	for range 20 {
		before := len(s.answers)
		s.fetch(label, topic, 0, nil, nil)
		if r := s.answers[before].fields["Topics[-].Partitions[0].AcquiredRecords"]; r != "null" {
			return
		}
		s.answers = s.answers[:before]
	}
	panic("no records for the member of a share group")
}

func (s *sharer) acknowledge(label, topic string, acks L, change M) {
	m := M{"GroupID": s.group, "MemberID": s.id, "ShareSessionEpoch": int(s.session)}
	if topic != "" {
		m["Topics"] = L{M{"TopicID": s.topicIDs[topic], "Partitions": L{M{"Partition": 0, "AcknowledgementBatches": acks}}}}
	}
	maps.Copy(m, change)
	if resp, ok := s.ask(label, 79, m).(*kmsg.ShareAcknowledgeResponse); ok && resp.ErrorCode == 0 {
		s.session++
	}
}

// What becomes of a record that a member has.
const (
	gap = iota
	accept
	release
	reject
	renew
)

func ack(first, last int, types ...int) M {
	var all L
	for _, x := range types {
		all = append(all, x)
	}
	return M{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": all}
}

func shareSession(t *talk) {
	topic, group := t.topic("t", 2), t.name("g")
	t.produce(topic, batch{records: 3})
	t.produce(topic, batch{records: 2})
	s := t.sharer(group, topic, 2)
	quick := M{"MaxWaitMillis": 50}
	s.session = 1
	s.fetch("no session", topic, 0, nil, quick)
	s.session = 0
	s.fetch("acknowledges before there is one", topic, 0, L{ack(0, 0, accept)}, quick)
	s.fetchFirst("opens it", topic)
	s.fetch("nothing is left", "", 0, nil, quick)
	s.session++
	s.fetch("a later epoch", "", 0, nil, quick)
	s.session -= 2
	s.fetch("an older epoch", "", 0, nil, quick)
	s.session++
	s.fetch("another partition", topic, 1, nil, quick)
	s.fetch("forgets the first", "", 0, nil, M{"MaxWaitMillis": 50, "ForgottenTopicsData": L{M{"TopicID": t.topicIDs[topic], "Partitions": L{0}}}})
	s.fetch("forgets one that it does not have", "", 0, nil, M{"MaxWaitMillis": 50, "ForgottenTopicsData": L{M{"TopicID": t.topicIDs[topic], "Partitions": L{9}}}})
	s.fetch("begins again", topic, 0, nil, M{"ShareSessionEpoch": 0, "MaxWaitMillis": 50})
	s.session = 1
	s.fetch("ends it, and asks for more", topic, 0, nil, M{"ShareSessionEpoch": -1, "MaxWaitMillis": 50})
	s.fetch("ends it", "", 0, nil, M{"ShareSessionEpoch": -1, "MaxWaitMillis": 50})
	s.fetch("ends it again", "", 0, nil, M{"ShareSessionEpoch": -1, "MaxWaitMillis": 50})
	s.session = 0
	s.fetchFirst("has what it gave back", topic)
	s.fetch("no member id", topic, 0, nil, M{"MemberID": ""})
	s.fetch("a long member id", topic, 0, nil, M{"MemberID": "0123456789012345678901234567890123456"})
	s.fetch("a stranger", topic, 0, nil, M{"MemberID": "x", "ShareSessionEpoch": 0, "MaxWaitMillis": 50})
}

func acknowledgeSession(t *talk) {
	topic := t.topic("t", 1)
	t.produce(topic, batch{records: 3})
	s := t.sharer(t.name("g"), topic, 1)
	s.acknowledge("opens none", topic, L{ack(0, 0, accept)}, nil)
	s.session = 3
	s.acknowledge("no session", topic, L{ack(0, 0, accept)}, nil)
	s.session = 0
	s.fetchFirst("opens one", topic)
	s.acknowledge("nothing", "", nil, nil)
	s.acknowledge("an epoch ahead", topic, L{ack(0, 0, accept)}, M{"ShareSessionEpoch": 9})
	s.acknowledge("no member id", topic, L{ack(0, 0, accept)}, M{"MemberID": ""})
	s.acknowledge("ends it", topic, L{ack(0, 0, accept)}, M{"ShareSessionEpoch": -1})
	s.acknowledge("ends it again", "", nil, M{"ShareSessionEpoch": -1})
	s.session = 0
	s.fetch("the others are there again", topic, 0, nil, nil)
}

// shareFetchAcks waits for records that come back, and not long for others.
func shareFetchAcks(s *sharer, label, topic string, acks L) {
	wait := 50
	for _, a := range acks {
		if slices.Contains(a.(M)["AcknowledgeTypes"].(L), any(release)) {
			wait = 2000
		}
	}
	s.fetch(label, topic, 0, acks, M{"MaxWaitMillis": wait})
}

func shareAcks(s *sharer, label, topic string, acks L) {
	s.acknowledge(label, topic, acks, nil)
	s.fetch(label+", fetched", topic, 0, nil, M{"MaxWaitMillis": 200})
}

// acknowledges tells of records in every way, right and wrong.
func acknowledges(t *talk, tell func(s *sharer, label, topic string, acks L)) {
	topic := t.topic("t", 1)
	t.produce(topic, batch{records: 10})
	t.produce(topic, batch{records: 10})
	s := t.sharer(t.name("g"), topic, 1)
	s.fetchFirst("all", topic)
	for _, step := range []struct {
		label string
		acks  L
	}{
		{"accepts one", L{ack(0, 0, accept)}},
		{"accepts it again", L{ack(0, 0, accept)}},
		{"releases two", L{ack(1, 2, release)}},
		{"has them again", L{ack(1, 2, accept)}},
		{"rejects one", L{ack(3, 3, reject)}},
		{"of each", L{ack(4, 7, accept, release, reject, gap)}},
		{"too few types", L{ack(8, 10, accept, accept)}},
		{"too many types", L{ack(8, 8, accept, accept)}},
		{"no types", L{ack(8, 8)}},
		{"an unknown type", L{ack(8, 8, 9)}},
		{"a negative type", L{ack(8, 8, -1)}},
		{"backwards", L{ack(9, 8, accept)}},
		{"a negative offset", L{ack(-1, 8, accept)}},
		{"out of order", L{ack(10, 10, accept), ack(8, 8, accept)}},
		{"twice in one", L{ack(8, 9, accept), ack(9, 10, accept)}},
		{"across batches", L{ack(8, 12, accept)}},
		{"two batches", L{ack(13, 13, accept), ack(15, 15, release)}},
		{"what nobody has", L{ack(100, 101, accept)}},
		{"one that it has and one that nobody has", L{ack(16, 25, accept)}},
		{"renews", L{ack(17, 17, renew)}},
		{"the rest", L{ack(14, 14, accept), ack(16, 19, accept)}},
	} {
		tell(s, step.label, topic, step.acks)
	}
	t.ask("where the group is", 90, M{"Groups": L{M{"GroupID": s.group, "Topics": L{M{"Topic": topic, "Partitions": L{0}}}}}})
}

func wrongShares(t *talk) {
	topic := t.topic("t", 1)
	t.produce(topic, batch{})
	s := t.sharer(t.name("g"), topic, 1)
	quick := M{"MaxWaitMillis": 50}
	s.fetchFirst("its record", topic)
	s.fetch("no such partition", topic, 7, nil, quick)
	t.topicIDs[t.name("odd")] = [16]byte{1, 2, 3}
	s.fetch("no such id", t.name("odd"), 0, nil, quick)
	s.fetch("a partition below zero", topic, -1, nil, quick)
	s.fetch("no bytes", topic, 0, nil, M{"MaxBytes": 0, "MaxWaitMillis": 50})
	s.fetch("no records", topic, 0, nil, M{"MaxRecords": 0, "MaxWaitMillis": 50})
	s.fetch("fewer than none", topic, 0, nil, M{"MaxRecords": -1, "MaxWaitMillis": 50})
	if t.version >= 2 {
		s.fetch("a renewal that fetches", topic, 0, L{ack(0, 0, renew)}, M{"IsRenewAck": true})
		none := M{"IsRenewAck": true, "MaxBytes": 0, "MinBytes": 0, "MaxRecords": 0, "MaxWaitMillis": 0}
		s.fetch("a renewal", topic, 0, L{ack(0, 0, renew)}, none)
		s.fetch("an acceptance that says it renews", topic, 0, L{ack(0, 0, accept)}, none)
		s.fetch("a renewal that does not say so", topic, 0, L{ack(0, 0, renew)}, quick)
	}
}

func unknownAcquireMode(t *talk) {
	topic := t.topic("t", 1)
	s := t.sharer(t.name("g"), topic, 1)
	unknown := M{"ShareAcquireMode": 2, "ShareSessionEpoch": 0, "MaxWaitMillis": 50}
	s.fetch("without a partition", "", 0, nil, unknown)
	s.fetch("with a partition", topic, 0, nil, unknown)
}

// withoutAcks acknowledges a record, and names an idle partition and an absent one as well.
func withoutAcks(t *talk) {
	topic := t.topic("t", 2)
	t.produce(topic, batch{records: 2})
	s := t.sharer(t.name("g"), topic, 2)
	s.fetchFirst("its records", topic)
	for _, acks := range []L{{ack(0, 0, accept)}, {ack(1, 1, accept)}, {ack(1, 0, accept)}, nil} {
		m := M{"Topics": L{M{"TopicID": t.topicIDs[topic], "Partitions": L{
			M{"Partition": 0, "AcknowledgementBatches": acks}, M{"Partition": 1}, M{"Partition": 7},
		}}}}
		if t.key == 79 {
			s.acknowledge("", "", nil, m)
			continue
		}
		m["MaxWaitMillis"] = 50
		s.fetch("", "", 0, nil, m)
	}
}

// shareStates asks the share coordinator itself, as leaders of partitions and group coordinators do.
func shareStates(t *talk) {
	topic, group := t.topic("t", 1), t.name("g")
	of := func(p M) M {
		return M{"GroupID": group, "Topics": L{M{"TopicID": t.topicIDs[topic], "Partitions": L{p}}}}
	}
	read := func(label string) {
		t.ask(label+", read", 84, of(M{"LeaderEpoch": 1}))
		t.ask(label+", in short", 87, of(M{"LeaderEpoch": 1}))
	}
	written := func(label string, change M) {
		p := M{"StateEpoch": 1, "LeaderEpoch": 1, "StartOffset": 5, "DeliveryCompleteCount": 0,
			"StateBatches": L{M{"FirstOffset": 5, "LastOffset": 9, "DeliveryState": 2, "DeliveryCount": 1}}}
		maps.Copy(p, change)
		t.ask(label, 85, of(p))
	}
	for range 500 { // Kafka's share coordinator learns of a topic later than the topic's leader
		if !hasCode(told(t.until(87, of(M{"LeaderEpoch": 1})), nil), map[string]bool{"3": true}) {
			break
		}
		pause()
	}
	read("nothing yet")
	written("nothing yet, written", nil)
	t.ask("nothing yet, deleted", 86, of(M{}))
	t.ask("begun", 83, of(M{"StateEpoch": 1, "StartOffset": 3}))
	read("begun")
	t.ask("begun again", 83, of(M{"StateEpoch": 1, "StartOffset": 4}))
	t.ask("begun in an older epoch", 83, of(M{"StateEpoch": 0, "StartOffset": 4}))
	written("written", nil)
	read("written")
	written("in an older state epoch", M{"StateEpoch": 0})
	written("in a later state epoch", M{"StateEpoch": 2})
	written("by a later leader", M{"LeaderEpoch": 2})
	written("by an older leader", M{"LeaderEpoch": 1})
	read("after a later leader")
	written("no start", M{"LeaderEpoch": 2, "StartOffset": -1, "StateBatches": L{M{"FirstOffset": 7, "LastOffset": 7, "DeliveryState": 4, "DeliveryCount": 2}}})
	written("further on", M{"LeaderEpoch": 2, "StartOffset": 8, "StateBatches": L{}})
	t.ask("at the end, read", 84, of(M{"LeaderEpoch": 2}))
	t.ask("by a later leader yet, read", 84, of(M{"LeaderEpoch": 3}))
	written("the one before", M{"LeaderEpoch": 2})
	t.ask("a partition below zero", 84, of(M{"Partition": -1}))
	t.ask("no such topic", 83, M{"GroupID": group, "Topics": L{M{"TopicID": [16]byte{1, 2}, "Partitions": L{M{"StateEpoch": 1}}}}})
	t.ask("no group", 84, M{"GroupID": "", "Topics": L{M{"TopicID": t.topicIDs[topic], "Partitions": L{M{}}}}})
	t.ask("no topics", 84, M{"GroupID": group, "Topics": L{}})
	t.ask("deleted", 86, of(M{}))
	t.ask("gone", 84, of(M{"LeaderEpoch": 3}))
}

func shareOffsets(t *talk) {
	topic, other, group := t.topic("t", 2), t.topic("u", 1), t.name("g")
	t.produce(topic, batch{records: 5})
	describe := func(label string, topics any) {
		t.ask(label, 90, M{"Groups": L{M{"GroupID": group, "Topics": topics}}})
	}
	alter := func(label, topic string, partition, start int) {
		t.ask(label, 91, M{"GroupID": group, "Topics": L{M{"Topic": topic, "Partitions": L{M{"Partition": partition, "StartOffset": start}}}}})
	}
	remove := func(label, topic string) { t.ask(label, 92, M{"GroupID": group, "Topics": L{M{"Topic": topic}}}) }
	describe("no such group", nil)
	remove("none to delete", topic)
	s := t.sharer(group, topic, 2)
	s.fetchFirst("all", topic)
	s.fetch("accepts two", topic, 0, L{ack(0, 1, accept)}, M{"MaxWaitMillis": 50})
	both := L{M{"Topic": topic, "Partitions": L{0, 1}}}
	describe("of a topic", both)
	describe("all", nil)
	describe("a partition that is not there", L{M{"Topic": topic, "Partitions": L{7}}})
	describe("a topic that is not there", L{M{"Topic": t.name("none"), "Partitions": L{0}}})
	describe("one that it never read", L{M{"Topic": other, "Partitions": L{0}}})
	alter("while it has members", topic, 0, 3)
	remove("while it has members, deleted", topic)
	s.fetch("ends its session", "", 0, nil, M{"ShareSessionEpoch": -1})
	s.say("leaves", M{"MemberEpoch": -1})
	alter("altered", topic, 0, 3)
	describe("as altered", both)
	alter("no such partition", topic, 7, 3)
	alter("no such topic", t.name("none"), 0, 3)
	alter("one that it never read", other, 0, 0)
	alter("below zero", topic, 0, -5)
	alter("behind the end", topic, 0, 500)
	describe("after that", both)
	remove("no such topic, deleted", t.name("none"))
	remove("deleted", topic)
	remove("deleted again", topic)
	describe("as deleted", both)
	describe("all that is left", nil)
	t.ask("no group", 91, M{"GroupID": "", "Topics": L{}})
	t.ask("no group, deleted", 92, M{"GroupID": "", "Topics": L{}})
	t.ask("nothing", 90, M{"Groups": L{}})
	t.ask("the group", 42, M{"Groups": L{group}})
	describe("gone", nil)
}
