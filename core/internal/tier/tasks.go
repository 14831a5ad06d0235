package tier

import "github.com/lockstep/lockstep/internal/base/periodic"

func (m *Manager) declareTasks() {
	isRunning := func() bool { return !m.stopped }
	periodic.Declare(m.env.Loop, "tiered storage", &m.ticker, isRunning)
	periodic.Declare(m.env.Loop, "probe of the object store", &m.prober, isRunning)
}
