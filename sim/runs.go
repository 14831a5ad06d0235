package sim

import (
	"io"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/table"
)

// Runs and stages are in the package run.
type (
	Check         = run.Check
	Checker       = run.Checker
	Cluster       = cluster.Cluster
	Feature       = run.Feature
	FeatureCounts = run.FeatureCounts
	KindCounts    = run.KindCounts
	Loss          = run.Loss
	Measurement   = run.Measurement
	Node          = cluster.Node
	Nobody        = run.Nobody
	Promise       = run.Promise
	Result        = run.Result
	RunOptions    = run.RunOptions
	Stage         = run.Stage
	Stats         = run.Stats
	TxnCounts     = client.TxnCounts
	Verdict       = run.Verdict
	Violation     = run.Violation
	Watcher       = run.Watcher
	Workload      = run.Workload
)

// The verdicts.
const (
	Passed       = run.Passed
	Violated     = run.Violated
	Inconclusive = run.Inconclusive
	Broken       = run.Broken
	Interrupted  = run.Interrupted
)

// The features.
const (
	AcksAll             = run.AcksAll
	AcksOne             = run.AcksOne
	AcksNone            = run.AcksNone
	Idempotence         = run.Idempotence
	FetchSessions       = run.FetchSessions
	Elections           = run.Elections
	UncleanElections    = run.UncleanElections
	EligibleReplicas    = run.EligibleReplicas
	ISRShrinks          = run.ISRShrinks
	ISRGrows            = run.ISRGrows
	ISRRefused          = run.ISRRefused
	Truncations         = run.Truncations
	Divergences         = run.Divergences
	Recoveries          = run.Recoveries
	TornTails           = run.TornTails
	SegmentRolls        = run.SegmentRolls
	Retention           = run.Retention
	RemovedReplicas     = run.RemovedReplicas
	FencedBrokers       = run.FencedBrokers
	ControlledShutdowns = run.ControlledShutdowns
	FailedLogDirs       = run.FailedLogDirs
	QuorumElections     = run.QuorumElections
	Prevotes            = run.Prevotes
	QuorumTruncations   = run.QuorumTruncations
	SnapshotsWritten    = run.SnapshotsWritten
	SnapshotsLoaded     = run.SnapshotsLoaded
	Transactions        = run.Transactions
	ReadCommitted       = run.ReadCommitted
	Copies              = run.Copies
)

// Run plays a schedule to its end, or to its first violation.
func Run(s *Schedule, o RunOptions) *Result { return run.Run(s, o) }

// WithCheckers returns a copy of s that also runs the checkers. Run, Shrink, Explain and Blame
// honour them.
func WithCheckers(s *Schedule, checkers ...Checker) *Schedule {
	return run.WithCheckers(s, checkers...)
}

// NewStage builds the cluster of a schedule, to be played step by step.
func NewStage(s *Schedule, t Tracer) (*Stage, error) { return run.NewStage(s, t) }

// LeaderIs and the others are conditions for a Stage to wait for.
func LeaderIs(p event.Partition, node int32) func(*Cluster) bool { return run.LeaderIs(p, node) }

// ISRIs holds when the newest metadata has that ISR.
func ISRIs(p event.Partition, ids ...int32) func(*Cluster) bool { return run.ISRIs(p, ids...) }

// VoterIs holds when a node has a role in the quorum, as event.RaftBecame names it.
func VoterIs(node int32, role string) func(*Cluster) bool { return run.VoterIs(node, role) }

// ControllerIs holds when a node is the active controller; any if node is 0.
func ControllerIs(node int32) func(*Cluster) bool { return run.ControllerIs(node) }

// IsWell holds when every node is ready, every partition led and every ISR full.
func IsWell(c *Cluster) bool { return run.IsWell(c) }

// Promises is the table that runs are judged by.
func Promises() []Promise { return run.Promises() }

// PrintPromises writes it for people.
func PrintPromises(w io.Writer) {
	table.Paragraph(w, "", "The defaults: "+judge.Defaults+".")
	table.Paragraph(w, "", judge.DefaultGuarantee)
	t := table.NewLeft(w)
	for _, p := range Promises() {
		_ = t.Append(p.ID, p.With, p.Holds)
		if p.Limits != "" {
			_ = t.Append("", "limits of "+p.ID, p.Limits)
		}
		if p.Unsafe != "" {
			_ = t.Append("", "with other settings", p.Unsafe)
		}
	}
	_ = t.Render()
}

// MissedCanaries plays runs in worlds that lie, and names those that no checker noticed.
func MissedCanaries(o RunOptions) (missed []string) { return run.MissedCanaries(o) }
