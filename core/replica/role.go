package replica

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// Role is what a replica does for its partition. Only Partition.become changes it.
type Role uint8

// The roles. A replica begins as Opening.
const (
	Opening  Role = iota // the broker opens or creates the log
	NoLeader             // the replica knows of no leader, or its broker shuts down
	Follower             // see follower.go
	Resuming             // the replica is elected, and waits for tiered storage; see resume.go
	Leader               // see leader.go
	Offline              // its log or the log directory has failed; only a restart ends that
	Removed              // the broker no longer hosts the replica, but callbacks may still come
)

// roles has the transitions. A role follows itself when a new leader epoch begins.
var roles = [...]struct {
	name     string
	isOnline bool // the log is open and usable
	next     []Role
}{
	Opening:  {"opening", false, []Role{NoLeader, Offline, Removed}},
	NoLeader: {"no-leader", true, []Role{NoLeader, Follower, Resuming, Leader, Offline, Removed}},
	Follower: {"follower", true, []Role{NoLeader, Follower, Resuming, Leader, Offline, Removed}},
	Resuming: {"resuming", true, []Role{NoLeader, Leader, Offline, Removed}},
	Leader:   {"leader", true, []Role{NoLeader, Follower, Resuming, Leader, Offline, Removed}},
	Offline:  {"offline", false, []Role{Removed}},
	Removed:  {"removed", false, nil},
}

func (r Role) String() string { return roles[r].name }

// Role returns the replica's role.
func (p *Partition) Role() Role { return p.role }

// IsLeader reports whether this broker leads the partition and its log is ready.
func (p *Partition) IsLeader() bool { return p.role == Leader }

func (p *Partition) isOnline() bool { return roles[p.role].isOnline }

// become ends the replica's role and names the next one. The caller then starts that role's work.
func (p *Partition) become(next Role) {
	if !slices.Contains(roles[p.role].next, next) {
		p.assert(false, "the replica cannot become "+next.String())
	}
	p.role = next
	p.m.unfollow(p)
	if p.lead != nil && p.watcher != nil {
		p.watcher.OnResigned(p)
	}
	if next != Leader {
		p.lead = nil
	} else if p.lead == nil {
		p.lead = &leader{}
	}
}

// stop gives the replica a role that neither leads nor follows, unless it has that role already. It
// ends a move, and fails the requests that wait for the replica.
func (p *Partition) stop(next Role) {
	p.activateIdle()
	if next != p.role {
		p.become(next)
	}
	p.tellChanged()
	if p.move != nil {
		p.move.end()
	}
	p.failWaiting(p.refusal())
	p.checkRole()
}

func (p *Partition) onOffline() {
	was := p.role
	p.stop(Offline)
	if was != Offline {
		p.emit(event.ReplicaOffline, -1, -1, "")
	}
	p.m.assign.submit(p)
}

func (p *Partition) onShutdown() {
	if p.role == Leader || p.role == Follower {
		p.stop(NoLeader)
	} else {
		p.stop(p.role)
	}
}
