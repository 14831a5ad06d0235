package check

import (
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/checkers/compaction"
	"github.com/lockstep/lockstep/sim/internal/checkers/coordinators"
	"github.com/lockstep/lockstep/sim/internal/checkers/elections"
	"github.com/lockstep/lockstep/sim/internal/checkers/health"
	"github.com/lockstep/lockstep/sim/internal/checkers/idempotence"
	"github.com/lockstep/lockstep/sim/internal/checkers/localstorage"
	"github.com/lockstep/lockstep/sim/internal/checkers/quorum"
	"github.com/lockstep/lockstep/sim/internal/checkers/replication"
	"github.com/lockstep/lockstep/sim/internal/checkers/responses"
	"github.com/lockstep/lockstep/sim/internal/checkers/tiered"
	"github.com/lockstep/lockstep/sim/internal/checkers/transactions"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// State is the model of one run, with the checkers that follow it.
type State struct {
	model  *logmodel.Cluster
	ledger *judge.Ledger
	found  judge.Violations // until AfterTurn, Liveness or AtEnd returns them

	coordinators *coordinators.Checker
	health       *health.Checker
	idempotence  *idempotence.Checker
	quorum       *quorum.Checker
	responses    *responses.Checker
	storage      *localstorage.Checker
	tiered       *tiered.Checker
	transactions *transactions.Checker
}

// NewState starts the checkers of a run.
func NewState(in Inspector, p Promises) *State {
	model := logmodel.New(in, p)
	s := &State{model: model}
	l := judge.New(func() scheduler.Instant { return model.Now }, s.collect)
	l.Forbid(judge.Waiver(p.Strict))
	s.ledger = l

	// The families see each hook in this order, and a run reports the first violation.
	s.transactions = transactions.New(l, model)
	elections.New(l, model)
	s.quorum = quorum.New(l, model)
	replication.New(l, model)
	s.tiered = tiered.New(l, model) // it lets a log start later, so it comes before localstorage
	s.storage = localstorage.New(l, model)
	compaction.New(l, model)
	s.idempotence = idempotence.New(l, model)
	s.coordinators = coordinators.New(l, model)
	s.responses, s.health = responses.New(l, model), health.New(l, model)
	return s
}

func (s *State) collect(v Violation) {
	v.Seq, v.T = s.model.Seq, s.model.Now
	s.found.Add(v)
}

// Observe takes an event, at once.
func (s *State) Observe(o *Observation) { s.model.Observe(o) }

// AfterTurn checks what the events of a turn have changed. It returns the first violation, or nil.
func (s *State) AfterTurn(node int32, now scheduler.Instant) *Violation {
	s.model.AfterTurn(now)
	return s.found.TakeFirst()
}

// Liveness returns what is not healthy yet, when the cluster has had its time after the heal.
func (s *State) Liveness(now scheduler.Instant) []Violation {
	s.health.Liveness(now)
	return s.found.Take()
}

// AtEnd audits every log of every node that is up. Nothing may be in flight.
func (s *State) AtEnd(now scheduler.Instant) []Violation {
	s.model.AtEnd(now)
	return s.found.Take()
}

// Losses are the committed records that were lost as the configuration allows, by reason.
func (s *State) Losses() []Loss { return s.model.Losses() }

// MayHang reports whether a transaction may stay open for ever: records of it, its markers, or what
// its coordinator knew are lost as the configuration allows.
func (s *State) MayHang() bool { return s.model.MayHang() }

// ExcuseHang takes the excuse for a run whose clients have not finished, if MayHang.
func (s *State) ExcuseHang() bool { return s.transactions.ExcuseHang() }

// ExpectTiering turns on the checkers of tiered storage.
func (s *State) ExpectTiering() { s.tiered.ExpectTiering() }

// WatchStore adds the checks of read-backs and of the copy quota (0: none) to ExpectTiering.
func (s *State) WatchStore(b *simstore.Bucket, copyQuota int64) {
	s.tiered.WatchDownloads(b)
	s.tiered.ExpectCopyQuota(copyQuota)
}

// TierUnsettled returns one piece of work that tiered storage has not done; empty if there is none.
func (s *State) TierUnsettled(withLocalRetention bool) string {
	return s.tiered.TierUnsettled(withLocalRetention)
}

// ObjectWritten says that a node's Put has taken effect.
func (s *State) ObjectWritten(node int32, key string, content []byte, now scheduler.Instant) {
	s.tiered.ObjectWritten(node, key, content, now)
}

// ObjectDeleted says that a node's Delete has removed an object.
func (s *State) ObjectDeleted(node int32, key string, now scheduler.Instant) {
	s.tiered.ObjectDeleted(node, key, now)
}

// HasLostRemoteMetadata reports whether __remote_log_metadata has lost committed records, as its
// configuration allows.
func (s *State) HasLostRemoteMetadata() bool {
	return s.tiered.HasLostRemoteMetadata(judge.LV)
}

// Excuses are what the checkers of the run have excused, those of History and Groups as well.
func (s *State) Excuses() *Excuses { return s.ledger.Excuses() }

// Ledger returns the record of what the run has checked. It is nil if the run has no checkers.
func (s *State) Ledger() *judge.Ledger {
	if s == nil {
		return nil
	}
	return s.ledger
}

// Model returns the model of the logs, for checkers that also need the run's nodes and faults.
func (s *State) Model() *logmodel.Cluster { return s.model }

// Counter returns how often each checker has compared something. It is nil without checkers.
func (s *State) Counter() *judge.Counter {
	if s == nil {
		return nil
	}
	return s.ledger.Counter()
}

// Exemptions returns the exemptions that this run has used. It is nil without checkers.
func (s *State) Exemptions() *judge.Exemptions {
	if s == nil {
		return nil
	}
	return s.ledger.Exemptions()
}
