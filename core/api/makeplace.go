package api

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// When there are as many connections as the node can carry, it closes one of a client's to make
// place for another one. These are the times after which a connection may be closed so.
const (
	silentAfter = time.Second // without a single whole request since it came
	idleAfter   = time.Minute // without another request since the last answer
)

// makeRoom closes a client's unused connection once there are as many as open files allow: else a client that holds
// thousands of them and asks for nothing keeps all others out. The first connection in line is served when the closed one
// has ended. If all are in use the server looks again later.
func (a *admission) makeRoom() {
	if a.parting != nil {
		return
	}
	now := a.server.Env.Loop.Now()
	if c := a.leastMissed(now); c != nil {
		a.tell(silentNotice, fmt.Sprintf("closing idle connections: %d are open, the most that "+
			"%s allows",
			a.open[0]+a.open[1], a.server.connectionLimit()))
		a.parting = c
		c.close()
		return
	}
	if !a.looking {
		a.looking = true
		a.server.Env.Loop.AfterFunc(silentAfter, func() {
			a.looking = false
			a.serveLines()
		})
	}
}

// leastMissed is the oldest connection without a request, or else the connection with the longest idle time; nil if all are in use.
// Connections between brokers and controllers stay once they were used.
func (a *admission) leastMissed(now scheduler.Instant) (least *conn) {
	for _, c := range a.server.conns {
		if c.mayPart(now) && (least == nil || c.isMissedLessThan(least)) {
			least = c
		}
	}
	return least
}

func (c *conn) mayPart(now scheduler.Instant) bool {
	switch {
	case !c.served || c.closed || len(c.waiting) > 0:
		return false
	case !c.asked:
		return now.Sub(c.lastUsed) >= silentAfter
	}
	return !c.controllerSide && !c.arrivedOn.protected && now.Sub(c.lastUsed) >= idleAfter
}

func (c *conn) isMissedLessThan(other *conn) bool {
	if c.asked != other.asked {
		return !c.asked
	}
	return c.lastUsed < other.lastUsed
}
