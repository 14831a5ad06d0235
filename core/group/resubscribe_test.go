package group

import (
	"testing"
	"time"
)

func TestPendingRevocationOutlastsAChangeOfTheSubscription(t *testing.T) {
	for _, topics := range [][]string{{"t"}, {"u"}, {"t", "u", "v"}, {}} {
		for _, dropsU := range []bool{false, true} {
			w := newWorld(t)
			w.setTopic("t", 2)
			w.setTopic("u", 1)
			a := w.native("a", "t", "u").join()
			w.pass(time.Second)
			b := w.native("b", "t").join()
			w.fails("a is told to revoke", a.beat(false), nil)
			if a.told.samePartitions(a.has) {
				t.Fatalf("a keeps %s", a.reads())
			}
			if a.topics = topics; dropsU {
				delete(a.has, topicPartition{topicID("u", 1), 0})
			}
			for range 3 {
				w.fails("a", a.beat(true), nil)
				w.fails("b", b.beat(false), nil)
				if b.told.intersects(a.has) {
					t.Fatalf("with topics %v, b gets %s while a reads %s", topics, named(b.told), a.reads())
				}
				w.pass(time.Second)
			}
			if w.settle(a, b); len(b.has) == 0 {
				t.Errorf("with topics %v, b gets nothing after the revocation", topics)
			}
		}
	}
}
