package client

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetchedOffset is how far the group has come, as a member was told.
type fetchedOffset struct {
	share    *share
	offset   int64 // -1: nobody has committed
	epoch    int32
	metadata string
}

// recheckEvery is how many heartbeats pass until the member asks for all offsets of the group, to see that they are still there.
const recheckEvery = 8

// fetchOffsets asks how far the group has come, until it is told or has to join again.
func (m *member) fetchOffsets(shares []*share, told func([]fetchedOffset)) {
	if len(shares) == 0 {
		told(nil)
		return
	}
	if m.coordinator == nil {
		m.seek(func() { m.fetchOffsets(shares, told) })
		return
	}
	x := m.exchange()
	m.ask(m.offsetsRequest(shares), m.Timeout, func(resp kmsg.Response, err error) {
		offsets, err := m.readOffsets(shares, resp, err)
		switch {
		case err == nil:
			isLatest := m.hearsTheLatest(x.broker)
			m.reportFetched(x, offsets, isLatest)
			m.reportResumed(offsets, isLatest)
			told(offsets)
		case isCoordinatorLost(err):
			m.coordinator = nil
			m.later(func() { m.fetchOffsets(shares, told) })
		case err == kerr.CoordinatorLoadInProgress, err == kerr.UnstableOffsetCommit, err == kerr.StaleMemberEpoch: // of the last a heartbeat tells more
			m.later(func() { m.fetchOffsets(shares, told) })
		default:
			m.onTrouble(err)
		}
	})
}

// hearsTheLatest reports whether a coordinator has no successor yet. A member that copies commits by another connection, to the successor perhaps; when it
// begins anew where the group has come to, one that leads nothing any more, and does not know, sends it back behind that, and it copies some twice. In
// Kafka, too.
func (m *member) hearsTheLatest(broker int32) bool {
	leader := m.all.cluster.Leader(m.all.schedule.Options.OffsetsPartition(m.group))
	return m.copier == nil || leader == nil || leader.ID == broker
}

func (m *member) offsetsRequest(shares []*share) *kmsg.OffsetFetchRequest {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Version, req.Group = 5, schedule.GroupID(m.group)
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = schedule.GroupID(m.group)
	for _, s := range shares {
		if n := len(g.Topics); n == 0 || g.Topics[n-1].Topic != s.part.topic.name {
			t := kmsg.NewOffsetFetchRequestGroupTopic()
			t.Topic = s.part.topic.name
			g.Topics = append(g.Topics, t)
		}
		t := &g.Topics[len(g.Topics)-1]
		t.Partitions = append(t.Partitions, s.part.ID.Index)
	}
	if m.native {
		req.Version, g.MemberID, g.MemberEpoch = 9, &m.id, m.generation
		req.Groups = append(req.Groups, g)
		return req
	}
	if m.o.Version >= 9 {
		req.Version, req.Groups, req.RequireStable = 8, append(req.Groups, g), m.o.Copies()
		return req
	}
	for _, t := range g.Topics {
		req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	return req
}

// readOffsets are an answer's offsets, or why there are none. All partitions have the group's error, if it has one.
func (m *member) readOffsets(shares []*share, msg kmsg.Response, err error) (told []fetchedOffset, _ error) {
	if err != nil {
		return nil, err
	}
	resp := msg.(*kmsg.OffsetFetchResponse)
	take := func(topic string, partition int32, offset int64, epoch int32, metadata *string, code int16) {
		at := slices.IndexFunc(shares, func(s *share) bool { return s.part.topic.name == topic && s.part.ID.Index == partition })
		t := fetchedOffset{shares[at], offset, epoch, ""}
		if metadata != nil {
			t.metadata = strings.Clone(*metadata)
		}
		told = append(told, t)
		if e := kerr.ErrorForCode(code); e != nil && err == nil {
			err = e
		}
	}
	if resp.Version >= 8 {
		err = kerr.ErrorForCode(resp.Groups[0].ErrorCode)
		for _, t := range resp.Groups[0].Topics {
			for _, p := range t.Partitions {
				take(t.Topic, p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode)
			}
		}
		return told, err
	}
	err = kerr.ErrorForCode(resp.ErrorCode)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			take(t.Topic, p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode)
		}
	}
	return told, err
}

// recheck asks how far all have read, for the checkers: what others have committed is told without waiting for their answers. Unless it is the
// latest that is wanted, a coordinator that has a successor and does not know may tell what was true once.
func (m *member) recheck(latest bool, done func(ok bool)) {
	var all []*share
	for _, s := range m.shares {
		if s.subscribed {
			all = append(all, s)
		}
	}
	x := m.exchange()
	m.SendOn(m.coordinator, m.offsetsRequest(all), m.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		offsets, err := m.readOffsets(all, resp, err)
		if err == nil {
			m.reportFetched(x, offsets, latest)
		}
		done(err == nil)
	}), false)
}

// commitLater has the next commit come in time.
func (m *member) commitLater() {
	if m.saving == nil {
		m.saving = m.Loop.AfterFunc(m.o.Commit, m.onSave)
		return
	}
	m.saving.Reset(m.o.Commit)
}

func (m *member) onSave() {
	if m.state != steady {
		return
	}
	m.commitLater()
	if !m.stalled {
		m.commit()
	}
}

// saved is a commit of one partition under way.
type saved struct {
	share  *share
	lease  int
	offset int64
	epoch  int32 // of the record before it
	commit check.Commit

	records int64 // of a member that commits first
}

// commit commits how far the member has read, where it has read on.
func (m *member) commit() {
	if m.copier != nil {
		m.copier.pump()
		return
	}
	if m.coordinator == nil || m.state != steady {
		return
	}
	m.rememberAssignment()
	req := m.commitRequest(m.generation)
	var all []saved
	for i, s := range m.shares {
		if s.phase == fetching && s.Offset != s.committed && m.isOwner(s) {
			c := saved{share: s, lease: s.lease, offset: s.Offset, epoch: s.Epoch()}
			c.commit = m.all.committing(m, i, s.Offset, m.generation, s.since)
			c.records = s.unprocessed.committing()
			all = append(all, c)
			addCommit(req, &c)
		}
	}
	if len(all) == 0 {
		return
	}
	turn, x := m.turn, m.exchange()
	m.SendOn(m.coordinator, req, m.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		err = m.onCommitted(x, all, resp, err)
		if err != nil && m.turn == turn && !m.stalled {
			m.onCommitTrouble(err)
		}
	}), false)
}

func (m *member) commitRequest(generation int32) *kmsg.OffsetCommitRequest {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group = m.commitVersion(), schedule.GroupID(m.group)
	req.Generation, req.MemberID, req.InstanceID = generation, m.id, m.instance
	if req.RetentionTimeMillis = -1; m.o.Retention > 0 {
		req.RetentionTimeMillis = m.o.Retention.Milliseconds()
	}
	return req
}

// lastRetentionVersion is the last of OffsetCommit that says how long an offset is to stay.
const lastRetentionVersion = 4

func (m *member) commitVersion() int16 {
	switch {
	case m.native:
		return 9
	case m.o.Retention > 0:
		return lastRetentionVersion
	case m.o.Version >= 9:
		return 8
	case m.o.Version >= schedule.FirstStaticVersion:
		return 7
	}
	return 5
}

func addCommit(req *kmsg.OffsetCommitRequest, c *saved) {
	s, metadata := c.share, c.commit.Metadata
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != s.part.topic.name {
		t := kmsg.NewOffsetCommitRequestTopic()
		t.Topic = s.part.topic.name
		req.Topics = append(req.Topics, t)
	}
	t := &req.Topics[len(req.Topics)-1]
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Partition, p.Offset, p.LeaderEpoch, p.Metadata = s.part.ID.Index, c.offset, c.epoch, &metadata
	t.Partitions = append(t.Partitions, p)
}

// onCommitted takes what became of the commits of a request, whoever the member is by now.
func (m *member) onCommitted(x exchange, all []saved, msg kmsg.Response, err error) (first error) {
	for _, c := range all {
		e := err
		if err == nil {
			e = kerr.ErrorForCode(codeOf(msg.(*kmsg.OffsetCommitResponse), c.share))
		}
		if e == nil {
			m.response(x).Offset(c.share.part.ID, c.offset, c.commit.Metadata)
		}
		m.all.committed(m, c.commit, fateOf(e))
		m.all.answered(&c, e == nil)
		if e == nil && c.share.lease == c.lease {
			c.share.committed = c.offset
		}
		if first == nil {
			first = e
		}
	}
	return first
}

func codeOf(resp *kmsg.OffsetCommitResponse, s *share) int16 {
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			if resp.Topics[i].Topic == s.part.topic.name && p.Partition == s.part.ID.Index {
				return p.ErrorCode
			}
		}
	}
	panic(cluster.HarnessError("a commit to " + s.part.ID.String() + " got no response"))
}

// fateOf is what an answer says of a commit. Those that name the member or its generation were written before anything was.
func fateOf(err error) check.Fate {
	switch err {
	case nil:
		return check.Acknowledged
	case kerr.IllegalGeneration, kerr.UnknownMemberID, kerr.FencedInstanceID, kerr.RebalanceInProgress, kerr.StaleMemberEpoch, kerr.GroupIDNotFound:
		return check.Refused
	}
	return check.Unknown
}

// onCommitTrouble goes on after a commit that failed.
func (m *member) onCommitTrouble(err error) {
	switch {
	case isCoordinatorLost(err):
		m.loseCoordinator()
	case err == kerr.CoordinatorLoadInProgress, err == kerr.UnknownTopicOrPartition: // a broker may not have heard of the topic yet
	case err == kerr.StaleMemberEpoch: // the next heartbeat tells of the new one
	default:
		m.onTrouble(err)
	}
}

// What members report.

func (m *member) reportFetched(x exchange, told []fetchedOffset, latest bool) {
	r := m.response(x)
	for _, t := range told {
		if r.Offset(t.share.part.ID, t.offset, t.metadata); m.history != nil {
			m.all.reportAll(m.history.Fetched(
				m.group, t.share.Ordinal, t.offset, t.metadata, latest, x.sent, m.all.world.Now()))
		}
	}
}

func (m *member) reportResumed(told []fetchedOffset, isLatest bool) {
	if h := m.all.history; h != nil && m.copier != nil {
		for _, t := range told {
			h.Resumed(schedule.GroupID(m.group), t.share.Ordinal, t.offset, t.metadata, isLatest,
				m.all.world.Now())
		}
	}
}

// unchecked is as many bytes as a commit's name has in a run that is checked: what is measured without checkers is the same run.
func (m *member) unchecked(ordinal int, generation int32) string {
	key := [2]int{m.group, ordinal}
	n := m.all.commits[key]
	if m.all.commits == nil {
		m.all.commits = map[[2]int]int{}
	}
	m.all.commits[key]++
	return fmt.Sprintf("%d/%d", generation, n)
}
