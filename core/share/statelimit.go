package share

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// runBytes is about the memory of a run, with its member's id.
const runBytes = 100

func (m *Manager) gauge() *statelimit.Gauge { return m.env.State.Main(statelimit.ShareState) }

// weight leaves the partition itself to its coordinator, once that has confirmed it.
func (p *Partition) weight() int64 {
	if p.loading {
		return statelimit.SharePartitionBytes + int64(len(p.key.Group))
	}
	return runBytes * int64(cap(p.runs.all))
}

// weight also corrects Manager.loads.
func (m *Manager) weight() (bytes int64) {
	m.loads = 0
	for _, p := range m.partitions { // order: sums
		bytes += p.weight()
		if p.loading {
			m.loads += p.weight()
		}
	}
	return bytes
}

// fewestLocks is the least that group.share.partition.max.record.locks may be.
const fewestLocks = 100

// limits returns the limits of the partition's group. Each record in flight can become a run, so a
// broker without room allows only a few.
func (p *Partition) limits() limits {
	l := p.m.limits(p.key.Group)
	p.m.gauge().Touch() // the caller is about to change the runs
	if room := p.m.env.State.Room(statelimit.ShareState); room.Used > room.Limit {
		l.inFlight = min(l.inFlight, fewestLocks)
	}
	return l
}

// admit decides whether the present client may have a share-partition loaded. Each new leader loads
// those of existing groups, and cannot tell them from invented ones. So it always admits a few at a
// time. Clients retry the error.
func (m *Manager) admit(p *Partition) error {
	bytes := p.weight()
	if m.loads+bytes <= m.env.State.Room(statelimit.ShareState).Limit/32 {
		m.gauge().Add(bytes)
	} else if r := m.gauge().Admit(statelimit.Growth, bytes); r != nil {
		return r.As(kerr.ReplicaNotAvailable)
	}
	m.loads += bytes
	return nil
}
