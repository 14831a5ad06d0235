package client

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// Loads is when coordinators last loaded their partitions.
type Loads map[event.Partition]load

// load is when a leader began to load its partition, and when one had loaded it, in whatever epoch.
type load struct {
	begun, done scheduler.Instant
	epoch       int32 // of the leader that began
}

// Observe notes that a partition has another leader, or is loaded.
func (l Loads) Observe(e *event.Event, now scheduler.Instant) {
	x := l[e.Partition]
	if e.Kind == event.BecameLeader {
		x.begun, x.epoch = now, e.Epoch
	} else {
		x.done = now
	}
	l[e.Partition] = x
}

// Since reports whether a partition has been loaded all the time since then. One that is being loaded answers heartbeats of the classic protocol
// that all is well, whatever it has not read yet, as Kafka's does.
func (l Loads) Since(p event.Partition, then scheduler.Instant) bool {
	x := l[p]
	return x.begun <= x.done && x.done <= then
}
