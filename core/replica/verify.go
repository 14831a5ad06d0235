package replica

import "github.com/lockstep/lockstep/network"

// verifiesFetches reports whether the log validates what a consumer fetches.
func (p *Partition) verifiesFetches() bool {
	verifies := p.m.cfg.VerifiesFetches
	return verifies != nil && verifies(p.id.Topic)
}

// OnRegionError takes the error of a connection that could not read the records of a response.
func (m *Manager) OnRegionError(e *network.RegionError) { m.logs.OnRegionError(e) }
