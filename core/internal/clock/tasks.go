package clock

import "github.com/lockstep/lockstep/internal/base/periodic"

// AddTask forwards an optional method of the loop, which the embedded interface would hide.
func (c *Clock) AddTask(t periodic.Task) { periodic.Add(c.Loop, t) }
