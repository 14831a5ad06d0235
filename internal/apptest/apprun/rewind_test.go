package apprun

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

func TestRewindOfOneOfSeveralInstancesNeedsARepeatedOutput(t *testing.T) {
	o, at := &Options{Outputs: []Output{{"out"}}}, place{event.Partition{Topic: "in"}, 0}
	it := newItem(1, o)
	it.places = []place{at}
	l := &ledger{options: o, items: []*item{it}, outputs: []sighting{{ids: []id{1}}}}
	alone, shared := &rewind{at: at, outputs: 1}, &rewind{at: at, outputs: 1, isShared: true}
	if !alone.isConfirmed(l) || shared.isConfirmed(l) {
		t.Errorf("without a repeat: alone %t, shared %t", alone.isConfirmed(l), shared.isConfirmed(l))
	}
	if l.outputs = append(l.outputs, sighting{ids: []id{1}, state: aborted}); !shared.isConfirmed(l) {
		t.Error("the repeat does not confirm the rewind")
	}
}
