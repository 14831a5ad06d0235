package group

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/streams"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// thread is a client of a streams group, of group g.
type thread struct {
	*world
	id, process string
	instance    *string
	epoch       int32
	has         streams.Tasks // that it runs
	told        streams.Tasks // that it is to run
	status      []int8
	topology    *kmsg.StreamsGroupHeartbeatRequestTopology
	create      []streams.InternalTopic
}

func (w *world) thread(id, process string) *thread {
	return &thread{
		world: w, id: id, process: process, has: streams.NoTasks(), told: streams.NoTasks(),
		topology: counting(),
	}
}

// counting is a topology with one subtopology that reads "lines" and keeps a state in "counts".
func counting() *kmsg.StreamsGroupHeartbeatRequestTopology {
	return &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []streams.Subtopology{{
		SubtopologyID: "0", SourceTopics: []string{"lines"},
		StateChangelogTopics: []kmsg.TopicInfo{{Topic: "counts"}},
	}}}
}

func (c *thread) request() *kmsg.StreamsGroupHeartbeatRequest {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.MemberEpoch, req.InstanceID = 1, "g", c.id, c.epoch,
		c.instance
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = c.has[streams.Active].IDs(),
		c.has[streams.Standby].IDs(), c.has[streams.Warmup].IDs()
	if c.epoch == 0 {
		req.RebalanceTimeoutMillis, req.ProcessID, req.Topology = 10_000, &c.process, c.topology
		req.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: c.id, Port: 1}
	}
	return req
}

func (c *thread) send(req *kmsg.StreamsGroupHeartbeatRequest) *kmsg.StreamsGroupHeartbeatResponse {
	c.Helper()
	answer := &call[StreamsAnswer]{w: c.world, what: "heartbeat of " + c.id}
	if err := checkStreamsHeartbeat(req); err != nil {
		answer.answer = streamsError(err)
	} else {
		c.machine.streamsHeartbeat(req, Client{"client", "/host"}, answer.take)
		c.create = answer.now().Create
	}
	if resp := answer.answer.Response; resp.Status == nil { // Kafka never sends null
		c.Fatalf("%s: Status is null in a response with error %d", answer.what, resp.ErrorCode)
	}
	return answer.answer.Response
}

// beat is a heartbeat, after which the client runs what it was told to.
func (c *thread) beat() error {
	c.Helper()
	resp := c.send(c.request())
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return err
	}
	c.epoch = resp.MemberEpoch
	if resp.ActiveTasks != nil {
		c.told = streams.TasksOf(resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks)
	}
	c.status = nil
	for _, s := range resp.Status {
		c.status = append(c.status, s.StatusCode)
	}
	c.has = c.told
	return nil
}

func (c *thread) leave(epoch int32) error {
	req := c.request()
	req.MemberEpoch, req.Topology = epoch, nil
	return kerr.ErrorForCode(c.send(req).ErrorCode)
}

// settle lets all send heartbeats until nothing changes any more.
func (w *world) settleThreads(all ...*thread) {
	w.Helper()
	for range 4 {
		w.pass(time.Second)
		for _, c := range all {
			w.fails(c.id, c.beat(), nil)
		}
	}
}

func (w *world) expectTasks(want map[*thread]string) {
	w.Helper()
	for c, tasks := range want { // order: each is on its own
		if got := taskNames(c.has); got != tasks {
			w.Errorf("%s runs %q, want %q", c.id, got, tasks)
		}
	}
}

// taskNames are the active tasks, and the copies after a slash.
func taskNames(tasks streams.Tasks) string {
	var names []string
	for _, t := range tasks[streams.Active].Sorted() {
		names = append(names, fmt.Sprint(t.Partition))
	}
	if len(tasks[streams.Standby]) > 0 {
		names = append(names, "/")
	}
	for _, t := range tasks[streams.Standby].Sorted() {
		names = append(names, fmt.Sprint(t.Partition))
	}
	return strings.Join(names, " ")
}

func newStreamsWorld(t testing.TB, change ...func(*StreamsSettings)) *world {
	return newWorld(t, func(c *Config) {
		settings := StreamsSettings{Timing: c.Timing(""), TaskOffsetInterval: time.Minute}
		for _, f := range change {
			f(&settings)
		}
		c.Streams = Streams{MaxSize: 3, Settings: func(string) StreamsSettings { return settings }}
	})
}

func (w *world) streamsState() string {
	w.Helper()
	c := w.machine.streams("g")
	if c == nil {
		w.Fatal("there is no such streams group")
	}
	var b strings.Builder
	fmt.Fprintf(&b, "epoch %d hash %d valid %d %v, assigned %d at %d, topology %x\n",
		c.epoch, c.metadataHash, c.validatedEpoch, c.settings, c.assignmentEpoch, c.assignedAt,
		c.topology.AppendTo(nil))
	for _, id := range sortedKeys(c.members) {
		mb := c.members[id]
		fmt.Fprintf(&b, "%s: after %d %+v target %v, %v %v %+v\n",
			id, mb.previousEpoch, placeOf(mb), c.target[id], mb.client, mb.meta.processID, *mb.meta.endpoint)
	}
	return b.String()
}

func (w *world) expectSameStreamsAfterLoading() {
	w.Helper()
	want := w.streamsState()
	for _, compacted := range []string{"no", "with tombstones", "without tombstones"} {
		if compacted != "no" {
			w.compact(compacted == "with tombstones")
		}
		w.reload()
		if got := w.streamsState(); got != want {
			w.Errorf("compacted: %s; got\n%swant\n%s", compacted, got, want)
		}
	}
}

func TestMembersOfAStreamsGroupShareItsTasks(t *testing.T) {
	w := newStreamsWorld(t, func(s *StreamsSettings) { s.Standbys = 1 })
	a := w.thread("a", "A")
	w.fails("a", a.beat(), nil)
	if w.machine.streams("g").stateName() != "NotReady" || fmt.Sprint(a.status) != "[1]" ||
		len(a.create) != 0 {
		t.Errorf("without its input: %v, to create %v", a.status, a.create)
	}
	w.setTopic("lines", 4)
	w.fails("a", a.beat(), nil)
	if fmt.Sprint(a.status) != "[5 3]" || len(a.create) != 1 || a.create[0].Name != "counts" ||
		a.create[0].Partitions != 4 {
		t.Errorf("without its changelog: %v, to create %v", a.status, a.create)
	}
	w.setTopic("counts", 4)
	w.settleThreads(a)
	w.expectTasks(map[*thread]string{a: "0 1 2 3"})
	b := w.thread("b", "B")
	w.fails("b", b.beat(), nil)
	w.expectTasks(map[*thread]string{b: "/ 0 1"}) // a runs the others yet
	w.settleThreads(a, b)
	w.expectTasks(map[*thread]string{a: "0 1 / 2 3", b: "2 3 / 0 1"})
	if name := w.machine.streams("g").stateName(); name != "Stable" {
		t.Errorf("the group is %s", name)
	}
	w.expectSameStreamsAfterLoading()
	w.fails("b leaves", b.leave(leaveEpoch), nil)
	w.settleThreads(a)
	w.expectTasks(map[*thread]string{a: "0 1 2 3"})
	w.pass(time.Minute)
	if name := w.machine.streams("g").stateName(); name != "Empty" {
		t.Errorf("a is silent, and the group is %s", name)
	}
	w.fails("a", a.beat(), kerr.UnknownMemberID)
}

func TestANewStreamsGroupWaitsForMoreMembers(t *testing.T) {
	w := newStreamsWorld(t, func(s *StreamsSettings) { s.InitialDelay = 3 * time.Second })
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a, b := w.thread("a", "A"), w.thread("b", "B")
	w.fails("a", a.beat(), nil)
	w.pass(time.Second)
	w.fails("b", b.beat(), nil)
	w.expectTasks(map[*thread]string{a: "", b: ""})
	if fmt.Sprint(a.status) != "[5]" {
		t.Errorf("status %v", a.status)
	}
	w.pass(3 * time.Second)
	w.fails("a", a.beat(), nil)
	w.fails("b", b.beat(), nil)
	w.expectTasks(map[*thread]string{a: "0", b: "1"})
}

func TestAStaticThreadKeepsItsTasks(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a, b := w.thread("a", "A"), w.thread("b", "B")
	a.instance = kmsg.StringPtr("i")
	w.settleThreads(a, b)
	epoch := b.epoch
	usurper := w.thread("u", "U")
	usurper.instance = a.instance
	w.fails("another with the same instance id", usurper.beat(), kerr.UnreleasedInstanceID)
	w.fails("a leaves for a while", a.leave(leaveStaticEpoch), nil)
	w.expectSameStreamsAfterLoading()
	again := w.thread("a2", "A")
	again.instance = a.instance
	w.fails("a is back", again.beat(), nil)
	w.settleThreads(again, b)
	w.expectTasks(map[*thread]string{again: "0", b: "1"})
	if b.epoch != epoch {
		t.Errorf("b went from epoch %d to %d", epoch, b.epoch)
	}
	w.fails("the old a", a.beat(), kerr.FencedInstanceID)
	w.expectSameStreamsAfterLoading()
}

// An answer that takes tasks away or gives some of those that are due may be lost. The next one says
// the same.
func TestThreadsHearAgainWhatTheyMissed(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 6)
	w.setTopic("counts", 6)
	a, b, c := w.thread("a", "A"), w.thread("b", "B"), w.thread("c", "C")
	w.settleThreads(a)
	w.fails("b", b.beat(), nil)
	a.send(a.request()) // its answer is lost
	w.fails("a", a.beat(), nil)
	w.expectTasks(map[*thread]string{a: "0 1 2"})
	w.settleThreads(a, b)
	w.expectTasks(map[*thread]string{b: "3 4 5"})

	w.fails("c", c.beat(), nil)
	w.fails("a, which is to give up 2", a.beat(), nil)
	w.fails("a, which has done so", a.beat(), nil)
	c.send(c.request()) // its answer is lost
	w.fails("c, for which b still has 5", c.beat(), nil)
	w.expectTasks(map[*thread]string{a: "0 1", b: "3 4 5", c: "2"})
}

// While a follower of the group's partition is slow, every answer may say COORDINATOR_NOT_AVAILABLE.
func TestAThreadMayMissSeveralAnswers(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 4)
	w.setTopic("counts", 4)
	a, b := w.thread("a", "A"), w.thread("b", "B")
	w.settleThreads(a)
	for n := 5; n < 8; n++ { // each time it gets one more task, and a new epoch
		w.setTopic("lines", n)
		w.setTopic("counts", n)
		w.pass(time.Second)
		a.send(a.request())
	}
	w.fails("b", b.beat(), nil)
	a.send(a.request()) // it is to give some up
	w.settleThreads(a, b)
	w.expectTasks(map[*thread]string{a: "0 1 2 3", b: "4 5 6"})
	w.expectSameStreamsAfterLoading()
}

// A consumer of a quiet topic may have committed long before its group lost its last member.
func TestOffsetsOfAStreamsGroupStayForTheRetention(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 1)
	w.setTopic("counts", 1)
	a := w.thread("a", "A")
	w.settleThreads(a)
	req := commitRequest("a", a.epoch, 5)
	req.Topics[0].Topic, req.Topics[0].TopicID = "lines", topicID("lines", 1)
	w.fails("commit", w.commitOffset(req), nil)
	for range 24 * 60 * 2 {
		w.pass(30 * time.Second)
		w.fails("a", a.beat(), nil)
	}
	w.fails("a leaves", a.leave(leaveEpoch), nil)
	w.pass(3 * 24 * time.Hour)
	w.failOver()
	w.pass(84 * time.Hour)
	if w.machine.groups["g"] == nil {
		t.Error("the group's offsets have expired")
	}
	w.pass(25 * time.Hour)
	if w.machine.groups["g"] != nil {
		t.Error("the group is there yet")
	}
}

// A static thread that is fenced, or has not heard that it is in the group, joins again as itself.
func TestAStaticThreadJoinsAgain(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a := w.thread("a", "A")
	a.instance = kmsg.StringPtr("i")
	a.send(a.request()) // its answer is lost
	w.fails("a", a.beat(), nil)
	w.expectTasks(map[*thread]string{a: "0 1"})
	a.epoch++
	w.fails("a, in a wrong epoch", a.beat(), kerr.FencedMemberEpoch)
	a.epoch, a.has = 0, streams.NoTasks()
	w.fails("a, once more", a.beat(), nil)
	w.expectTasks(map[*thread]string{a: "0 1"})
	w.expectSameStreamsAfterLoading()
}

// A static thread may come back in another process, which has another id.
func TestAStaticThreadIsPromotedInANewProcess(t *testing.T) {
	w := newStreamsWorld(t, func(s *StreamsSettings) { s.Standbys = 1 })
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a, b := w.thread("a", "A"), w.thread("b", "B")
	a.instance = kmsg.StringPtr("i")
	w.settleThreads(a, b)
	w.expectTasks(map[*thread]string{a: "0 / 1", b: "1 / 0"})
	w.fails("a leaves for a while", a.leave(leaveStaticEpoch), nil)
	w.fails("b leaves", b.leave(leaveEpoch), nil)
	w.pass(2 * time.Second)
	again := w.thread("a2", "A2")
	again.instance = a.instance
	w.fails("a is back", again.beat(), nil)
	w.expectTasks(map[*thread]string{again: "0 1"})
}

// A copy becomes the active task, and the answer that says so is lost. The member still names the
// copy, with the epoch before.
func TestAPromotionIsToldAgain(t *testing.T) {
	w := newStreamsWorld(t, func(s *StreamsSettings) { s.Standbys = 1 })
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a, b := w.thread("a", "A"), w.thread("b", "B")
	w.settleThreads(a, b)
	w.expectTasks(map[*thread]string{a: "0 / 1", b: "1 / 0"})
	w.fails("b leaves", b.leave(leaveEpoch), nil)
	a.send(a.request()) // its answer is lost
	w.fails("a", a.beat(), nil)
	w.expectTasks(map[*thread]string{a: "0 1"})
}

func TestStreamsHeartbeatsThatAreRefused(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 1)
	w.setTopic("counts", 1)
	a := w.thread("a", "A")
	a.epoch = 3
	w.fails("no group", a.beat(), kerr.UnknownMemberID)
	a.epoch = 0
	w.settleThreads(a)
	a.has = streams.NoTasks()
	a.has[streams.Active][streams.Task{Subtopology: "0", Partition: 7}] = 0
	w.fails("no such task", a.beat(), kerr.InvalidRequest)
	a.has, a.epoch = a.told, a.epoch+1
	w.fails("an epoch that is not there yet", a.beat(), kerr.FencedMemberEpoch)
	other := w.thread("b", "B")
	other.topology.Subtopologies[0].SourceTopics = []string{"counts"}
	w.fails("another topology", other.beat(), kerr.InvalidRequest)
	w.fails("a consumer", w.native("c", "t").beat(true), kerr.GroupIDNotFound)
	w.code("a classic member", w.join("").now().ErrorCode, kerr.InconsistentGroupProtocol)
	for i := range 3 {
		c := w.thread(fmt.Sprint("m", i), "M")
		want := (*kerr.Error)(nil)
		if i == 2 {
			want = kerr.GroupMaxSizeReached
		}
		w.fails(c.id, c.beat(), want)
	}
}

// An application commits with the epoch that it knows, for what it has run since then.
func TestCommitsOfAStreamsGroup(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a := w.thread("a", "A")
	w.settleThreads(a)
	since := a.epoch
	b := w.thread("b", "B")
	w.fails("b", b.beat(), nil)
	w.settleThreads(a, b)
	commit := func(who string, partition, epoch int32) error {
		req := commitRequest(who, epoch, 5)
		req.Topics[0].Topic, req.Topics[0].TopicID = "lines", topicID("lines", 1)
		req.Topics[0].Partitions[0].Partition = partition
		return w.commitOffset(req)
	}
	w.fails("a, in its epoch", commit("a", 0, a.epoch), nil)
	w.fails("a, late, what it has kept", commit("a", 0, since), nil)
	w.fails("a, late, what is b's", commit("a", 1, since), kerr.StaleMemberEpoch)
	w.fails("b, before it had it", commit("b", 1, since), kerr.StaleMemberEpoch)
	w.fails("nobody", commit("c", 0, a.epoch), kerr.UnknownMemberID)
	w.fails("b leaves", b.leave(leaveEpoch), nil)
	w.fails("b, afterwards", commit("b", 1, b.epoch), kerr.UnknownMemberID)
}

func TestEndpointsTellWhereTheStateIs(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a, b := w.thread("a", "A"), w.thread("b", "B")
	w.settleThreads(a, b)
	req := a.request()
	req.EndpointInformationEpoch = -1
	resp := a.send(req)
	var got []string
	for _, e := range resp.PartitionsByUserEndpoint {
		got = append(got, fmt.Sprint(
			e.UserEndpoint.Host, e.ActivePartitions[0].Topic, e.ActivePartitions[0].Partitions,
		))
	}
	if strings.Join(got, " ") != "alines[0] blines[1]" {
		t.Errorf("endpoints: %v", got)
	}
	req.EndpointInformationEpoch = resp.EndpointInformationEpoch
	if resp := a.send(req); resp.PartitionsByUserEndpoint != nil {
		t.Error("what the member knows is told again")
	}
}

// The next coordinator counts changes of endpoints anew, and may come to where a member was.
func TestEndpointsAreToldAfterAFailover(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a, b := w.thread("a", "A"), w.thread("b", "B")
	w.settleThreads(a, b)
	known := a.send(a.request()).EndpointInformationEpoch
	w.failOver()
	for port := range known {
		req := b.request()
		req.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "b", Port: uint16(port) + 2}
		b.send(req)
	}
	req := a.request()
	req.EndpointInformationEpoch = known
	if a.send(req).PartitionsByUserEndpoint == nil {
		t.Errorf("a is not told where b is now, since it knows epoch %d", known)
	}
}

func TestARemovedMemberShutsDownOnlyARunningApplication(t *testing.T) {
	w := streamsWorld(t)
	fail := func() {
		removed := w.thread("removed", "p")
		removed.epoch = leaveEpoch
		req := removed.request()
		req.ShutdownApplication = true
		w.code("leave", removed.send(req).ErrorCode, kerr.UnknownMemberID)
	}
	a, b := w.thread("a", "p"), w.thread("b", "p")
	w.settleThreads(a)
	fail()
	w.fails("a", a.beat(), nil)
	if len(a.status) != 1 || a.status[0] != streams.ShutdownApplication {
		t.Errorf("the running member has the status %v", a.status)
	}
	w.fails("a", a.leave(leaveEpoch), nil)
	fail()
	if w.settleThreads(b); len(b.status) > 0 {
		t.Errorf("a member of the next start has the status %v", b.status)
	}
}

func TestStreamsGroupKeepsNoUnknownTaggedFields(t *testing.T) {
	w := newStreamsWorld(t)
	a := w.thread("a", "p")
	var tags kmsg.Tags
	tags.Set(100, []byte("padding"))
	s := &a.topology.Subtopologies[0]
	s.UnknownTags = tags
	s.StateChangelogTopics[0].UnknownTags = tags
	s.StateChangelogTopics[0].Configs = []kmsg.TopicInfoConfig{{Key: "k", UnknownTags: tags}}
	s.CopartitionGroups = []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{
		{SourceTopics: []int16{0}, UnknownTags: tags},
	}
	req := a.request()
	req.TaskOffsets = []kmsg.TaskOffset{{SubtopologyID: "0", UnknownTags: tags}}
	req.TaskEndOffsets = req.TaskOffsets
	w.fails("the join", kerr.ErrorForCode(a.send(req).ErrorCode), nil)

	c := w.machine.streams("g")
	if strings.Contains(string(c.topology.AppendTo(nil)), "padding") {
		t.Error("the topology has a tagged field")
	}
	if o := c.offsets["a"]; o.has[0].UnknownTags.Len()+o.end[0].UnknownTags.Len() > 0 {
		t.Error("the task offsets have a tagged field")
	}
}
