package storage

import (
	"reflect"
	"testing"
)

func TestLogThatStartsLateKeepsTheLeadersProducersThroughARestart(t *testing.T) {
	a, b := newNode(t, 1), newNode(t, 2)
	leader, follower := a.open(a.options(smallConfig())), b.open(b.options(smallConfig()))
	a.append(leader, producerOf(a, 7, 0, false, put("a", "1")), 0)
	a.append(leader, producerOf(a, 8, 0, true, put("a", "2")), 0)
	want := leader.Producers()
	a.append(leader, producerOf(a, 7, 1, false, put("a", "3"), put("b", "4")), 0) // offsets 2 and 3

	var snapshot []byte
	a.must("snapshot", func(done func(error)) {
		leader.ProducerSnapshotAt(3, func(got []byte, err error) { snapshot = got; done(err) })
	})
	b.must("start", func(done func(error)) { follower.TruncateFullyAndStartAt(3, done) })
	if !follower.LacksProducers() || len(leader.CorruptRanges()) > 0 {
		t.Fatalf("lacks producers: %t; corrupt: %v", follower.LacksProducers(), leader.CorruptRanges())
	}
	b.must("adopt", func(done func(error)) {
		follower.AdoptProducers(snapshot)
		follower.StartWithBatch(2, done)
	})
	b.settle(follower)
	if got := b.reopen(follower).Producers(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLogIgnoresProducersThatDoNotFitIt(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(smallConfig()))
	n.must("start", func(done func(error)) { l.TruncateFullyAndStartAt(3, done) })
	beyond := marshalSnapshot([]ProducerState{{ProducerID: 7, TxnFirstOffset: 3}})
	for _, snapshot := range [][]byte{nil, beyond[:len(beyond)-1], beyond} {
		if l.AdoptProducers(snapshot); len(l.Producers()) > 0 {
			t.Errorf("the log took %x", snapshot)
		}
	}
}
