package rest

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/base/periodic"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

func TestOnlyAStoppedTaskWithWorkIsAViolation(t *testing.T) {
	nothing := func() {}
	timers := map[string]func(l *Loop) scheduler.Timer{
		"armed":       func(l *Loop) scheduler.Timer { return l.AfterFunc(time.Hour, nothing) },
		"never armed": func(*Loop) scheduler.Timer { return nil },
		"fired":       func(l *Loop) scheduler.Timer { return l.AfterFunc(time.Second, nothing) },
		"stopped": func(l *Loop) scheduler.Timer {
			timer := l.AfterFunc(time.Hour, nothing)
			timer.Stop()
			return timer
		},
	}
	for state, newTimer := range timers {
		for _, c := range []struct{ isLazy, hasWork bool }{
			{false, false}, {false, true}, {true, false}, {true, true},
		} {
			world := virtual.New(1)
			l := &Loop{Node: world.Node(1)}
			timer := newTimer(l)
			if c.isLazy {
				periodic.DeclareLazy(l, "task", &timer, func() {
					if c.hasWork {
						l.Defer(nothing)
					}
				})
			} else {
				periodic.Declare(l, "task", &timer, func() bool { return c.hasWork })
			}
			world.RunUntil(world.Now().Add(time.Minute))
			var found judge.Violations
			l.Check(judge.New(world.Now, found.Add))
			if want := c.hasWork && state != "armed"; (len(found) > 0) != want {
				t.Errorf("timer %s, %+v: found %v, want a violation: %t", state, c, found, want)
			}
		}
	}
}
