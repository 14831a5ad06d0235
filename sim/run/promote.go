package run

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// siteOf returns the configurations of the nodes that a standby has after its promotion.
func (r *run) siteOf(f *schedule.Fault) (configs []*config.Config) {
	x := r.newRestoration(f.Label, f.Rack, 0)
	defer x.cluster.Release()
	for _, n := range x.cluster.Machines {
		configs = append(configs, n.Config())
	}
	if len(configs) > client.MaxStandbyNodes {
		panic(cluster.HarnessError("the standby has too many nodes"))
	}
	return configs
}

// promoteStandby promotes the run's standby, and checks the new cluster like a restored one (P12).
// A standby that still has its source must first get a new cut.
func (r *run) promoteStandby() bool {
	y := r.chaos.Standby
	if y == nil || len(r.result.Violations) > 0 {
		return y == nil
	}
	check, began := r.judge.ledger.Compare(judge.I23), y.Now()
	isCurrent := func() bool { return y.IsLost || y.Wrong != "" || y.AsOf().After(began) }
	switch r.until(r.world.Now().Add(backupPatience), isCurrent) {
	case interrupted:
		return false
	case outOfTime:
		check.Fail("P12", "no new cut until "+judge.Seconds(r.world.Now()),
			"standby %s has got no cut for %s in a healthy cluster%s",
			y.Label, backupPatience, y.Describe())
		return true
	}
	y.Stop()
	if y.Wrong != "" {
		check.Fail("P12", "standby "+y.Label, "%s", y.Wrong)
	} else if r.chaos.BackupChecker != nil {
		r.promote(y)
	}
	return true
}

func (r *run) promote(y *fault.Standby) {
	r.phase("restore")
	isMeasured, now := y.Rack != "", y.Now()
	if !isMeasured {
		now = now.Add(restoredAfter)
	}
	x := r.newRestoration(y.Label, y.Rack, now.UnixMilli())
	defer x.cluster.Release()
	for i, n := range x.cluster.Machines {
		n.TakeStandby(y.Nodes[i].Disks)
	}
	states := x.standbyStates()
	first, without := x.choosePromotion(states, !isMeasured)
	if first == nil {
		r.chaos.Note(-1, "standby-without-cut", y.Label)
		return
	}
	cause, began := "standby "+y.Label, x.world.Now()
	cut, wrong := x.promoteNodes(first, without, !isMeasured)
	if wrong == "" {
		promised := y.Promised(cut, states[first.ID].Content[cut])
		r.chaos.Note(-1, "standby-promoted", fmt.Sprint(cut))
		if cause = promised.Cause(y.Label); isMeasured {
			wrong = r.takeOver(x, promised, y.LostAt, began)
		} else {
			wrong = x.startAndJudge(promised)
		}
	}
	r.world.Mix(x.world.Digest())
	if check := r.judge.ledger.Compare(judge.I23); wrong != "" {
		check.Fail("P12", cause, "%s", wrong)
	}
}

// standbyStates are by node id. A node that has never reached the source has an empty one.
func (x *restoration) standbyStates() map[int32]*standby.State {
	states := map[int32]*standby.State{}
	for _, n := range x.cluster.Machines {
		if states[n.ID], _ = n.StandbyState(); states[n.ID] == nil { // its promotion says why
			states[n.ID] = &standby.State{}
		}
	}
	return states
}

// choosePromotion returns the node to begin with, or nil if no cut is on all nodes. With faults,
// the operator sometimes takes a node for lost, and promotes it later.
func (x *restoration) choosePromotion(
	states map[int32]*standby.State, hasFaults bool,
) (first *cluster.Node, without []int32) {
	nodes := x.cluster.Machines
	common := func(nodes []*cluster.Node) int64 {
		for _, k := range slices.Backward(states[nodes[0].ID].Cuts) {
			lacks := func(n *cluster.Node) bool { return states[n.ID].Find(k.ID) == nil }
			if !slices.ContainsFunc(nodes, lacks) {
				return k.ID
			}
		}
		return 0
	}
	if common(nodes) == 0 {
		return nil, nil
	}
	lost := x.rand.IntN(len(nodes))
	others := slices.Delete(slices.Clone(nodes), lost, lost+1)
	mayLose := hasFaults && len(states[nodes[0].ID].Brokers) > 1
	if mayLose && x.rand.IntN(3) == 0 && common(others) == common(nodes) {
		nodes, without = others, []int32{nodes[lost].ID}
	}
	isBroker := func(n *cluster.Node) bool { return n.Config().Broker }
	return nodes[slices.IndexFunc(nodes, isBroker)], without
}

// promoteNodes promotes one node after the other. With faults, some lose their power meanwhile,
// and all afterwards.
func (x *restoration) promoteNodes(
	first *cluster.Node, without []int32, hasFaults bool,
) (cut int64, wrong string) {
	isFirst := func(n *cluster.Node) bool { return n == first }
	others := slices.DeleteFunc(slices.Clone(x.cluster.Machines), isFirst)
	for _, n := range append([]*cluster.Node{first}, others...) {
		isItself := func(id int32) bool { return id == n.ID }
		p := n.Promote(cut, slices.DeleteFunc(slices.Clone(without), isItself))
		defer p.Release()
		for hasFaults && x.rand.IntN(2) == 0 && !p.Ended {
			for steps := x.rand.IntN(1500); steps > 0 && !p.Ended; steps-- {
				x.world.Step()
			}
			p.LosePower()
		}
		for !p.Ended && x.world.Step() {
		}
		if !p.Ended || p.Failure != nil {
			return 0, fmt.Sprintf("the promotion of %s failed: %v", n.Name, p.Failure)
		}
		if hasFaults {
			p.LosePower()
		}
		cut = p.Result.Cut
	}
	return cut, ""
}
