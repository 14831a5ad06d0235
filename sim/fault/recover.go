package fault

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// recovery is `lockstepd recover` on one node while all nodes are stopped. The operator repeats the
// command until it succeeds.
type recovery struct {
	*procedure
	node    *cluster.Node
	voters  []raft.Voter // the command's --voters
	crashes int          // how many more attempts a crash interrupts
	then    func()
	// hasCompared: the operator has read a report on all copies, the ignored ones included.
	hasCompared bool
}

// planWitness is a Witness that checks the reports of `lockstepd recover`.
type planWitness interface {
	RecoveryBegins()
	RecoveryPlanned(node int32, plan *core.RecoveryPlan)
}

// retryAfter is how long the operator waits before repeating a command that failed.
const retryAfter = 500 * time.Millisecond

// syncsOfRecovery is about how often the command syncs.
const syncsOfRecovery = 10

func (r *recovery) run() {
	from := slices.DeleteFunc(slices.Clone(r.cluster.Present()), func(n *cluster.Node) bool {
		return r.hasCompared && slices.Contains(r.ignored, n)
	})
	w, isWatched := r.witness.(planWitness)
	if isWatched {
		w.RecoveryBegins()
	}
	r.node.PlanRecovery(r.voters, from, func(plan *core.RecoveryPlan, err error) {
		if isWatched && err == nil {
			w.RecoveryPlanned(r.node.ID, plan)
		}
		if len(r.ignored) > 0 && !r.hasCompared {
			r.hasCompared = true
			r.world.After(0, func() {
				r.node.Crash(false)
				r.run()
			})
			return
		}
		if err == nil {
			err = plan.Refusal
		}
		if err != nil {
			r.onExit(err)
			return
		}
		r.witness.Recovering(r.node.ID, plan.Survivors[plan.Source].NodeID, plan.From.Epoch)
		if r.crashes > 0 {
			r.interrupt(plan)
			return
		}
		plan.Apply(r.onExit)
	})
}

// isInterrupted reports whether the fault asks for crashes during the command.
func (p *procedure) isInterrupted() bool {
	f := p.strike.Fault
	return f.Kind != schedule.ReplacedMajority && f.Size&schedule.RecoverIsInterrupted != 0
}

// interrupt applies a plan and crashes the node at a random moment, perhaps after the last write.
func (r *recovery) interrupt(plan *core.RecoveryPlan) {
	r.crashes--
	random := r.stream(fmt.Sprint("crash/", r.crashes))
	after := random.Int64N(syncsOfRecovery*int64(r.plan.Options.Cluster.DiskSync) + 1)
	plan.Apply(func(error) {})
	r.world.After(time.Duration(after), func() {
		r.Note(r.node.ID, "recover-interrupted", "")
		r.crash(random)
		r.run()
	})
}

// crash ends the command's process. If the budget allows it, the machine may lose its power too.
func (r *recovery) crash(random *rand.Rand) {
	if way := random.Int64N(schedule.OutageWays); way != schedule.OutageKills && r.mayLosePower {
		stop(r.node, way)
		return
	}
	r.node.Crash(false)
}

// onExit ends the command's process. What a successful command wrote must survive a power loss.
func (r *recovery) onExit(err error) {
	r.world.After(0, func() {
		if err != nil {
			r.node.Crash(false)
			r.Note(r.node.ID, "recover-failed", err.Error())
			r.waitsFor = "lockstepd recover, which fails: " + err.Error()
			r.world.After(retryAfter, r.run)
			return
		}
		r.Note(r.node.ID, "recover-succeeded", "")
		if r.isInterrupted() {
			r.crash(r.stream("exit"))
		} else {
			r.node.Crash(false)
		}
		r.witness.Recovered(r.node.ID)
		r.then()
	})
}

// recoverNeedlessly stops one controller of a healthy quorum and runs `lockstepd recover` on it. The
// command must refuse while the other voters have a leader, and must write nothing.
func (p *procedure) recoverNeedlessly(n *cluster.Node) bool {
	leader := p.cluster.Controller()
	if !n.IsController() || leader == nil || leader == n || p.cluster.FewestVoters() < 3 {
		return false
	}
	stop(n, schedule.OutageKills)
	p.waitsFor = "lockstepd recover"
	version, began := n.Disk.Version(), p.world.Now()
	n.PlanRecovery(nil, nil, func(plan *core.RecoveryPlan, err error) {
		cause := fmt.Sprintf("the operator ran recover on node %d at %s", n.ID,
			check.Seconds(began))
		compared := p.checks.Compare(judge.I22)
		switch {
		case n.Disk.Version() != version:
			compared.Fail("P12", cause,
				"recover changed the disk of node %d without confirmation", n.ID)
		case err == nil && errors.Is(plan.Refusal, core.ErrQuorumAlive):
			p.Note(n.ID, "recover-refused", plan.Refusal.Error())
		case err == nil && p.wasAloneWith(leader):
			compared.Fail("P12", cause,
				"recover on node %d does not report that node %d leads the quorum", n.ID, leader.ID)
		}
		p.world.After(0, func() {
			n.Crash(false)
			p.start([]*cluster.Node{n}, []time.Duration{p.left()}, p.finish)
		})
	})
	return true
}

// wasAloneWith reports whether a node is still the active controller, and no other fault has been
// active since this one began.
func (p *procedure) wasAloneWith(leader *cluster.Node) bool {
	for _, k := range p.Active {
		if k != p.strike && (!k.Ended || k.EndedAt.Add(AckWithin) >= p.strike.Began) {
			return false
		}
	}
	return p.cluster.Controller() == leader
}
