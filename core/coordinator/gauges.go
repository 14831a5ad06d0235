package coordinator

import (
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// Only the leader of a partition has its machine in memory, and a successor cannot reject it. So a
// broker counts its machines as if it led all its replicas of the topic: three times, if it leads a
// third of them. A fail-over then changes no count, and finds the memory free.

// NewGauge returns a gauge for a part of the machine's state, or nil if the node has no limit. The
// shard has it recounted after appends and after the load, and closes it.
func (s *Shard) NewGauge(kind statelimit.Kind, measure func() int64) *statelimit.Gauge {
	g := s.runtime.env.State.NewGauge(kind, measure)
	if g != nil {
		s.gauges = append(s.gauges, g)
	}
	return g
}

// rescale follows a change of the partitions that the broker leads. The factor is at most the
// replication factor, because the first partition that returns to a broker may be the largest.
func (r *Runtime) rescale() {
	t := r.image().Topic(r.cfg.Topic)
	if r.env.State == nil || t == nil || len(r.shards) == 0 {
		return
	}
	hosted, factor, led := 0, 1, len(r.shards)
	for _, p := range t.Partitions {
		if p != nil && p.HasReplica(r.self) {
			hosted++
			factor = max(factor, len(p.Replicas))
		}
	}
	times := min(max(hosted, led), factor*led)
	for _, s := range r.shards {
		for _, g := range s.gauges {
			g.Scale(times, led)
		}
	}
}
