package group

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type fetchCall = call[*kmsg.OffsetFetchResponseGroup]

// fetchAll requests the stable offsets of all partitions of a group.
func (w *world) fetchAll(group string) *fetchCall {
	c, req := &fetchCall{w: w, what: "fetch"}, kmsg.NewOffsetFetchRequestGroup()
	req.Group = group
	w.machine.fetchCommitted(&req, true, c.takeBoth)
	w.pass(0)
	return c
}

// expectOffset takes the values of world.committed.
func (w *world) expectOffset(c *fetchCall, want int64) {
	w.Helper()
	got := int64(-1)
	for _, t := range c.now().Topics {
		if got = t.Partitions[0].Offset; t.Partitions[0].ErrorCode != 0 {
			got = -2
		}
	}
	if got != want || c.err != nil {
		w.Errorf("the offset is %d (%v), want %d", got, c.err, want)
	}
}

// appendCommit does not wait for the response.
func (w *world) appendCommit(offset int64) {
	w.machine.commitOffsets(commitRequest("", -1, offset), func(*kmsg.OffsetCommitResponse, error) {})
}

// stuckAt5 has the offset 5 committed, and commits nothing more.
func stuckAt5(t *testing.T) *world {
	w := newWorld(t)
	w.fails("commit", w.commitOffset(commitRequest("", -1, 5)), nil)
	w.stuck = true
	return w
}

func TestOffsetFetchReturnsTheCommittedOffsetWhileChangesAreStuck(t *testing.T) {
	w := stuckAt5(t)
	w.appendCommit(6)
	w.appendCommit(7)
	w.expectOffset(w.fetchAll("g"), 5)
	w.safe++
	w.expectOffset(w.fetchAll("g"), 6)
	w.machine.deleteGroup("g", func(error) {})
	w.expectOffset(w.fetchAll("g"), 6)
	w.answer(nil)
	w.expectOffset(w.fetchAll("g"), -1)
	w.appendCommit(8)
	w.expectOffset(w.fetchAll("g"), -1)
}

func TestOffsetStaysUnstableUntilTheMarkerIsCommitted(t *testing.T) {
	w := newWorld(t)
	w.fails("commit", w.commitOffset(commitRequest("", -1, 5)), nil)
	w.fails("commit", w.commitTransactional(9, "", -1, 6), nil)
	w.stuck = true
	w.marker(9, true)
	w.expectOffset(w.fetchAll("g"), -2)
	w.answer(nil)
	w.expectOffset(w.fetchAll("g"), 6)
}

func TestOffsetFetchWaitsForACommitThatThePredecessorMayHaveAcknowledged(t *testing.T) {
	w := stuckAt5(t)
	w.appendCommit(6)
	safe := w.safe
	w.reload()
	w.safe = safe
	w.expectOffset(w.fetchAll("other"), -1)
	c := w.fetchAll("g")
	if !c.pending() {
		t.Fatalf("the response is %+v", c.answer)
	}
	w.answer(nil)
	w.expectOffset(c, 6)
}

func TestPipelinedOffsetFetchSeesTheCommitBeforeItUnlessThatTimesOut(t *testing.T) {
	for outcome, want := range map[error]int64{nil: 6, kerr.CoordinatorNotAvailable: 5} {
		w := stuckAt5(t)
		w.appendCommit(6)
		c, req := &fetchCall{w: w, what: "fetch"}, kmsg.NewOffsetFetchRequestGroup()
		req.Group = "g"
		w.machine.fetchLatest(&req, true, c.takeBoth)
		w.appendCommit(7)
		w.answer(outcome)
		w.expectOffset(c, want)
	}
}

func TestOnlyAnOffsetOrAnAssignmentWaitsForAWitness(t *testing.T) {
	w := newWorld(t)
	w.setTopic("t", 2)
	a := w.native("a", "t").join()
	w.settle(a)
	w.isAlone = true
	w.fails("heartbeat", a.beat(false), nil)
	full, fetch := w.heartbeatOf(a.request(true)), w.fetchAll("g")
	if !full.pending() || !fetch.pending() || w.unconfirmed != 2 {
		t.Errorf("%d responses wait for a witness", w.unconfirmed)
	}
}

func TestAssignmentWaitsOnlyForTheMembersOfItsGroup(t *testing.T) {
	w := newWorld(t)
	w.setTopic("t", 2)
	a := w.native("a", "t").join()
	w.settle(a)
	w.stuck = true
	w.machine.commitOffsets(commitRequest("a", a.epoch, 1), func(*kmsg.OffsetCommitResponse, error) {})
	other := w.native("x", "t").request(true)
	other.Group = "other"
	w.heartbeatOf(other)
	w.fails("heartbeat", a.beat(true), nil)

	a.rack = new("r")
	w.heartbeatOf(a.request(true))
	again := w.heartbeatOf(a.request(true))
	if w.pass(0); !again.pending() {
		t.Error("the response reveals a member whose record is not committed")
	}
}

func TestOperatorsChangeWithoutARecordWaitsForAWitness(t *testing.T) {
	alter := func(w *world, done func()) error {
		return w.machine.alterShareOffsets(&kmsg.AlterShareGroupOffsetsRequest{GroupID: "g"},
			func(*kmsg.AlterShareGroupOffsetsResponse, error) { done() })
	}
	forget := func(w *world, done func()) error {
		return w.machine.deleteShareOffsets(&kmsg.DeleteShareGroupOffsetsRequest{GroupID: "g"},
			func(*kmsg.DeleteShareGroupOffsetsResponse, error) { done() })
	}
	remove := func(w *world, done func()) error {
		members := []kmsg.LeaveGroupRequestMember{{InstanceID: new("i")}}
		w.machine.leaveGroup(&kmsg.LeaveGroupRequest{Version: 5, Group: "g", Members: members},
			func(*kmsg.LeaveGroupResponse) { done() })
		return nil
	}
	sharer := func(w *world) { w.share("a", 0) }
	for name, c := range map[string]struct {
		before func(*world)
		change func(*world, func()) error
	}{
		"alter offsets in use":       {sharer, alter},
		"delete offsets in use":      {sharer, forget},
		"delete offsets of no group": {func(*world) {}, forget},
		"remove from no group":       {func(*world) {}, remove},
		"remove an absent instance":  {func(w *world) { w.native("a", "t").join() }, remove},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, new(shareStates).configure, func(c *Config) { c.Coordination = true })
			c.before(w)
			for _, w.isAlone = range []bool{false, true} {
				responded := false
				err := c.change(w, func() { responded = true })
				if w.pass(0); err != nil || responded == w.isAlone {
					t.Errorf("alone: %t, responded: %t, error: %v", w.isAlone, responded, err)
				}
			}
		})
	}
}

type listCall = call[[]kmsg.ListGroupsResponseGroup]

func (w *world) list() *listCall {
	c := &listCall{w: w, what: "list"}
	l := &listing{done: c.takeBoth, open: 1}
	l.list(w.machine, nil, nil)
	l.close()
	w.pass(0)
	return c
}

func (w *world) expectListed(c *listCall, want string) {
	w.Helper()
	var got []string
	for _, g := range c.now() {
		got = append(got, g.Group+":"+g.GroupType+":"+g.GroupState)
	}
	if strings.Join(got, " ") != want || c.err != nil {
		w.Errorf("the groups are %v (%v), want %s", got, c.err, want)
	}
}

func TestListGroupsReturnsTheCommittedGroupsWhileChangesAreStuck(t *testing.T) {
	w := stuckAt5(t)
	w.setTopic("t", 2)
	w.machine.deleteGroup("g", func(error) {})
	deleted := len(w.log)
	w.heartbeatOf(w.native("a", "t").request(true))
	joined := len(w.log)
	w.heartbeatOf(w.native("b", "t").request(true))
	w.send(joinRequest("h", "", "range"))
	w.expectListed(w.list(), "g:classic:Empty")
	w.safe = deleted
	w.expectListed(w.list(), "")
	w.safe = joined
	w.expectListed(w.list(), "g:consumer:Stable")
	w.answer(nil)
	w.expectListed(w.list(), "g:consumer:Assigning h:classic:Empty")
}

func TestListGroupsWaitsForAGroupThatThePredecessorMayHaveAcknowledged(t *testing.T) {
	w := newWorld(t)
	w.stuck = true
	w.appendCommit(5)
	w.safe = 0
	w.machine = newMachine(w.machine.coordinator, w.machine.log)
	w.replay(0, w.log[0])
	w.machine.Loaded()
	c := w.list()
	if !c.pending() {
		t.Fatalf("the response is %+v", c.answer)
	}
	w.answer(nil)
	w.expectListed(c, "g:classic:Empty")
}
