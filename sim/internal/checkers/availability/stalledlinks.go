package availability

import (
	"regexp"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// A15: a link stalls only for a cause, and the controller calls one node or rack cut off at a time.

const (
	// cutOffReason is the Note of a hand-over from a leader that is cut off.
	cutOffReason = "cut-off"
	// successorHeard is how recently the controller must have heard the successor of such a leader.
	successorHeard = 3*time.Second + quorumFetchWait
)

// cutOffStep is a controller's decision that a broker is cut off, with the links that it named.
type cutOffStep struct {
	halfAliveStep
	links [][2]int32 // the second end is -1 for the controller
}

var namedLink = regexp.MustCompile(`from (\d+) to (\d+|the controller)`)

// onLinkStalled forbids a broker to report a link that no recent fault can have slowed.
func (a *Checker) onLinkStalled(node int32, e *event.Event, now scheduler.Instant) {
	a.stretch.observe(now)
	from, to := a.Cluster.ByID(node).Name, schedule.NodeName(e.Peer)
	since := now.Add(-a.bounds.node.ReplicaLagTimeMax - a.bounds.staleFetches())
	mayStall := func(k *fault.Strike) bool {
		isOver := k.Ended && k.EndedAt < since
		return !k.Fault.Kind.Has(schedule.FailsStore) && !isOver && (k.Touches(from) || k.Touches(to))
	}
	check, delays := a.Ledger.Compare(judge.A15), a.stretch.delays
	if a.hasHad(mayStall) || delays.hasFired && delays.until >= since ||
		a.Ledger.Waives(judge.A15, judge.TimeoutTight, a.bounds.mayMissFetch()) {
		return
	}
	a.fail(check, "broker %d reports its link to node %d as stalled, though no recent fault has "+
		"touched either: %s", node, e.Peer, e.Note)
}

// onCutOff requires a broker that is cut off to explain the links of the last minute's decisions.
func (a *Checker) onCutOff(node int32, e *event.Event) {
	steps, now := a.newStep(node, e.Peer)
	check, img := a.Ledger.Compare(judge.A15), a.Cluster.ControllerImage(node)
	if e.Peer == node && e.Len > 0 {
		return // the controller resigns
	}
	for _, earlier := range steps.cutOffs {
		for _, ends := range earlier.links {
			isExplained := inspect.ShareRack(img, ends[0], e.Peer) || inspect.ShareRack(img, ends[1], e.Peer)
			if !isExplained && now.at.Sub(earlier.at) < mistakePause {
				a.fail(check, "controller %d calls broker %d cut off, though it has just called "+
					"broker %d so for other links: the leadership circles", node, e.Peer, earlier.broker)
				return
			}
		}
	}
	steps.cutOffs = append(steps.cutOffs, cutOffStep{now, linksIn(e.Note)})
}

func linksIn(note string) (links [][2]int32) {
	for _, match := range namedLink.FindAllStringSubmatch(note, -1) {
		ends := [2]int32{-1, -1}
		for i := range ends {
			if id, err := strconv.ParseInt(match[i+1], 10, 32); err == nil {
				ends[i] = int32(id)
			}
		}
		links = append(links, ends)
	}
	return links
}

// onCutOffHandOver requires the successor of a leader that is cut off to be alive.
func (a *Checker) onCutOffHandOver(node int32, e *event.Event, now scheduler.Instant) {
	steps, step := a.newStep(node, e.Peer)
	check, c, successor := a.Ledger.Compare(judge.A15), a.Cluster, int32(e.Len)
	// A controller that was paused takes old messages for new ones.
	wasLate := a.punctualSince(c.ByID(node)) > 0
	heard := c.Net.LastHeard(c.ByID(successor).Name, c.ByID(node).Name)
	if successor != node && !wasLate && now.Sub(heard) > successorHeard+a.bounds.step() {
		a.fail(check, "controller %d moved %s from broker %d to %d, which it last heard at %s", node,
			e.Partition, e.Peer, successor, judge.Seconds(heard))
	}
	if n := len(steps.handOvers); n == 0 || steps.handOvers[n-1].broker != e.Peer {
		steps.handOvers = append(steps.handOvers, step)
	}
}
