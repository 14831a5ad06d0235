package storage

import "github.com/lockstep/lockstep/internal/base/periodic"

func (c *Cleaner) declareTask() {
	periodic.Declare(c.manager.env.Loop, "log cleaner", &c.timer, func() bool {
		return c.cfg.Backoff > 0 && !c.stopped && !c.isRunning
	})
}

func (s *scrubber) declareTask() {
	periodic.Declare(s.manager.env.Loop, "log scrubber", &s.timer, func() bool {
		return s.cfg.BytesPerSecond > 0 && !s.stopped && s.dir.IsOnline() && !s.isReading
	})
}
