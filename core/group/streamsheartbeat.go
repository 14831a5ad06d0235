package group

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/streams"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Streams is what the coordinator obeys with streams groups.
type Streams struct {
	MaxSize  int // members of a group
	Settings func(group string) StreamsSettings
}

// StreamsSettings are the broker's values for a streams group, or the group's own.
type StreamsSettings struct {
	Timing
	InitialDelay          time.Duration // of a new group's first assignment, for more members to join
	TaskOffsetInterval    time.Duration // how often members tell what they have restored
	AcceptableRecoveryLag int64         // records that a restored task may lack to be active
	Standbys              int           // copies of each task's state
	RackAwareTags         []string      // that members must have
}

// counting are the settings that change the assignment.
func (s *StreamsSettings) counting() []streamsSetting {
	counting := []streamsSetting{{"num.standby.replicas", strconv.Itoa(s.Standbys)}}
	if len(s.RackAwareTags) > 0 {
		counting = append(
			counting, streamsSetting{"rack.aware.assignment.tags", strings.Join(s.RackAwareTags, ",")},
		)
	}
	return counting
}

// StreamsAnswer answers a StreamsGroupHeartbeat. Create are the application's topics that are
// missing: the coordinator's broker is to make them.
type StreamsAnswer struct {
	Response *kmsg.StreamsGroupHeartbeatResponse
	Create   []streams.InternalTopic
}

// StreamsGroupHeartbeat lets a member into a streams group, keeps it there, tells it which tasks it
// is to run and hears which it runs (key 88). The answer names an error by its code.
func (c *Coordinator) StreamsGroupHeartbeat(
	req *kmsg.StreamsGroupHeartbeatRequest, from Client, done func(StreamsAnswer),
) {
	err := checkStreamsHeartbeat(req)
	var m *machine
	if err == nil {
		m, err = c.machineOf(req.Group)
	}
	if err != nil {
		done(streamsError(err))
		return
	}
	m.streamsHeartbeat(req, from, done)
}

func streamsError(err error) StreamsAnswer {
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.ErrorCode, resp.ErrorMessage = codeOf(err), kmsg.StringPtr(textOf(err))
	resp.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{} // not null, as Kafka
	return StreamsAnswer{Response: resp}
}

// checkStreamsHeartbeat is what is wrong with a request whatever the group.
func checkStreamsHeartbeat(req *kmsg.StreamsGroupHeartbeatRequest) error {
	joins := req.MemberEpoch == 0
	missing := 0
	for _, tasks := range [][]kmsg.TaskIDs{req.ActiveTasks, req.StandbyTasks, req.WarmupTasks} {
		if tasks == nil {
			missing++
		}
		if joins && len(tasks) > 0 {
			return invalid("who joins must have no tasks")
		}
	}
	switch {
	case isBlank(&req.MemberID):
		return invalid("MemberId must not be empty")
	case isBlank(&req.Group):
		return invalid("GroupId must not be empty")
	case isBlank(req.InstanceID):
		return invalid("InstanceId must not be empty")
	case isBlank(req.RackID):
		return invalid("RackId must not be empty")
	case req.MemberEpoch < leaveStaticEpoch:
		return invalid("MemberEpoch %d makes no sense", req.MemberEpoch)
	case req.MemberEpoch == leaveStaticEpoch && req.InstanceID == nil:
		return invalid("only a member with an InstanceId can leave for a while")
	case len(req.Group) > math.MaxInt16 || len(req.MemberID) > math.MaxInt16:
		return invalid("a key of a record cannot be as long as that")
	case missing != 0 && missing != 3:
		return invalid("tasks must be given of all roles or of none")
	case joins && req.RebalanceTimeoutMillis == -1:
		return invalid("who joins must give RebalanceTimeoutMs")
	case joins != (req.Topology != nil):
		return invalid("who joins must give its Topology, and nobody else")
	}
	return nil
}

func (m *machine) streamsHeartbeat(
	req *kmsg.StreamsGroupHeartbeatRequest, from Client, done func(StreamsAnswer),
) {
	var answer StreamsAnswer
	committed := func(err error) {
		if err != nil {
			answer = streamsError(appendError(err))
		}
		done(answer)
	}
	var err error
	if req.MemberEpoch < 0 {
		answer.Response, err = m.streamsLeave(req, committed)
	} else {
		b := &streamsBeat{machine: m, req: req, from: from}
		answer, err = b.run(committed)
	}
	if err != nil {
		done(streamsError(err))
	}
}

// streamsBeat is a heartbeat of a member of a streams group being worked on. All that it decides
// becomes records, which are appended at once or not at all.
type streamsBeat struct {
	*machine
	req  *kmsg.StreamsGroupHeartbeatRequest
	from Client

	group      *streamsGroup // one that is not there yet if it is new
	now        streamsGroup  // the group as it will be; only what a record of its epoch tells
	was, is    *streamsMember
	replaces   *streamsMember // the static member whose place it takes, or nil
	settings   StreamsSettings
	topology   *streams.Topology
	configured *streams.Configured
	delayed    string // why no assignment is made now
	// hasLostTargets: no member is to run some task though nothing has changed; see consumerGroup.
	hasLostTargets bool
	news           beatNews
	records        []coordinator.Record
}

// run appends what the heartbeat decides, has committed called when that is committed, and returns
// the answer to be given then.
func (b *streamsBeat) run(committed func(error)) (StreamsAnswer, error) {
	for _, step := range []func() error{b.find, b.agree, b.configure, b.checkOwned} {
		if err := step(); err != nil {
			return StreamsAnswer{}, err
		}
	}
	b.raise()
	if err := b.follow(b.assign()); err != nil {
		return StreamsAnswer{}, err
	}
	if err := b.log.Append(b.records, committed); err != nil {
		return StreamsAnswer{}, appendError(err)
	}
	c := b.after()
	return StreamsAnswer{b.answer(c), b.configured.Missing}, nil
}

// find looks up the group and the member, and takes what the member says about itself.
func (b *streamsBeat) find() (err error) {
	joins := b.req.MemberEpoch == 0
	if b.group, err = b.streamsFor(b.req.Group, joins, &b.records); err != nil {
		return fencedBefore(b.req.MemberEpoch, err)
	}
	c := b.group
	if err := c.checkRoom(b.req.MemberID, b.req.InstanceID); joins && err != nil {
		return err
	}
	if b.req.InstanceID == nil {
		b.was, err = c.dynamicMember(b.req.MemberID, joins)
	} else {
		b.was, b.replaces, err = c.staticMemberFor(b.req.MemberID, *b.req.InstanceID, joins)
	}
	if err == nil {
		err = b.was.checkEpoch(b.req)
	}
	if err != nil {
		return err
	}
	if b.replaces != nil {
		b.records = append(append(b.records, c.memberTombstones(b.replaces.id)...),
			c.memberRecord(b.was), c.targetRecord(b.was.id, c.target[b.replaces.id]), c.currentRecord(b.was))
	}
	b.is = b.was.said(b.req, b.from)
	b.now, b.settings = *c, c.own()
	return nil
}

// streamsFor is the streams group of that id. For a member that joins it is made, in the place of
// an empty classic one if there is such.
func (m *machine) streamsFor(
	id string, joins bool, records *[]coordinator.Record,
) (*streamsGroup, error) {
	g := m.groups[id]
	if g == nil && joins {
		return newStreamsGroup(m, &Group{id: id}), nil
	}
	if c := m.streams(id); c != nil {
		return c, nil
	}
	if old := m.classic(id); old != nil && joins && old.isEmpty() {
		*records = append(*records, old.tombstones()...)
		return newStreamsGroup(m, &Group{id: id}), nil
	}
	return nil, refusal{kerr.GroupIDNotFound, fmt.Sprintf("there is no streams group %q", id)}
}

// checkRoom is why a member may not join with regard to group.streams.max.size.
func (c *streamsGroup) checkRoom(id string, instanceID *string) error {
	isBack := instanceID != nil && c.static[*instanceID] != ""
	if limit := c.config().MaxSize; !isBack && len(c.members) >= limit && c.members[id] == nil {
		return refusal{kerr.GroupMaxSizeReached, fmt.Sprintf("the group has its %d members", limit)}
	}
	return nil
}

// dynamicMember is the member of that id; a new one if it joins.
func (c *streamsGroup) dynamicMember(id string, joins bool) (*streamsMember, error) {
	switch mb := c.members[id]; {
	case mb != nil:
		return mb, nil
	case joins:
		return newStreamsMember(id), nil
	}
	return nil, refusal{
		kerr.UnknownMemberID, fmt.Sprintf("%s is not a member of group %s", id, c.group.id),
	}
}

// staticMemberFor is the member of an instance id. One that joins takes the place of the one before
// it, which must have left. A member may join again under its own id: its answer was lost, or it was
// fenced. Kafka refuses that, and the client ends.
func (c *streamsGroup) staticMemberFor(
	id, instanceID string, joins bool,
) (mb, replaces *streamsMember, err error) {
	old := c.members[c.static[instanceID]]
	switch {
	case old == nil && joins:
		mb, err = c.dynamicMember(id, true)
		return mb, nil, err
	case old == nil:
		return nil, nil, refusal{
			kerr.UnknownMemberID, fmt.Sprintf("instance id %s is unknown", instanceID),
		}
	case joins && old.Epoch == leaveStaticEpoch:
		return old.as(id), old, nil
	case joins && old.id != id:
		return nil, nil, refusal{kerr.UnreleasedInstanceID, fmt.Sprintf(
			"instance id %s is that of member %s, which has not left", instanceID, old.id,
		)}
	case old.id != id:
		return nil, nil, refusal{kerr.FencedInstanceID, fmt.Sprintf(
			"instance id %s is that of member %s now", instanceID, old.id,
		)}
	}
	return old, nil, nil
}

// checkEpoch is why a member is fenced that comes with another epoch than its own; see checkEpoch
// of consumers. A member that has not heard of its new epoch may name a task as a copy that is
// active in it now. Kafka fences it, and it gives up all its tasks.
func (mb *streamsMember) checkEpoch(req *kmsg.StreamsGroupHeartbeatRequest) error {
	return checkEpoch(req.MemberEpoch, mb.Epoch, mb.previousEpoch, func() bool {
		owned := ownedTasks(req)
		return owned != nil && mb.MayFollow(owned)
	})
}

// ownedTasks are those that a member says that it has; nil: it does not say.
func ownedTasks(req *kmsg.StreamsGroupHeartbeatRequest) *streams.Tasks {
	if req.ActiveTasks == nil {
		return nil
	}
	owned := streams.TasksOf(req.ActiveTasks, req.StandbyTasks, req.WarmupTasks)
	return &owned
}

// agree makes the topology of the first member the group's. Other members must have the same one,
// or an older one, of which the answer tells them.
func (b *streamsBeat) agree() error {
	b.topology = b.group.topology
	if b.req.Topology == nil {
		if b.topology == nil {
			return refusal{kerr.UnknownServerError, "the group has no topology"}
		}
		return nil
	}
	if slices.ContainsFunc(b.req.Topology.Subtopologies, hasRegex) {
		return invalid("a topology cannot name topics by a regular expression yet")
	}
	said, err := streams.TopologyOf(b.req.Topology)
	if err != nil {
		return refusal{kerr.StreamsInvalidTopology, err.Error()}
	}
	switch {
	case b.topology == nil:
		b.topology = said
		b.records = append(b.records, b.group.topologyRecord(said))
	case said.Epoch >= b.topology.Epoch && !said.Equal(b.topology):
		return invalid("the group runs another topology, and cannot change to a new one yet")
	}
	return nil
}

func hasRegex(s kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) bool {
	return len(s.SourceTopicRegex) > 0
}

// configure looks which topics there are, if that may have changed.
func (b *streamsBeat) configure() error {
	c := b.group
	if b.configured = c.configured; b.configured != nil && c.checkedAt == b.coordinator.topicsAt &&
		c.topology == b.topology {
		return nil
	}
	image := c.image()
	b.now.metadataHash = hashTopics(b.topology.Topics(), image)
	configured, err := streams.Configure(b.topology, func(topic string) int32 {
		if t := image.Topic(topic); t != nil {
			return int32(len(t.Partitions))
		}
		return 0
	})
	if err != nil {
		return refusal{kerr.StreamsInvalidTopology, err.Error()}
	}
	b.configured, b.now.validatedEpoch = configured, -1
	if configured.Problem == nil {
		b.now.validatedEpoch = b.topology.Epoch
		b.hasLostTargets = c.epoch == c.assignmentEpoch && c.targetTasks() < configured.NumTasks()
	}
	return nil
}

// targetTasks is how many tasks a member is to run.
func (c *streamsGroup) targetTasks() int {
	all := streams.TaskSet{}
	for _, target := range c.target { // order: a set
		maps.Copy(all, target[streams.Active])
	}
	return len(all)
}

// checkOwned refuses tasks that the topology does not have.
func (b *streamsBeat) checkOwned() error {
	owned := ownedTasks(b.req)
	if b.configured.Problem != nil || owned == nil {
		return nil
	}
	for _, set := range owned {
		for _, t := range set.Sorted() {
			if !b.configured.Has(t) {
				return invalid("there is no task %s_%d", t.Subtopology, t.Partition)
			}
		}
	}
	return nil
}

// raise stores what the member says about itself, and raises the group's epoch if an assignment is
// due. As in Kafka, a static member that changes what does not matter to the assignment does not
// cause one.
func (b *streamsBeat) raise() {
	c := b.group
	isNew := b.replaces == nil && c.members[b.is.id] == nil
	isNews := isNew || !b.is.sameMetadata(b.was)
	if isNews {
		b.records = append(b.records, c.memberRecord(b.is))
	}
	b.now.settings = b.settings.counting()
	b.news.isNew = isNew
	why := firstReason(0, isNew, event.ReasonJoined)
	why = firstReason(why, isNews && b.is.instanceID == nil || b.is.matters(b.was), event.ReasonSubscription)
	why = firstReason(why, b.now.metadataHash != c.metadataHash || b.now.validatedEpoch != c.validatedEpoch, event.ReasonTopics)
	why = firstReason(why, !slices.Equal(b.now.settings, c.settings), event.ReasonSettings)
	why = firstReason(why, b.hasLostTargets, event.ReasonLostAssignment)
	if b.news.bumped = why; why != 0 {
		b.now.epoch++
		b.records = append(b.records, b.now.epochRecord())
	}
}

// assign computes the target assignment if one is due and may be made now. It returns the target's
// epoch and the member's tasks.
func (b *streamsBeat) assign() (epoch int32, target streams.Tasks) {
	c := b.group
	wall := b.log.Loop().Now()
	if c.isEmpty() && b.settings.InitialDelay > 0 {
		b.now.delayedUntil = wall.Add(b.settings.InitialDelay)
	}
	if wall < b.now.delayedUntil {
		b.delayed = "a new group waits for more members (streams.initial.rebalance.delay.ms)"
		return c.assignmentEpoch, streams.NoTasks()
	}
	if c.assignmentEpoch >= b.now.epoch {
		return c.assignmentEpoch, b.oldTarget(b.is.id)
	}
	if !b.mayAssign(c.assignedAt, b.settings.Timing) {
		b.delayed = "the last assignment is too recent (streams.assignment.interval.ms)"
		return c.assignmentEpoch, b.oldTarget(b.is.id)
	}
	targets := b.share()
	b.news.assigned = true
	for _, id := range sortedKeys(targets) {
		old, had := c.target[id]
		if b.replaces != nil && id == b.is.id {
			old, had = b.oldTarget(id), true // find has stored it
		}
		if target := targets[id]; !had || !old.SameTasks(&target) {
			b.records = append(b.records, c.targetRecord(id, target))
		}
	}
	b.records = append(b.records, c.targetMetadataRecord(b.now.epoch, b.machine.now()))
	return b.now.epoch, targets[b.is.id]
}

// oldTarget returns a member's target until now. A member that takes a static member's place takes
// its target.
func (b *streamsBeat) oldTarget(id string) streams.Tasks {
	if b.replaces != nil && id == b.is.id {
		id = b.replaces.id
	}
	if target, ok := b.group.target[id]; ok {
		return target
	}
	return streams.NoTasks()
}

// share assigns the tasks to the members as they will be. While topics are missing, no member gets
// a task.
func (b *streamsBeat) share() map[string]streams.Tasks {
	members := b.members()
	if b.configured.Problem != nil {
		targets := make(map[string]streams.Tasks, len(members))
		for _, mb := range members {
			targets[mb.id] = streams.NoTasks()
		}
		return targets
	}
	runners := make([]streams.Runner, len(members))
	for i, mb := range members {
		runners[i] = streams.Runner{
			ID: mb.id, Process: mb.processID, Has: mb.Assigned, Offsets: b.offsetsOf(mb.id).byTask(),
		}
	}
	return streams.Sticky(b.configured, runners, b.settings.Standbys)
}

// members are those of the group by id, with the member as it is now.
func (b *streamsBeat) members() (members []*streamsMember) {
	for id, mb := range b.group.members { // order: sorted below
		if id != b.is.id && (b.replaces == nil || id != b.replaces.id) {
			members = append(members, mb)
		}
	}
	members = append(members, b.is)
	slices.SortFunc(members, compareStreamsMembers)
	return members
}

// offsetsOf is what a member has said last about its tasks' state.
func (b *streamsBeat) offsetsOf(id string) taskOffsets {
	o := b.group.offsets[id]
	if id == b.is.id && b.req.TaskOffsets != nil {
		o.has = b.req.TaskOffsets
	}
	if id == b.is.id && b.req.TaskEndOffsets != nil {
		o.end = b.req.TaskEndOffsets
	}
	return o
}

// follow moves the member a step towards its target.
func (b *streamsBeat) follow(epoch int32, target streams.Tasks) error {
	r := &streams.Reconciliation{
		From: b.is.Place, Process: b.is.processID, Epoch: epoch, Target: target, Owned: ownedTasks(b.req),
		Holders: b.holders,
	}
	next, err := r.Next()
	if err != nil {
		return refusal{kerr.FencedMemberEpoch, fmt.Sprintf(
			"member %s is in a state that is not known here and must join anew without tasks", b.is.id,
		)}
	}
	moved := b.is.at(next)
	if isBehind(b.req.MemberEpoch, b.was.Epoch) {
		moved.previousEpoch = b.is.previousEpoch
	}
	if !moved.isAt(b.is) {
		b.records = append(b.records, b.group.currentRecord(moved))
		b.is = moved
	}
	return nil
}

// holders is how many members of a process, or of any if it is empty, have a task in a role. The
// member counts in the process that it is in now: a static one may have left from another.
func (b *streamsBeat) holders(role streams.Role, process string, t streams.Task) int {
	n := b.group.holders[holding{role, process, t}]
	hasTask := b.was.Assigned[role].Has(t) || b.was.Revoking[role].Has(t)
	if process != "" && process == b.is.processID && process != b.was.processID && hasTask {
		n++
	}
	return n
}

// after does what is in no record. The group may have been made by replaying the records, and be
// another value.
func (b *streamsBeat) after() *streamsGroup {
	c := b.streams(b.req.Group)
	b.news.member, b.news.moved = b.is.id, !b.is.isAt(b.was)
	if b.replaces != nil {
		b.news.replaced = b.replaces.id
	}
	c.report().beat(b.news, c.epoch, len(c.members), &c.stableEpoch, c.isSettled)
	offsets := b.offsetsOf(b.is.id)
	c.checkedAt, c.configured, c.delayedUntil = b.coordinator.topicsAt, b.configured,
		b.now.delayedUntil
	if offsets.has != nil || offsets.end != nil {
		c.offsets[b.is.id] = offsets
	}
	c.heard(b.is.id)
	if !b.is.isAt(b.was) {
		stopAll(c.timers.of(b.is.id).rebalance)
		if b.is.State == streams.Unrevoked {
			c.expectRevocation(b.is)
		}
	}
	if b.req.ShutdownApplication && c.shutdownBy == "" {
		c.shutdownBy = b.is.id
	}
	isMoved := !b.is.Assigned.Equal(&b.was.Assigned)
	if !b.is.sameEndpoint(b.was) || isMoved && b.is.endpoint != nil {
		c.endpoints++
	}
	return c
}
