package tier

import "github.com/lockstep/lockstep/internal/base/periodic"

func (m *Manager) declareTasks() {
	periodic.Declare(m.env.Loop, "tiered storage", &m.ticker, func() bool { return !m.stopped })
}
