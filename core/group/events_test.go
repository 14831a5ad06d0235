package group

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// expectEvents compares the events since the last call, each as "kind member reason". names has
// pairs of a generated member id and the name that stands for it.
func (w *world) expectEvents(want string, names ...string) {
	w.Helper()
	var got []string
	for _, e := range w.events {
		if e.Group != "g" || e.GroupType == 0 {
			w.Errorf("%s does not name the group and its type", e)
		}
		words := strings.Fields(e.Kind.String() + " " + e.Member + " " + e.Reason.String())
		got = append(got, strings.Join(words, " "))
	}
	w.events = nil
	if text := strings.NewReplacer(names...).Replace(strings.Join(got, "; ")); text != want {
		w.Errorf("events\n got: %s\nwant: %s", text, want)
	}
}

func TestAClassicGroupEmitsItsChangesAndALoadEmitsNone(t *testing.T) {
	w := newWorld(t)
	ids, generation := w.stableGroup(2)
	names := []string{ids[0], "a", ids[1], "b"}
	w.expectEvents("member-joined a; rebalance-began a joined; member-joined b; "+
		"group-assigned; group-stable", names...)
	w.reload()
	w.expectEvents("")
	w.pass(6 * time.Second)
	w.fails("heartbeat", w.heartbeat(ids[0], generation), nil)
	w.pass(6 * time.Second)
	w.expectEvents("member-expired b session-timeout; rebalance-began b session-timeout", names...)
	w.leave(3, kmsg.LeaveGroupRequestMember{MemberID: ids[0]})
	w.expectEvents("member-left a left; group-empty", names...)
	w.pass(w.cfg.RetentionCheckInterval)
	w.expectEvents("group-deleted retention")
}

func TestAConsumerGroupEmitsItsChangesAndALoadEmitsNone(t *testing.T) {
	w := newWorld(t)
	w.setTopic("t", 2)
	a := w.native("a", "t").join()
	w.expectEvents("member-joined a; rebalance-began a joined; group-assigned; group-stable")
	w.setTopic("t", 3)
	w.settle(a)
	w.expectEvents("rebalance-began topics; group-assigned; group-stable")
	w.reload()
	w.settle(a)
	w.expectEvents("")
	b := w.native("b", "t").join()
	w.fails("a is told to revoke", a.beat(false), nil)
	w.pass(11 * time.Second)
	w.expectEvents("member-joined b; rebalance-began b joined; group-assigned; " +
		"member-expired a rebalance-timeout; rebalance-began a rebalance-timeout")
	w.refuse = kerr.CoordinatorNotAvailable
	w.fails("leave", b.leave(leaveEpoch), kerr.CoordinatorNotAvailable)
	w.expectEvents("")
	w.refuse = nil
	w.fails("leave", b.leave(leaveEpoch), nil)
	w.machine.deleteGroup("g", func(error) {})
	w.expectEvents("member-left b left; rebalance-began b left; group-empty; group-deleted requested")
}

func TestAStaticMemberThatReturnsCausesNoRebalance(t *testing.T) {
	w := newWorld(t)
	w.setTopic("t", 2)
	a, b := w.native("a", "t"), w.native("b", "t")
	a.instance, b.instance = kmsg.StringPtr("i"), kmsg.StringPtr("i")
	a.join()
	w.events = nil
	w.fails("leave", a.leave(leaveStaticEpoch), nil)
	b.join()
	w.expectEvents("member-left a away; member-left a replaced; member-joined b replaced")
}

func TestAShareGroupEmitsItsChanges(t *testing.T) {
	w := newWorld(t, new(shareStates).configure)
	w.setTopic("t", 2)
	w.isShared("a")
	w.expectEvents("member-joined a; rebalance-began a joined; group-assigned; group-stable; " +
		"rebalance-began topics; group-assigned; group-stable") // the partitions have become ready
	w.pass(time.Minute)
	w.deleteShare()
	w.expectEvents("member-expired a session-timeout; rebalance-began a session-timeout; " +
		"group-empty; group-deleted requested")
}

func TestAStreamsGroupEmitsItsChanges(t *testing.T) {
	w := newStreamsWorld(t)
	w.setTopic("lines", 2)
	w.setTopic("counts", 2)
	a := w.thread("a", "p")
	w.settleThreads(a)
	w.expectEvents("member-joined a; rebalance-began a joined; group-assigned; group-stable")
	w.fails("leave", a.leave(leaveEpoch), nil)
	w.expectEvents("member-left a left; rebalance-began a left; group-empty")
}
