package run

import (
	"slices"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/checkers/quorum"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

var _ fault.RecoveryWitness = (*monitor)(nil)

// Replaced says that a node that is down has an empty disk in place of the one with some of its logs.
func (j *monitor) Replaced(node int32, had func(p event.Partition) bool) {
	if j.state != nil {
		j.state.Replaced(node, had, j.run.world.Now())
	}
}

// Unrepaired describes a log whose files on a node lack records or have wrong ones, or returns "".
func (j *monitor) Unrepaired(node int32) string {
	if j.state == nil || j.isForked() {
		return ""
	}
	// A wrong topic id in partition.metadata gives the model a replica of a topic that never was.
	model := j.state.Model()
	n := *model.Node(node)
	n.Replicas = slices.DeleteFunc(slices.Clone(n.Replicas), func(r *logmodel.Replica) bool {
		return r != nil && model.Names[r.Partition.ID] != r.Partition
	})
	return model.Unrepaired(&n)
}

// MajorityLost says that the disks of a majority of the voters were just replaced.
func (j *monitor) MajorityLost(newCluster bool) {
	if j.state != nil {
		j.copies.MajorityLost(newCluster, j.run.world.Now())
	}
}

// RecoveryBegins says that `lockstepd recover` is about to read the disks.
func (j *monitor) RecoveryBegins() {
	if j.state != nil {
		quorum.Planning(j.copies, j.run.world.Now())
	}
}

// RecoveryPlanned says what `lockstepd recover` has reported on a node.
func (j *monitor) RecoveryPlanned(node int32, plan *core.RecoveryPlan) {
	if j.state == nil {
		return
	}
	reported := make([]quorum.ReportedCopy, len(plan.Survivors))
	for i, s := range plan.Survivors {
		reported[i] = quorum.ReportedCopy{Node: s.NodeID, End: s.End.EndOffset}
	}
	for _, loss := range plan.Losses {
		reported[loss.Survivor].Lost = loss.Items
	}
	quorum.Planned(j.copies, reported[plan.Source])
	for i, s := range plan.Survivors {
		if s.Addr == "" && i != plan.Source {
			j.copies.Reported(node, reported[plan.Source], reported[i], j.run.world.Now())
		}
	}
}

// Recovering says that `lockstepd recover` is about to write the metadata of source to a node.
func (j *monitor) Recovering(node, source, lastEpoch int32) {
	if j.state != nil {
		j.copies.Recovering(node, source, lastEpoch, j.run.world.Now())
	}
}

// Recovered says that the command has succeeded.
func (j *monitor) Recovered(node int32) {
	if j.state != nil {
		j.copies.Recovered(node, j.run.world.Now())
	}
}

// VotersConfigured says that all nodes are down, and start next with these static voters.
func (j *monitor) VotersConfigured(ids []int32) {
	if j.state != nil {
		j.state.SetVoters(ids)
	}
}

// forkReason says why most checkers stop after the excuse metadata-forked.
const forkReason = "a majority of the voters lost their disks and continued without committed " +
	"metadata (metadata-forked)"

// isForked reports whether the quorum went on without committed metadata, as the loss of a majority
// of its disks allows. From then on only P12 and the core's assertions are checked.
func (j *monitor) isForked() bool { return j.state != nil && j.copies.Forked() }

// outsideReporter takes what clients and faults report, until the metadata forks.
type outsideReporter struct{ *run }

func (r outsideReporter) Violate(promise, checker, text, cause string) {
	if !r.judge.isForked() || promise == "P12" {
		r.run.Violate(promise, checker, text, cause)
	}
}

func (r outsideReporter) Report(v Violation) {
	if !r.judge.isForked() || v.Promise == "P12" {
		r.run.Report(v)
	}
}
