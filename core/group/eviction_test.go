package group

import (
	"reflect"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/twmb/franz-go/pkg/kerr"
)

func (w *world) evictionOfLog() [][]coordinator.Record {
	e := Eviction{}
	for _, r := range w.log {
		e.Replay(r.Key, r.Value)
	}
	return e.Batches(1000, w.machine.now())
}

func TestEvictedMembersCannotCommitAndJoinAgain(t *testing.T) {
	for kind, join := range map[string]func(w *world) (member string, epoch int32){
		"classic": func(w *world) (string, int32) {
			ids, generation := w.stableGroup(2)
			return ids[0], generation
		},
		"consumer": func(w *world) (string, int32) {
			a, b := w.native("a", "t"), w.native("b")
			b.regex, b.instance = "t.*", new("i")
			w.settle(a.join(), b.join())
			return a.id, a.epoch
		},
		"streams": func(w *world) (string, int32) {
			a := w.thread("a", "p")
			w.settleThreads(a, w.thread("b", "q"))
			return a.id, a.epoch
		},
	} {
		t.Run(kind, func(t *testing.T) {
			w := newStreamsWorld(t)
			w.setTopic("t", 2)
			member, epoch := join(w)
			w.fails("the commit", w.commitOffset(commitRequest(member, epoch, 10)), nil)
			w.machine.Unloaded()
			w.pass(w.cfg.OffsetsRetention)
			batches := w.evictionOfLog()
			w.compact(false)
			if len(batches) != 1 || !reflect.DeepEqual(batches, w.evictionOfLog()) {
				t.Fatalf("the eviction is %v, and %v after compaction", batches, w.evictionOfLog())
			}
			for _, r := range batches[0] {
				now := w.machine.now()
				w.write(coordinator.Replayed{Record: r, Timestamp: now, ProducerID: -1}, false)
			}
			if again := w.evictionOfLog(); again != nil {
				t.Errorf("an empty group gets the records %v", again)
			}
			w.reload()
			if !w.machine.groups["g"].members.isEmpty() {
				t.Fatal("the group has members")
			}
			w.pass(time.Hour) // its offsets must not expire
			late := commitRequest(member, epoch, 20)
			w.fails("the late commit", w.commitOffset(late), kerr.UnknownMemberID)
			if g := w.machine.groups["g"]; g.members.kind() != kind || w.committed(true) != 10 {
				t.Errorf("the %s group has offset %d", g.members.kind(), w.committed(true))
			}
			if _, next := join(w); next <= epoch+1000 {
				t.Errorf("the epoch was %d, and is %d", epoch, next)
			}
		})
	}
}
