package group

import "github.com/lockstep/lockstep/internal/base/periodic"

func (m *machine) declareTasks() {
	periodic.Declare(m.log.Loop(), "offsets cleanup", &m.cleanup, func() bool { return !m.unloaded })
}
