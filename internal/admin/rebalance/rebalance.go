// Package rebalance moves replicas through the admin API: it reads a cluster, has package plan
// decide, and runs the reassignments under a replication throttle. It is deterministic behind
// internal/admin/seam, so it runs in lockstepd and in the simulator.
//
// A run keeps no state of its own. The cluster knows which reassignments are in progress, and a
// run marks the throttles that it sets (see throttle.go), so a new run continues a killed one.
package rebalance

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// rounds bounds how often a run plans. It plans again for the partitions that were created or
// changed meanwhile.
const rounds = 10

// ErrNoBroker is wrapped by the error for a broker id that the cluster does not know.
var ErrNoBroker = errors.New("is not registered and has no replicas")

// Options configure a run.
type Options struct {
	Host   seam.Host
	Client seam.Client
	Goal   plan.Goal
	// Uncordon lists cordoned brokers that get replicas again.
	Uncordon []int32
	// Throttle is how many bytes per second a broker may send, and receive, for moving replicas.
	Throttle int64
	// MovesPerBroker is how many replicas one broker copies at a time.
	MovesPerBroker int
	// Timeout ends a run that has made no progress for so long.
	Timeout time.Duration

	Planned  func(*Report)      // gets the first plan, before anything changes; may be nil
	Progress func(Progress)     // may be nil
	Retrying func(reason error) // may be nil
}

// Report is a plan, and what became of it.
type Report struct {
	*plan.Plan
	Notes []string `json:"notes"`
	// Moved counts the reassignments that the run started and saw complete.
	Moved   int `json:"moved"`
	Elected int `json:"elected"`
	// Cancelled counts the reassignments that the run took back.
	Cancelled int `json:"cancelled"`
	// Throttled: a throttle of this or an earlier run may still be set.
	Throttled bool `json:"throttled"`
	// Voters are the removed brokers that are also controller voters.
	Voters       []int32 `json:"voters"`
	Unregistered []int32 `json:"unregistered"`
}

// Progress is the state of the reassignments of one plan.
type Progress struct {
	Done, Moving, Total int // partitions
	Others              int // reassignments in progress that the plan did not start
	Copied, Bytes       int64
	OthersLeft          int64 // bytes
}

type run struct {
	Options
	*admin
	report *Report
}

func newRun(o Options) *run {
	invariant.Check(o.Throttle > 0 && o.MovesPerBroker > 0 && o.Timeout > 0, "rebalance: no limits")
	return &run{
		Options: o,
		admin: &admin{client: o.Client, host: o.Host, retrying: o.Retrying, patience: o.Timeout,
			via: seam.AnyBroker},
		report: &Report{Notes: []string{}, Voters: []int32{}, Unregistered: []int32{}},
	}
}

// Preview plans and changes nothing. The report is never nil; its Plan is nil if there is none.
// With a plan that cannot reach the whole goal, the error says what is missing.
func Preview(o Options) (*Report, error) {
	r := newRun(o)
	if _, err := r.begin(); err != nil {
		return r.report, err
	}
	return r.report, r.unreached(r.report.Plan)
}

// Execute plans and runs the plan. After a failure it removes the throttles too, unless
// reassignments that need them are still in progress.
func Execute(o Options) (*Report, error) {
	r := newRun(o)
	s, err := r.begin()
	if err == nil {
		err = r.checkConfigsVisible(s)
	}
	if err != nil {
		return r.report, err
	}
	if err = r.reachGoal(s); err != nil {
		r.patience = min(r.patience, shortPatience)
		if moving, failed := r.listOwn(); failed == nil && len(moving) == 0 {
			_ = r.removeThrottles() // Throttled reports a failure
		}
	}
	return r.report, err
}

// Cancel takes back the reassignments that earlier runs left in progress, removes their throttles,
// and uncordons the brokers of Goal.Remove.
func Cancel(o Options) (*Report, error) {
	r := newRun(o)
	s, err := r.observe()
	if err != nil {
		return r.report, err
	}
	if err := s.checkBrokers(o.Goal.Remove); err != nil {
		return r.report, err
	}
	r.report.Throttled = true
	own, err := r.listOwn()
	if err != nil {
		return r.report, err
	}
	return r.report, errors.Join(r.cancel(own), r.removeThrottles(), r.uncordon(s, o.Goal.Remove))
}

// begin makes the first plan.
func (r *run) begin() (*snapshot, error) {
	s, err := r.observe()
	if err != nil {
		return nil, err
	}
	if err := r.checkGoal(s); err != nil {
		return nil, err
	}
	if r.report.Plan, err = r.plan(s); err != nil {
		return nil, err
	}
	if err := r.addNotes(s); err != nil {
		return nil, err
	}
	if r.Planned != nil {
		r.Planned(r.report)
	}
	return s, nil
}

func (r *run) plan(s *snapshot) (*plan.Plan, error) {
	return plan.Make(s.cluster(r.Goal.Remove, r.Uncordon), r.Goal)
}

func (r *run) reachGoal(s *snapshot) error {
	if err := errors.Join(r.cordon(s), r.uncordon(s, r.Uncordon)); err != nil {
		return err
	}
	// Sizes change all the time, so later plans would always find bytes to move.
	r.Goal.IgnoreBytes = true
	p := r.report.Plan
	for round := 0; len(p.Moves)+len(s.moving) > 0; round++ {
		if round == rounds {
			return fmt.Errorf("%d partitions still have to move after %d plans: other clients "+
				"keep creating or reassigning partitions", len(p.Moves), rounds)
		}
		err := r.cancel(s.movingTo(r.Goal.Remove))
		if err == nil {
			err = r.move(s, p.Moves)
		}
		if err == nil {
			s, p, err = r.planAgain()
		}
		if err != nil {
			return err
		}
	}
	if err := r.removeThrottles(); err != nil {
		return err
	}
	if err := r.electPreferred(); err != nil {
		return err
	}
	r.report.OfflineReplicas = p.OfflineReplicas
	if err := r.unreached(p); err != nil {
		return err
	}
	return r.release(s)
}

// planAgain waits for a broker that restarts, because a plan without it would move too much.
func (r *run) planAgain() (s *snapshot, p *plan.Plan, err error) {
	err = r.persist("checking the result", func() error {
		if s, err = r.snapshot(); err != nil {
			return err
		}
		if err = r.checkAllUp(s); err == nil {
			p, err = r.plan(s)
		}
		return err
	})
	return s, p, err
}

func (r *run) notef(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.report.Notes, note) {
		r.report.Notes = append(r.report.Notes, note)
	}
}

// unreached returns the part of the goal that a plan does not reach. A removal does not repair the
// replicas of other brokers, so it only notes them.
func (r *run) unreached(p *plan.Plan) error {
	if len(p.OfflineReplicas) == 0 {
		return offlineError(p)
	}
	if len(r.Goal.Remove) > 0 {
		r.noteStaying(p)
		return offlineError(p)
	}
	return errors.Join(offlineError(p), fmt.Errorf("%s. A move needs a leader, and a further "+
		"broker that is not cordoned and keeps the partition's number of racks. Repair or replace "+
		"the disk, and restart its broker", staying(p)))
}

func offlineError(p *plan.Plan) error {
	if len(p.Offline) == 0 {
		return nil
	}
	return fmt.Errorf("partitions without a leader cannot be copied: %s. Start a broker that has "+
		"their records, or delete their topics", some(p.Offline))
}

// some names the first few of a list of partitions or replicas.
func some[T fmt.Stringer](ids []T) string {
	const shown = 5
	text := ids[0].String()
	for _, id := range ids[1:min(len(ids), shown)] {
		text += ", " + id.String()
	}
	if len(ids) > shown {
		text += fmt.Sprintf(" and %d more", len(ids)-shown)
	}
	return text
}
