package replica

import "github.com/lockstep/lockstep/core/metadata"

// IsElected reports whether the metadata names this broker as a partition's leader. The broker may
// not lead it yet, because the log is being created, or any more, because its directory failed.
func (m *Manager) IsElected(p *metadata.Partition) bool { return p.Leader == m.cfg.NodeID }
