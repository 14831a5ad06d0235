package client

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ThreadNode is the node of the first thread in the virtual world; the others are below it.
const ThreadNode = LiveNode - 1

// threads are the members of a streams group (KIP-1071). They run no tasks, but tell the coordinator
// which ones they have, as a Kafka Streams application does, and come and go.
type threads struct {
	each []*thread
}

// thread is one member; two are of one process.
type thread struct {
	*Client
	heartbeater
	protocol streamsProtocol
	number   int
	churn    *rand.Rand
	assigned []coordlog.Unit                 // its tasks, in all roles
	tasks    [schedule.StreamsTasks]heldTask // the active ones that read the repartition topic
	over     bool                            // no more troubles

	revoking   []coordlog.Unit // active tasks that it still runs, though assigned lacks them
	revocation revocation
	past       pastAssignments
}

// heldTask is an active task that a thread has.
type heldTask struct {
	held  bool
	since scheduler.Instant
}

const (
	threadPause   = 300 * time.Millisecond // between heartbeats
	threadTrouble = 4 * time.Second        // between troubles, at most
	// slowThreadTimeout is the rebalance timeout of threads that revoke late.
	slowThreadTimeout = time.Second
	// repartitionReader is the subtopology that reads the repartition topic.
	repartitionReader = "0"
)

func taskInput(task int) event.Partition {
	return event.Partition{Topic: schedule.StreamsInput, Index: int32(task)}
}

func newThreads(a *Clients, n int) *threads {
	s, o := &threads{}, &a.schedule.Options
	var history *check.Groups
	if a.state != nil && n > 0 {
		var inputs []event.Partition
		for i := range schedule.StreamsTasks {
			inputs = append(inputs, taskInput(i))
		}
		history = check.NewGroups(a.state, inputs)
		history.Add(schedule.StreamsGroup, o.HomeOf(schedule.StreamsGroup), check.GroupKind{Native: true})
		a.watchGroup(schedule.StreamsGroup)
	}
	for i := range n {
		name := schedule.ThreadName(i)
		t := &thread{Client: newClient(a, name, ThreadNode-int32(i)), number: i}
		t.churn, t.asking = a.world.Stream(a.schedule.Seed, "churn/"+name), true // it needs no metadata
		t.heartbeater = heartbeater{
			groupClient: &groupClient{client: t.Client, groupID: schedule.StreamsGroup, history: history},
			protocol:    &t.protocol, assignee: t, interval: threadPause, onError: t.onFenced,
		}
		t.protocol.subtopologies = threadTopology(o)
		t.revocation = newRevocation(t.groupClient, o.Cluster.ThreadRevoke, t.finishRevocation)
		t.past = newPastAssignments(t.Client, o.Cluster.ThreadStale > 0)
		if t.protocol.rebalance = time.Minute; o.Cluster.ThreadRevoke > 0 {
			t.protocol.rebalance = slowThreadTimeout
		}
		if i < o.Cluster.StaticThreads {
			t.instance = &name
		}
		if o.Cluster.ThreadState > 0 {
			t.protocol.endpoint = &userEndpoint{Host: name, Port: 80}
		}
		s.each = append(s.each, t)
	}
	return s
}

// threadTopology has a subtopology that writes its own input, so no topic of the run has to exist.
// With state that one has a changelog, and a second, stateless one reads the run's first topic.
func threadTopology(o *schedule.Options) []subtopology {
	copies := int16(min(len(schedule.BrokerIDs(&o.Cluster)), 3))
	first := subtopology{
		SubtopologyID: repartitionReader, RepartitionSinkTopics: []string{schedule.StreamsInput},
		RepartitionSourceTopics: []kmsg.TopicInfo{{
			Topic: schedule.StreamsInput, NumPartitions: schedule.StreamsTasks, ReplicationFactor: copies,
		}},
	}
	if o.Cluster.ThreadState == 0 {
		return []subtopology{first}
	}
	first.StateChangelogTopics = []kmsg.TopicInfo{{Topic: schedule.StreamsChangelog, ReplicationFactor: 1}}
	first.CopartitionGroups = []copartitionGroup{{RepartitionSourceTopics: []int16{0}}}
	second := subtopology{
		SubtopologyID: "1", SourceTopics: []string{o.Topics[0].Name},
		CopartitionGroups: []copartitionGroup{{SourceTopics: []int16{0}}},
	}
	return []subtopology{first, second}
}

type copartitionGroup = kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup

func (s *threads) start() {
	for _, t := range s.each {
		t.Loop.After(0, t.begin)
		t.troubleLater()
	}
}

func (s *threads) stop() {
	for _, t := range s.each {
		t.over = true
		t.revocation.stop()
	}
}

// unsettled says which task nobody has, or two have; empty if each has one owner.
func (s *threads) unsettled() string {
	if len(s.each) == 0 {
		return ""
	}
	owners := [schedule.StreamsTasks]string{}
	for _, t := range s.each {
		if t.state != steady || t.stalled {
			return t.Name + " is not in its streams group"
		}
		for i := range t.tasks {
			if !t.tasks[i].held {
				continue
			}
			if owners[i] != "" {
				return fmt.Sprintf("%s and %s both run task %d", owners[i], t.Name, i)
			}
			owners[i] = t.Name
		}
	}
	for i, owner := range owners {
		if owner == "" {
			return fmt.Sprintf("no member runs task %d", i)
		}
	}
	return ""
}

// begin joins as a new member, in a new process.
func (t *thread) begin() {
	t.protocol.process = fmt.Sprintf("%d-%d", t.number/2, t.lives+1)
	t.past.forget()
	t.enter()
}

func (t *thread) owned() []coordlog.Unit {
	if len(t.revoking) == 0 {
		return t.assigned
	}
	all := slices.Concat(t.assigned, t.revoking)
	slices.SortStableFunc(all, func(a, b coordlog.Unit) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

func (t *thread) disown() {
	t.revocation.cancel()
	t.assigned, t.revoking, t.tasks = nil, nil, [schedule.StreamsTasks]heldTask{}
}

func (t *thread) onFenced(err error) {
	t.revocation.onError(err)
	t.past.forget()
}

// reassign takes a new assignment. A slow thread keeps the active tasks that it lacks for a while.
func (t *thread) reassign(assignment []coordlog.Unit) {
	lost := slices.DeleteFunc(slices.Clone(t.owned()), func(u coordlog.Unit) bool {
		return u.Role != coordlog.Active || slices.ContainsFunc(assignment, func(a coordlog.Unit) bool {
			return a.Name == u.Name && a.Index == u.Index
		})
	})
	if t.assigned, t.revoking = assignment, nil; len(lost) > 0 && t.revocation.postpone() {
		t.revoking = lost
	}
}

// finishRevocation closes the tasks that the thread has kept. Its next heartbeat reports that.
func (t *thread) finishRevocation() {
	t.commit()
	t.revoking = nil
	for i := range t.tasks {
		t.tasks[i].held = t.runs(i)
	}
}

// runs reports whether a task that reads the repartition topic is active in the thread.
func (t *thread) runs(task int) bool {
	u := coordlog.Unit{Name: repartitionReader, Index: int32(task)}
	return slices.Contains(t.assigned, u) || slices.Contains(t.revoking, u)
}

// onHeartbeat takes the tasks that the thread is to run, and drops others.
func (t *thread) onHeartbeat(sent scheduler.Instant, resp heartbeatResponse, _ bool) {
	if resp.assigns {
		t.reassign(resp.assignment)
	}
	var gained []int
	for i := range t.tasks {
		h := &t.tasks[i]
		held := t.runs(i)
		if held != h.held {
			if *h = (heldTask{held, t.all.world.Now()}); held {
				gained = append(gained, i)
			}
		}
		if held {
			t.reportKept(i, h.since, sent)
		}
	}
	if resp.assigns {
		t.reportOwned(gained, sent)
	}
}

// troubleLater has the thread die, leave or stall for a while, again and again.
func (t *thread) troubleLater() {
	t.Loop.After(time.Duration(t.churn.Int64N(int64(threadTrouble))), func() {
		if t.over {
			return
		}
		back, trouble := time.Duration(t.churn.Int64N(int64(2*time.Second))), t.churn.IntN(4)
		switch {
		case t.state == out || t.stalled:
		case trouble == 0:
			t.quit()
			t.after(back, t.begin)
		case trouble == 1:
			t.leave()
			t.after(back, t.begin)
		case trouble == 2 && t.state == steady:
			t.stall(back)
		}
		t.troubleLater()
	})
}

// stall has the thread be silent, and continue with the tasks that it had. One that commits may
// stall for longer than its session, and commits before it hears that it is fenced.
func (t *thread) stall(d time.Duration) {
	if t.stalled = true; t.all.schedule.Options.Cluster.ThreadCommits > 0 {
		d *= 3
	}
	t.Loop.After(d, func() {
		t.stalled = false
		t.commit()
	})
}
