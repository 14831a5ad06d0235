package fault

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/stale"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// Latest is the kind of the last fault that began and has not ended.
func (c *Chaos) Latest() schedule.Kind {
	if c != nil {
		for i := len(c.Active) - 1; i >= 0; i-- {
			if s := c.Active[i]; !s.Ended {
				return s.Fault.Kind
			}
		}
	}
	return schedule.NumKinds
}

// Strike is a fault that has begun.
type Strike struct {
	Fault   *schedule.Fault
	target  string // the host that the fault's Target means; empty: none
	peer    string // the host that the fault's Peer means
	Claims  []string
	undo    func()      // once
	did     func() bool // whether the fault changed anything so far
	Began   scheduler.Instant
	Ended   bool
	EndedAt scheduler.Instant
	// Held is a fault that had already what this one was to strike; nil: none. So this one changed nothing.
	Held *Strike

	isTimeUp, awaitsResponse bool // see onTimeUp
	// Refused: the run's promises, or its quorum, would not have survived this fault.
	Refused bool
	Files   []File           // of the node of a DamagedFile, before the damage
	Past    *stale.Past      // likewise; empty unless a fault needs the history
	logs    []cluster.OwnLog // of a node whose metadata was damaged: it may delete none of them
	left    int64            // how many times it is still to do what it does several times

	// led is what a broker without space leads though another one could, since when.
	led map[event.Partition]scheduler.Instant
}

// Target is the host that the fault's Target meant; empty if there was none.
func (s *Strike) Target() string { return s.target }

// Peer is the host that the fault's Peer meant; likewise.
func (s *Strike) Peer() string { return s.peer }

// HasEffect reports whether the fault has changed anything so far.
func (s *Strike) HasEffect() bool { return s.did() }

// echoes reports whether messages that a delay has held up may still be on their way.
func (s *Strike) echoes(now scheduler.Instant) bool {
	isDelay := s.Fault.Kind == schedule.Delay || s.Fault.Kind == schedule.DelayedLink
	return isDelay && now.Sub(s.EndedAt) <= time.Duration(s.Fault.Size)*time.Microsecond
}

// tell traces the begin or end of a fault. target is the host that it strikes, if the schedule does
// not name one.
func (c *Chaos) tell(f *schedule.Fault, note, target string) {
	if c.trace == nil {
		return
	}
	if target != "" && target != f.Target {
		note += " on " + target
	}
	c.trace(trace.Entry{Kind: "fault", Node: -1, Peer: -1, Offset: -1, Epoch: -1, Fault: f.Label, Note: note})
}

const (
	LookEvery = 250 * time.Millisecond
	AckWithin = 3 * time.Second // the longest time without an acknowledgement where all is well
)

// Touches reports whether a fault may have to do with a host. Faults that do not leave others alone
// may have to do with every host.
func (k *Strike) Touches(host string) bool {
	return !k.Fault.Kind.Has(schedule.LeavesOthers) || k.Strikes(host)
}

// Strikes reports whether a host is one of those that a fault is about. A fault of the object store
// is about no host, so it exempts none from a check.
func (k *Strike) Strikes(host string) bool {
	if k.Fault.Kind.Has(schedule.FailsStore) {
		return false
	}
	if k.peer == host || k.Fault.Target == host {
		return true
	}
	return slices.ContainsFunc(k.Claims, func(claim string) bool {
		return slices.Contains(strings.FieldsFunc(claim, func(r rune) bool { return r == ' ' || r == '>' }), host)
	})
}

// hasRecovered reports whether a node that had forgotten something knows all again: the fault is over for a while, and it is ready.
func (k *Strike) hasRecovered(n *cluster.Node) bool {
	return k.Ended && n.Ready && n.Broker.Raft().MayVote() && n.Cluster.World.Now().Sub(k.EndedAt) > 3*time.Second
}
