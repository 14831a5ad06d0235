package txn

import "github.com/lockstep/lockstep/internal/base/periodic"

func (c *Coordinator) declareTasks() {
	periodic.DeclareLazy(c.env.Loop, "abort of late transactions", &c.abort, c.abortLate)
	periodic.DeclareLazy(c.env.Loop, "expiry of transactional ids", &c.expire, c.forgetUnused)
}
