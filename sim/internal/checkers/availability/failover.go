package availability

import (
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// checkFencing (A1) requires the active controller to fence a dead broker after one session. A
// new controller starts a new session, and so does one whose timers were late. The rule needs no
// stretch: it holds whatever other faults do.
func (a *Checker) checkFencing() {
	active := a.controller
	if active == nil || !a.stretch.isHealthy(active.ID) {
		return
	}
	for i, n := range a.Cluster.Machines {
		if a.stretch.conditions[i] != dead || !n.IsBroker() {
			continue
		}
		heard := a.Cluster.Net.LastHeard(n.Name, active.Name)
		since := max(a.stretch.entered[i], heard, a.controllerSince, a.punctualSince(active))
		if a.now.Sub(since) <= a.bounds.fence() {
			continue
		}
		check := a.Ledger.Compare(judge.A1)
		if b := active.Broker.Controller().Image().Broker(n.ID); b != nil && !b.Fenced {
			a.fail(check, "controller %d has not fenced broker %d, which has been dead for "+
				"more than %s", active.ID, n.ID, a.bounds.fence())
		}
	}
}

// punctualSince is since when a node's timers have been armed and run on time.
func (a *Checker) punctualSince(n *cluster.Node) (since scheduler.Instant) {
	for _, k := range a.Chaos.Active {
		kind := k.Fault.Kind
		switch {
		case !kind.Has(schedule.StopsTime) && kind != schedule.HangingFollower &&
			kind != schedule.ClockDrift:
		case k.Target() != n.Name:
		case !k.Ended:
			return a.now
		case kind == schedule.ClockDrift: // a timer of then may still be armed
			since = max(since, k.EndedAt.Add(a.bounds.node.SessionTimeout))
		default:
			since = max(since, k.EndedAt)
		}
	}
	return since
}

// checkUnfencing (A1) requires the controller to unfence a healthy broker. It reports whether
// exactly the dead brokers are fenced.
func (a *Checker) checkUnfencing(img *metadata.Image) (isDone bool) {
	isDone = true
	img.Brokers(func(b *metadata.Broker) bool {
		switch c := a.stretch.of(b.ID); {
		case c == leaving || c == dead && !b.Fenced:
			isDone = false
		case c == healthy && b.Fenced:
			isDone = false
			check := a.Ledger.Compare(judge.A1)
			if a.waited(wait{checker: judge.A1, id: b.ID}, 0) > a.bounds.unfence() {
				a.fail(check, "controller %d has kept the healthy broker %d fenced for "+
					"more than %s", a.controller.ID, b.ID, a.bounds.unfence())
			}
		}
		return true
	})
	return isDone
}

// candidacies counts the epochs that healthy voters have opened while they had no controller.
type candidacies struct {
	epoch   int32 // the highest
	count   int
	stretch scheduler.Instant // in which they were counted
}

// checkQuorum (A2) requires a healthy majority of the voters to elect a controller, and all
// healthy nodes to find it. It reports whether they have.
func (a *Checker) checkQuorum() bool {
	deadControllers, isUndecided := 0, false
	for _, n := range a.Cluster.Controllers() {
		c := a.stretch.of(n.ID)
		if c == healthy && !a.hasMajority(n.Broker.Raft().Voters()) {
			return false
		}
		deadControllers += asInt(c != healthy)
		isUndecided = isUndecided || c == hanging || c == leaving
	}
	if a.controller != nil && a.stretch.isHealthy(a.controller.ID) {
		a.candidacies.count = 0
		return a.checkDiscovery(deadControllers)
	}
	if !isUndecided && deadControllers < len(a.Cluster.Controllers()) {
		a.checkElection()
	}
	return false
}

func (a *Checker) hasMajority(voters []raft.Voter) bool {
	count := 0
	for i := range voters {
		// With a new disk, a node is no longer the voter that the others know.
		id := voters[i].ID
		count += asInt(a.stretch.isHealthy(id) && a.Cluster.ByID(id).Broker.Raft().IsVoter())
	}
	return 2*count > len(voters)
}

func (a *Checker) checkElection() {
	if c := &a.candidacies; c.stretch != a.stretch.start {
		c.stretch, c.count = a.stretch.start, 0
	}
	check := a.Ledger.Compare(judge.A2)
	waited := a.waited(wait{checker: judge.A2, id: -1}, int64(a.candidacies.epoch))
	switch {
	case waited > a.bounds.candidacy():
		a.fail(check, "the healthy majority of the voters has had no active controller and "+
			"no new candidate for more than %s", a.bounds.candidacy())
	case a.candidacies.count > mostCandidacies:
		a.fail(check, "the healthy majority of the voters has no active controller after "+
			"%d elections", mostCandidacies)
	}
}

func (a *Checker) checkDiscovery(deadControllers int) (isDone bool) {
	isDone = true
	for i, n := range a.Cluster.Machines {
		if c := a.stretch.conditions[i]; c != healthy && c != leaving {
			continue
		}
		leader, epoch := n.Broker.Raft().LeaderAndEpoch()
		if leader == a.controller.ID && epoch == a.controllerEpoch {
			continue
		}
		isDone = false
		check := a.Ledger.Compare(judge.A2)
		bound := a.bounds.discovery(deadControllers)
		if a.waited(wait{checker: judge.A2, id: n.ID}, int64(a.controllerEpoch)) > bound {
			a.fail(check, "node %d has not found the active controller %d within %s",
				n.ID, a.controller.ID, bound)
		}
	}
	return isDone
}

// checkPartition runs A3 and A4. It reports whether the partition has finished reacting: its
// leader and ISR are healthy, or it has no replica that could lead.
func (a *Checker) checkPartition(img *metadata.Image, p *metadata.Partition) (isDone bool) {
	mayLead := func(id int32) bool {
		b := img.Broker(id)
		return a.stretch.isHealthy(id) && b != nil && b.Active()
	}
	mayNotLead := func(id int32) bool { return !mayLead(id) }
	switch c, b := a.stretch.of(p.Leader), img.Broker(p.Leader); {
	case c == hanging || c == dead && b != nil && !b.Fenced:
		return false // the controller does not know
	case !slices.ContainsFunc(p.ISR, mayLead):
		return p.Leader < 0
	case p.Leader < 0 && p.Recovering && a.comparesLogs() &&
		slices.ContainsFunc(p.Replicas, mayNotLead):
		// Without eligible leader replicas, the last member stays in the ISR after its crash. It
		// may lack records, so the controller waits for the logs of the other replicas.
		return true
	}
	if slices.ContainsFunc(p.Replicas, a.isUnhealthy) {
		a.Ledger.Compare(judge.A3)
	}
	leader := a.knownLeader(p)
	if leader == nil {
		bound, isResuming := a.bounds.reaction(), a.Cluster.IsResuming(p)
		if isResuming {
			if a.Model.MayLackRemoteRecords() ||
				a.Ledger.Waives(judge.A3, judge.StoreUnavailable, !a.canReadRemotely(img, p.Leader)) {
				return false
			}
			bound += a.bounds.acknowledgement() + a.bounds.remoteRetries()
		}
		if a.waited(wait{checker: judge.A3, partition: p.Key()}, int64(asInt(isResuming))) > bound {
			a.fail(a.Ledger.Compare(judge.A3), "%s has had no leader that all healthy brokers know for "+
				"more than %s; the controller has leader %d and ISR %v",
				p.Key(), bound, p.Leader, p.ISR)
		}
		return false
	}
	a.observePaces(p, leader)
	return a.checkShrink(p, leader)
}

// comparesLogs reports whether the controller compares logs before an unsafe election.
func (a *Checker) comparesLogs() bool {
	return a.Schedule.Options.Property(schedule.KeyRecoveryRule) != config.RuleKafka
}

func (a *Checker) isUnhealthy(id int32) bool { return !a.stretch.isHealthy(id) }

// knownLeader returns the replica that leads a partition, if it is healthy, and all healthy
// brokers would send clients to it. Otherwise it returns nil.
func (a *Checker) knownLeader(p *metadata.Partition) *replica.Partition {
	if !a.stretch.isHealthy(p.Leader) {
		return nil
	}
	for i, n := range a.Cluster.Machines {
		if a.stretch.conditions[i] != healthy || !n.IsBroker() {
			continue
		}
		if known := n.Broker.Image().Partition(p.Key()); known == nil || known.Leader != p.Leader {
			return nil
		}
	}
	leader := a.Cluster.ByID(p.Leader).Broker.Replicas().Partition(p.Key())
	if leader == nil || !leader.IsLeader() || leader.LeaderEpoch() != p.LeaderEpoch {
		return nil
	}
	return leader
}

// checkShutdowns (A3) requires a controlled shutdown in a healthy cluster to end soon.
func (a *Checker) checkShutdowns() {
	at := slices.Index(a.stretch.conditions, leaving)
	if at < 0 || !a.isOnlyFault(schedule.CleanRestart) {
		return
	}
	check := a.Ledger.Compare(judge.A3)
	if a.now.Sub(a.stretch.entered[at]) > a.bounds.shutdown() {
		a.fail(check, "the controlled shutdown of node %d has not ended within %s",
			a.Cluster.Machines[at].ID, a.bounds.shutdown())
	}
}

// onStopped (A3) requires such a shutdown to leave no partition waiting for a session to expire.
func (a *Checker) onStopped(node int32, now scheduler.Instant) {
	a.stretch.observe(now)
	if !a.bounds.node.ControlledShutdown || !a.isOnlyFault(schedule.CleanRestart) {
		return
	}
	check := a.Ledger.Compare(judge.A3)
	a.Cluster.NewestImage().Partitions(func(p *metadata.Partition) bool {
		if p.Leader == node {
			a.fail(check, "broker %d still leads %s after its controlled shutdown",
				node, p.Key())
		}
		return p.Leader != node
	})
}

// logEnd is where a leader's log ended at the first look of a stretch or of a leader epoch.
type logEnd struct {
	stretch scheduler.Instant
	epoch   int32
	offset  int64
}

// checkShrink (A4) requires a leader to drop a follower that has stopped fetching. The time counts
// from the next append: a follower that has every record stays in the ISR. It reports whether the
// whole ISR is healthy.
func (a *Checker) checkShrink(p *metadata.Partition, leader *replica.Partition) (isDone bool) {
	at := slices.IndexFunc(p.ISR, a.isUnhealthy)
	if at < 0 {
		return true
	}
	end, first := leader.Log().LogEndOffset(), a.logEnds[p.Key()]
	if first.stretch != a.stretch.start || first.epoch != p.LeaderEpoch {
		a.logEnds[p.Key()] = logEnd{a.stretch.start, p.LeaderEpoch, end}
		return false
	}
	if id := p.ISR[at]; end > first.offset && a.stretch.of(id) != leaving {
		check := a.Ledger.Compare(judge.A4)
		if a.waited(wait{checker: judge.A4, partition: p.Key(), id: id}, 0) > a.bounds.shrink() {
			a.fail(check, "leader %d has kept broker %d in the ISR of %s, though that "+
				"broker has lagged for more than %s",
				p.Leader, id, p.Key(), a.bounds.shrink())
		}
	}
	return false
}

// canCommit reports whether a partition's leader is known, and has a healthy ISR of at least
// min.insync.replicas.
func (a *Checker) canCommit(p *metadata.Partition) bool {
	if p == nil || slices.ContainsFunc(p.ISR, a.isUnhealthy) || a.knownLeader(p) == nil {
		return false
	}
	return len(p.ISR) >= a.bounds.minISR(a.Cluster.Image(p.Leader), p)
}

// checkProducers (A5) requires a partition that can commit to acknowledge a producer that knows
// its leader. A broker responds in order, so the producer's other partitions there count too.
func (a *Checker) checkProducers(img *metadata.Image) {
	for _, p := range a.Clients.Producers {
		if p.IsLimited() || a.stretch.excusesClient(judge.A5, p.Name) {
			continue
		}
		for _, l := range p.Lanes {
			blocks := func(other *client.Lane) bool {
				reg := img.Partition(other.Part.ID)
				return other.Part.Leader == l.Part.Leader &&
					(!a.canCommit(reg) || reg.Leader != other.Part.Leader)
			}
			if !l.IsSending() || slices.ContainsFunc(p.Lanes, blocks) {
				continue
			}
			check := a.Ledger.Compare(judge.A5)
			w := wait{checker: judge.A5, partition: l.Part.ID, id: int32(p.Index())}
			w.epoch = img.Partition(l.Part.ID).LeaderEpoch // each leader gets the whole time
			if bound := a.bounds.acknowledgement(); a.waited(w, l.Batches[0].First) > bound {
				a.fail(check, "leader %d of %s has not acknowledged record %d of %s "+
					"within %s, though its ISR is healthy",
					l.Part.Leader, l.Part.ID, l.Batches[0].First, p.Name, bound)
			}
		}
	}
}

func asInt(yes bool) int {
	if yes {
		return 1
	}
	return 0
}
