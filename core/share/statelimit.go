package share

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// runBytes is about the memory of a run, with its member's id.
const runBytes = 100

func (m *Manager) gauge() *statelimit.Gauge { return m.env.State.Main(statelimit.ShareState) }

func (p *Partition) weight() int64 {
	return statelimit.SharePartitionBytes*3/4 + int64(len(p.key.Group)+runBytes*cap(p.runs.all))
}

func (m *Manager) weight() (bytes int64) {
	for _, p := range m.partitions { // order: a sum
		bytes += p.weight()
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

// admit decides whether the present client may have a share-partition loaded. That is growth,
// because each new leader loads the share-partitions of existing groups.
func (m *Manager) admit(p *Partition) error {
	if r := m.gauge().Admit(statelimit.Growth, p.weight()); r != nil {
		return r.As(kerr.ThrottlingQuotaExceeded)
	}
	return nil
}
