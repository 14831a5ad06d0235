package liveness

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/sim/cluster"
)

// A rename in the core must not silently take a field out of the search.
func TestSearchReachesTheWorkOfEachPartOfTheCore(t *testing.T) {
	if work := findWork(&cluster.Node{Broker: &core.Broker{}}); len(work) > 0 {
		t.Errorf("a new broker has %v", work)
	}
	var names []string
	for _, fields := range fieldsOf {
		for _, f := range fields {
			names = append(names, f.work)
		}
	}
	for _, want := range []string{
		"controller.Controller.waiting", "coordinator.Shard.writing", "coordinator.Shard.reading",
		"core.Broker.snapshotting", "raft.snapshots.writing", "replica.controllerQueue.inFlight",
		"replica.Manager.afterDirWork", "share.writer.busy", "storage.Log.afterMove",
		"storage.rewriter.running", "tier.copier.busy",
	} {
		if !slices.Contains(names, want) {
			t.Errorf("the search does not reach %s", want)
		}
	}
}
