package fuzz

import (
	"fmt"
	"math"

	"github.com/lockstep/lockstep/sim/run"
)

// Novelty counts the runs that have shown something that no other has. Their share is how likely the next one does, too: each of them
// could have been the last (Good and Turing).
type Novelty struct {
	Runs  uint64
	owner map[run.Behaviour]uint64 // the seed that alone has shown it; shared: several have
	alone map[uint64]int           // by seed, what it alone has shown
}

const shared = math.MaxUint64

// add takes in the behaviours of a seed. The order of the seeds changes nothing.
func (n *Novelty) add(seed uint64, seen map[run.Behaviour]struct{}) {
	if n.owner == nil {
		n.owner, n.alone = map[run.Behaviour]uint64{}, map[uint64]int{}
	}
	n.Runs++
	for b := range seen { // order: independent
		owner, known := n.owner[b]
		switch {
		case !known:
			n.owner[b] = seed
			n.alone[seed]++
		case owner != shared:
			n.owner[b] = shared
			if n.alone[owner]--; n.alone[owner] == 0 {
				delete(n.alone, owner)
			}
		}
	}
}

// Chance is the share of runs that have shown something new, with its 95 % bounds (Wilson).
func (n *Novelty) Chance() (share, low, high float64) {
	const z = 1.96
	if n.Runs == 0 {
		return 1, 0, 1
	}
	runs := float64(n.Runs)
	share = float64(len(n.alone)) / runs
	middle := share + z*z/(2*runs)
	width := z * math.Sqrt(share*(1-share)/runs+z*z/(4*runs*runs))
	scale := 1 + z*z/runs
	return share, max(0, (middle-width)/scale), min(1, (middle+width)/scale)
}

// NoveltyJSON is how likely the next seed shows something new.
type NoveltyJSON struct {
	Chance     float64 `json:"chance"`
	Low        float64 `json:"low"` // 95 % bounds
	High       float64 `json:"high"`
	Behaviours int     `json:"behaviours"` // that were seen
}

// JSON is nil if nothing was run.
func (n *Novelty) JSON() *NoveltyJSON {
	if n.Runs == 0 {
		return nil
	}
	share, low, high := n.Chance()
	return &NoveltyJSON{share, low, high, len(n.owner)}
}

func (n *NoveltyJSON) String() string {
	return fmt.Sprintf("%.1f %% (%.1f to %.1f %%) that the next seed shows a behaviour that "+
		"none of these did", 100*n.Chance, 100*n.Low, 100*n.High)
}
