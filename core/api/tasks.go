package api

import "github.com/lockstep/lockstep/internal/base/periodic"

func (s *Server) declareTasks() {
	periodic.Declare(s.Env.Loop, "closing of idle connections", &s.idleSweep, func() bool {
		return s.Config.ConnectionsMaxIdle > 0 && !s.closing
	})
}
