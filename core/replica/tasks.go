package replica

import "github.com/lockstep/lockstep/internal/base/periodic"

// declareTick declares the task that has the timer m.ticks[i].
func (m *Manager) declareTick(i int) {
	names := [len(m.ticks)]string{"ISR check", "checkpoint", "retention check"}
	periodic.Declare(m.loop, names[i], &m.ticks[i], func() bool { return !m.stopped })
}
