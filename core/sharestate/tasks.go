package sharestate

import "github.com/lockstep/lockstep/internal/base/periodic"

func (m *machine) declareTasks() {
	isLoaded := func() bool { return !m.unloaded }
	periodic.Declare(m.log.Loop(), "pruning of share states", &m.pruneTimer, isLoaded)
	periodic.Declare(m.log.Loop(), "snapshots of cold share states", &m.freezeTimer, isLoaded)
}
