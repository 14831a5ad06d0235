package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/streams"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// application is threads of one streams group, some of them static, that lose answers, are slow, go
// silent and come back, and what must be true of it.
type application struct {
	*rapid.T
	w        *world
	threads  []*modelledThread
	names    int
	lives    byte // of topic counts
	standbys int
}

// modelledThread is a thread that may have a heartbeat under way. As Kafka's client, it names its
// tasks when they have changed since it did so last, or when an answer has not come.
type modelledThread struct {
	*thread
	name   string
	flying *call[StreamsAnswer]
	sent   *streams.Tasks // nil: it is to say what it has
	idle   bool           // it is in no group

	isUnanswered bool // no heartbeat has succeeded after its last report of tasks
}

func newApplication(t *rapid.T, tb testing.TB) *application {
	m := &application{T: t, lives: 1}
	m.w = newStreamsWorld(tb)
	old := m.w.cfg.Streams.Settings("g")
	m.w.cfg.Streams = Streams{MaxSize: 4, Settings: func(string) StreamsSettings {
		old.Standbys = m.standbys
		return old
	}}
	m.w.reload()
	m.w.setTopic("lines", 4)
	m.w.setTopic("counts", 4)
	for i := range 5 {
		c := &modelledThread{
			thread: m.w.thread("", fmt.Sprint("P", i/2)), name: fmt.Sprint("c", i), idle: true,
		}
		if i%2 == 1 {
			c.instance = kmsg.StringPtr(c.name)
		}
		m.threads = append(m.threads, c)
	}
	return m
}

func (m *application) any() *modelledThread {
	return rapid.SampledFrom(m.threads).Draw(m.T, "thread")
}

// forget is a thread that runs nothing any more.
func (c *modelledThread) forget() {
	c.epoch, c.has, c.told, c.sent = 0, streams.NoTasks(), streams.NoTasks(), nil
}

func (m *application) send(c *modelledThread) {
	if c.idle {
		m.names++
		c.forget()
		c.id, c.idle = fmt.Sprint(c.name, ".", m.names), false
	}
	req, has := c.request(), c.has
	if c.epoch > 0 && c.sent != nil && c.sent.SameTasks(&has) {
		req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = nil, nil, nil
	}
	if c.epoch > 0 {
		c.sent = &has
	} else {
		req.RebalanceTimeoutMillis = 300_000 // as Kafka's default: longer than finish waits
	}
	c.isUnanswered = c.isUnanswered || req.ActiveTasks != nil
	c.flying = &call[StreamsAnswer]{w: m.w, what: "heartbeat of " + c.id}
	m.w.machine.streamsHeartbeat(req, Client{"client", "/host"}, c.flying.take)
}

func (m *application) listen(c *modelledThread) {
	if c.flying == nil || c.flying.answers == 0 {
		return
	}
	resp := c.flying.answer.Response
	c.flying = nil
	switch err := kerr.ErrorForCode(resp.ErrorCode); err {
	case nil:
		c.epoch, c.isUnanswered = resp.MemberEpoch, false
		if resp.ActiveTasks != nil {
			c.told = streams.TasksOf(resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks)
		}
	case kerr.FencedMemberEpoch, kerr.UnknownMemberID:
		c.forget()
	case kerr.FencedInstanceID, kerr.UnreleasedInstanceID, kerr.GroupMaxSizeReached,
		kerr.GroupIDNotFound:
		if g := m.w.machine.streams("g"); g != nil && g.members[c.id] != nil {
			m.Fatalf("%s is a member, and ends for %v", c.id, err)
		}
		m.crashed(c) // the thread ends, and another is started
	case kerr.NotCoordinator, kerr.CoordinatorNotAvailable:
		c.sent = nil
	default:
		m.Fatalf("%s: %v", c.name, err)
	}
}

// exchange is a heartbeat and its response, on which the thread does not act yet.
func (m *application) exchange(c *modelledThread) {
	m.w.pass(time.Second)
	if c.flying == nil {
		m.send(c)
		m.w.pass(0)
	}
	m.listen(c)
}

// talk is a heartbeat and its answer, after which the thread does as it was told, or is slow.
func (m *application) talk(*rapid.T) {
	c := m.any()
	m.exchange(c)
	if rapid.IntRange(0, 3).Draw(m.T, "act") > 0 {
		m.obey(c)
	}
}

// obey starts no task after a report without a response. That report has left the task
// out, which a coordinator cannot tell from a revocation.
func (m *application) obey(c *modelledThread) {
	if c.flying != nil {
		return
	}
	next := streams.NoTasks()
	for role, tasks := range c.told {
		for task, epoch := range tasks { // order: a set
			if !c.isUnanswered || c.has[role].Has(task) {
				next[role][task] = epoch
			}
		}
	}
	c.has = next
}

// lose has the answer to a heartbeat never come.
func (m *application) lose(*rapid.T) {
	c := m.any()
	if c.flying == nil {
		m.send(c)
	}
	c.flying, c.sent = nil, nil
}

func (m *application) leave(*rapid.T) {
	c := m.any()
	if c.idle || c.epoch == 0 || c.flying != nil {
		return
	}
	req := c.request()
	req.MemberEpoch, req.Topology = leaveEpoch, nil
	if c.instance != nil && rapid.Bool().Draw(m.T, "for a while") {
		req.MemberEpoch = leaveStaticEpoch
	}
	m.w.machine.streamsHeartbeat(req, Client{"client", "/host"}, func(StreamsAnswer) {})
	m.crashed(c)
}

func (m *application) crashed(c *modelledThread) {
	c.forget()
	c.idle, c.flying = true, nil
}

func (m *application) crash(*rapid.T) { m.crashed(m.any()) }

// commit sends a thread's offset for a task, and reports whether the coordinator writes it.
func (m *application) commit(c *modelledThread, task streams.Task) bool {
	req := commitRequest(c.id, c.epoch, 5)
	req.Topics[0].Topic, req.Topics[0].TopicID = "lines", topicID("lines", 1)
	req.Topics[0].Partitions[0].Partition = task.Partition
	before := len(m.w.log)
	m.w.machine.commitOffsets(req, func(*kmsg.OffsetCommitResponse, error) {})
	return len(m.w.log) > before
}

// commitOffset commits for a task that a thread may believe to be its own. Another's must not get
// through.
func (m *application) commitOffset(*rapid.T) {
	c := m.any()
	if len(c.has[streams.Active]) == 0 {
		return
	}
	task := rapid.SampledFrom(c.has[streams.Active].Sorted()).Draw(m.T, "task")
	if !m.commit(c, task) {
		return
	}
	for id, mb := range m.w.machine.streams("g").members { // order: any fails
		if id != c.id && mb.assigned[streams.Active].Has(task) {
			m.Fatalf("%s commits in epoch %d for %v of %s", c.id, c.epoch, task, id)
		}
	}
}

func (m *application) settings(*rapid.T) {
	m.standbys = rapid.IntRange(0, 2).Draw(m.T, "standbys")
}

// alterTopic deletes a topic that the application needs, or makes it again.
func (m *application) alterTopic(*rapid.T) {
	if m.w.image.Topic("counts") != nil {
		m.w.setTopicOf("counts", m.lives, 0)
		m.lives++
	} else {
		m.w.setTopicOf("counts", m.lives, 4)
	}
}

func (m *application) pass(*rapid.T) {
	m.w.pass(rapid.SampledFrom([]time.Duration{
		0, time.Millisecond, time.Second, 3 * time.Second, 11 * time.Second, 46 * time.Second,
	}).Draw(m.T, "time"))
}

func (m *application) stick(*rapid.T)  { m.w.stuck = true }
func (m *application) refuse(*rapid.T) { m.w.refuse = kerr.CoordinatorNotAvailable }

func (m *application) heal(*rapid.T) {
	m.w.stuck, m.w.refuse = false, nil
	m.w.answer(nil)
}

func (m *application) failOver(*rapid.T) { m.w.failOver() }

func (m *application) compact(*rapid.T) {
	if !m.w.stuck {
		m.w.compact(rapid.Bool().Draw(m.T, "tombstones"))
		m.w.reload()
	}
}

// check: of those who are members, and do not know better yet, no two run a task.
func (m *application) check(*rapid.T) {
	g := m.w.machine.streams("g")
	if g == nil {
		return
	}
	for h, n := range g.holders { // order: any fails
		if h.role == streams.Active && n != 1 {
			m.Fatalf("%v has %d members", h, n)
		}
	}
	runs := map[streams.Task]*modelledThread{}
	for _, c := range m.threads {
		if c.idle || g.members[c.id] == nil {
			continue
		}
		for t := range c.has[streams.Active] { // order: any fails
			if other := runs[t]; other != nil {
				m.Fatalf("%v runs in %s and %s\n%s", t, other.id, c.id, m.w.streamsState())
			}
			runs[t] = c
		}
	}
}

// finish: when all is well, every task runs in one thread and has its copies, soon.
func (m *application) finish() {
	m.heal(nil)
	if m.w.image.Topic("counts") == nil {
		m.alterTopic(nil)
	}
	m.crashed(m.threads[4])
	m.threads = m.threads[:4]
	for _, c := range m.threads {
		c.flying, c.sent = nil, nil
	}
	for range 30 {
		m.w.pass(3 * time.Second)
		for _, c := range m.threads {
			m.send(c)
			m.w.pass(0)
			m.listen(c)
			m.obey(c)
			m.check(nil)
		}
	}
	g := m.w.machine.streams("g")
	if g == nil || g.stateName() != "Stable" || len(g.members) != len(m.threads) {
		m.Fatalf("the group has not settled:\n%s", m.w.streamsState())
	}
	var active, copies []int32
	for _, c := range m.threads {
		for _, t := range c.has[streams.Active].Sorted() {
			active = append(active, t.Partition)
		}
		for _, t := range c.has[streams.Standby].Sorted() {
			copies = append(copies, t.Partition)
		}
	}
	slices.Sort(active)
	if !slices.Equal(active, []int32{0, 1, 2, 3}) || len(copies) != 4*min(m.standbys, 1) {
		m.Fatalf("tasks %v run, with the copies %v\n%s", active, copies, m.w.streamsState())
	}
	m.w.expectSameStreamsAfterLoading()
}

func TestStreamsGroupKeepsItsPromisesWhateverItsMembersDo(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		m := newApplication(r, t)
		r.Repeat(map[string]func(*rapid.T){
			"talk": m.talk, "talk more": m.talk, "talk and talk": m.talk, "talk and talk more": m.talk,
			"talk and talk and talk": m.talk, "talk on": m.talk, "lose": m.lose, "leave": m.leave,
			"crash": m.crash, "settings": m.settings, "commit": m.commitOffset, "topic": m.alterTopic,
			"pass": m.pass, "stick": m.stick, "refuse": m.refuse, "heal": m.heal, "heal more": m.heal,
			"fail over": m.failOver, "compact": m.compact, "": m.check,
		})
		m.finish()
	})
}

func TestSlowThreadHearsThatItHasLostTasksItNeverStarted(t *testing.T) {
	for _, reportsTasks := range []bool{true, false} { // in the heartbeat without a response
		m := newApplication(nil, t)
		slow := m.threads[0]
		m.exchange(slow)
		if !reportsTasks {
			m.exchange(slow)
		}
		if slow.told.IsEmpty() {
			t.Fatal("the only thread has got no task")
		}
		m.alterTopic(nil) // no task can run
		m.w.pass(time.Second)
		m.send(slow)
		slow.flying, slow.sent = nil, nil
		if m.exchange(slow); slow.epoch == 0 || !slow.told.IsEmpty() {
			t.Errorf("reports tasks: %t; the thread will start %v", reportsTasks, slow.told)
		}
	}
}

// A real client may do what obey leaves out. The task then runs twice, but the old epoch is fenced.
func TestThreadThatStartsAReleasedTaskIsFenced(t *testing.T) {
	m := newApplication(nil, t)
	late, owner := m.threads[4], m.threads[0]
	m.exchange(late) // it gets all tasks, and starts none yet
	m.exchange(owner)
	m.send(late) // the response is lost
	m.w.pass(0)
	m.exchange(owner)
	late.has, owner.has = late.told, owner.told
	if !late.has.Intersects(&owner.has) {
		t.Fatalf("no task runs twice:\n%s", m.w.streamsState())
	}

	for _, c := range []*modelledThread{late, owner} {
		task := owner.has[streams.Active].Sorted()[0]
		if isWritten := m.commit(c, task); isWritten != (c == owner) {
			t.Errorf("the commit of %s is written: %t", c.id, isWritten)
		}
	}
	if err := late.beat(); err != kerr.FencedMemberEpoch {
		t.Errorf("the late thread's next heartbeat gets %v", err)
	}
}
