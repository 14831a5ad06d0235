package replica

import "github.com/lockstep/lockstep/core/wire"

// Traffic is what clients have written and read, counted by request and batch. Followers do not count.
type Traffic struct {
	Records, BytesIn, BytesOut int64
	// Partitions of requests.
	Produces, FailedProduces, Fetches, FailedFetches int64
}

// Add sums another one up.
func (t *Traffic) Add(o *Traffic) {
	t.Records += o.Records
	t.BytesIn += o.BytesIn
	t.BytesOut += o.BytesOut
	t.Produces += o.Produces
	t.FailedProduces += o.FailedProduces
	t.Fetches += o.Fetches
	t.FailedFetches += o.FailedFetches
}

// Traffic is that of the partition while this broker has had it.
func (p *Partition) Traffic() Traffic {
	p.creditIdle()
	return p.traffic
}

// Traffic is that of all partitions, also of those that this broker has no more.
func (m *Manager) Traffic() Traffic {
	sum := m.past
	for _, p := range m.partitions {
		p.creditIdle()
		sum.Add(&p.traffic)
	}
	return sum
}

// countFetched counts what a consumer is answered.
func (op *delayedFetch) countFetched(parts []wire.FetchPartition) {
	if op.params.isFollower() {
		return
	}
	for i := range parts {
		p := op.m.byID.get(op.params.Entries[i].Partition)
		if p == nil {
			continue
		}
		p.traffic.Fetches++
		p.traffic.BytesOut += int64(parts[i].RecordsLen)
		if parts[i].ErrorCode != 0 {
			p.traffic.FailedFetches++
		}
	}
}

// ISRChanges counts replicas of partitions that this broker leads: those that fell out of sync, and those that came back.
type ISRChanges struct{ Shrinks, Expands int64 }

func (c *ISRChanges) count(before, now int) {
	switch {
	case before == 0: // the broker leads the partition from now on
	case now < before:
		c.Shrinks++
	case now > before:
		c.Expands++
	}
}

// ISRChanges are those since the broker started.
func (m *Manager) ISRChanges() ISRChanges { return m.changes }
