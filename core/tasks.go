package core

import "github.com/lockstep/lockstep/internal/base/periodic"

func (l *lifecycle) declareTasks() {
	b := l.broker
	periodic.Declare(b.env.Loop, "additional heartbeats", &l.audibleTimer, func() bool {
		return b.cfg.Silence() > 0 && !l.stopped
	})
}
