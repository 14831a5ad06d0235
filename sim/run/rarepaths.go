package run

import (
	"math/rand/v2"

	"github.com/lockstep/lockstep/core/buggify"
)

// sites is what a new incarnation asks whether rare paths are taken; nil if the schedule
// arms none and lowers no threshold.
func (r *run) sites(stream func(purpose string) *rand.Rand) *buggify.Sites {
	o := &r.schedule.Options
	if len(o.Buggify)+len(o.Thresholds) == 0 {
		return nil
	}
	if r.buggify == nil {
		r.buggify = buggify.NewPlan(o.Buggify)
		r.buggify.Lower(o.Thresholds)
	}
	return r.buggify.Sites(stream)
}

// switchBuggify lets armed sites fire, or not. They do while faults strike: that a cluster forms and becomes well again (P9) is
// promised for when nothing troubles it.
func (r *run) switchBuggify(on bool) {
	if r.buggify != nil {
		r.buggify.Switch(on)
	}
}

func (r *run) countBuggify(s *Stats) {
	if r.buggify == nil {
		return
	}
	s.Buggify, s.Thresholds = r.buggify.Hits, map[string]int64{}
	for _, name := range r.buggify.ThresholdsRead() {
		s.Thresholds[name] = 1
	}
}
