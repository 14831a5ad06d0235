package controller

import "github.com/lockstep/lockstep/internal/base/periodic"

func (c *Controller) declareTasks() {
	periodic.Declare(c.env.Loop, "election of missing leaders", &c.leaderless, c.Active)
	if c.cfg.LeaderRebalanceInterval > 0 {
		periodic.Declare(c.env.Loop, "election of preferred leaders", &c.rebalance, c.Active)
	}
	if c.cfg.Defaults != nil {
		periodic.Declare(c.env.Loop, "upkeep of the default replication", &c.upkeep, c.Active)
	}
	if c.cfg.Tokens.Secret != "" && c.cfg.Tokens.Sweep > 0 {
		periodic.Declare(c.env.Loop, "expiry of delegation tokens", &c.tokenSweep, c.Active)
	}
}
