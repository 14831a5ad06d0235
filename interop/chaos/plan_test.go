package main

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/interop/chaos/internal/cluster"
)

func TestPlanFollowsTheSeedAndSparesAMajority(t *testing.T) {
	for seed := range uint64(200) {
		for _, kind := range commonFaults() {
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
