package replica

import (
	"time"

	"github.com/lockstep/lockstep/internal/base/periodic"
)

func (m *Manager) declareTasks() {
	isOn := func(interval time.Duration) func() bool {
		return func() bool { return interval > 0 && !m.stopped }
	}
	periodic.Declare(m.loop, "ISR check", &m.ticks[0], isOn(m.cfg.ReplicaLagTimeMax/2))
	periodic.Declare(m.loop, "checkpoint", &m.ticks[1], isOn(m.cfg.CheckpointInterval))
	periodic.Declare(m.loop, "retention check", &m.ticks[2], isOn(m.cfg.RetentionCheckInterval))
}
