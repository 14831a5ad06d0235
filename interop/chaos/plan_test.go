package main

import (
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
)

func TestPlanFollowsTheSeedAndSparesAMajority(t *testing.T) {
	for seed := range uint64(200) {
		for _, kind := range slices.Concat(commonFaults(), zoneFaults(), linkFaults()) {
			faults := plan(rand.New(rand.NewPCG(seed, 0)), kind, 1)
			again := plan(rand.New(rand.NewPCG(seed, 0)), kind, 1)
			if len(faults) > cluster.Size/2 || !reflect.DeepEqual(faults, again) {
				t.Fatalf("seed %d: %v, then %v", seed, faults, again)
			}
			for node, f := range faults {
				if node < 1 || node > cluster.Size || slices.Contains(f.filter.Peers, node) {
					t.Fatalf("seed %d: node %d has the fault %v", seed, node, f)
				}
			}
		}
	}
}

func TestALostZoneHasTwoNodesThatFailTogether(t *testing.T) {
	withController := 0
	for seed := range uint64(200) {
		for _, kind := range zoneFaults() {
			faults := plan(rand.New(rand.NewPCG(seed, 0)), kind, 3)
			lost := slices.Sorted(maps.Keys(faults))
			if len(lost) != 2 || cluster.Zone(lost[0]) != cluster.Zone(lost[1]) ||
				!reflect.DeepEqual(faults[lost[0]], faults[lost[1]]) {
				t.Fatalf("seed %d: %v", seed, faults)
			}
			if slices.Contains(lost, 3) {
				withController++
			}
		}
	}
	if withController < 250 || withController > 350 {
		t.Errorf("%d of 400 lost zones have the active controller, want about 300", withController)
	}
}

func TestADegradedLinkJoinsTwoZones(t *testing.T) {
	for seed := range uint64(200) {
		for _, kind := range linkFaults() {
			faults := plan(rand.New(rand.NewPCG(seed, 0)), kind, 1)
			for node, f := range faults {
				peers := f.filter.Peers
				if len(faults) != 1 || len(peers) != 1 || cluster.Zone(peers[0]) == cluster.Zone(node) {
					t.Fatalf("seed %d: %v", seed, faults)
				}
			}
		}
	}
}
