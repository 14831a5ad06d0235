package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I21, the last good copy (P12): an outage excuses the loss of a committed record only if no disk
// of a replica holds the record any more. The checker compares each new leader's log with the files
// of the other replicas, also of brokers that are down. I1 then holds every later leader to that
// log.

// defaultRecoveryTimeout is the default of unclean.recovery.timeout.ms.
const defaultRecoveryTimeout = 5 * time.Minute

// vacancy is a leader epoch without a leader, and the election that ended it.
type vacancy struct {
	epoch  int32
	since  scheduler.Instant
	waited time.Duration // until the election
	live   []int32       // the replicas that could have led at the election
}

// noteVacancy takes a partition change that a controller wrote.
func (s *State) noteVacancy(controller *node, p *partition, e *event.Event) {
	if e.Peer < 0 {
		switch v := p.vacancy(e.Epoch); {
		case v == nil:
			p.vacancies = append(p.vacancies, vacancy{epoch: e.Epoch, since: s.now})
		case !s.isDeposed(controller) && !strings.HasSuffix(e.Note, event.Forgotten):
			v.since = s.now // a replica that leaves the ELR has just been heard of
		}
		return
	}
	v, img := p.vacancy(e.Epoch-1), s.in.ControllerImage(controller.id)
	if v == nil || img == nil || p.truth.leaderEpoch >= e.Epoch || s.isDeposed(controller) {
		return
	}
	v.waited, v.live = s.now.Sub(v.since), nil
	reg := p.in(img)
	if reg == nil {
		return
	}
	for _, id := range reg.Replicas {
		if b := img.Broker(id); b != nil && b.Active() && b.HasOnlineDir(reg.Dir(id)) {
			v.live = append(v.live, id)
		}
	}
}

func (p *partition) vacancy(epoch int32) *vacancy {
	for i := len(p.vacancies) - 1; i >= 0; i-- {
		if p.vacancies[i].epoch == epoch {
			return &p.vacancies[i]
		}
	}
	return nil
}

// holders are the replicas whose disks hold a batch. A volume that is not mounted counts.
func (s *State) holders(p *partition, id int32) (found []*replica) {
	for _, r := range p.replicas {
		switch {
		case r.away != nil && r.away.holds(id) && r.away.required >= p.batches[id].next:
		case !r.holds(id) || !s.isAssigned(r):
			continue
		case r.crashed && s.isGoneFromDisk(r, id):
			continue
		case !r.crashed && r.written < p.batches[id].next:
			continue
		}
		found = append(found, r)
	}
	return found
}

// isAssigned reports whether the newest metadata still gives a broker its replica.
func (s *State) isAssigned(r *replica) bool {
	img := s.newestImage()
	if img == nil {
		return true
	}
	reg := r.part.in(img)
	return reg == nil || reg.HasReplica(r.node.id)
}

// reviewLoss narrows the excuse x for a batch that a new leader lacks. It returns the excuse that
// holds, if any, and a replica whose copy of the batch needs that excuse.
func (s *State) reviewLoss(leader *replica, id int32, x Excuse, in commitRun, epoch int32) (Excuse, *replica) {
	p := leader.part
	if x == NoExcuse || x == Retained || p == s.metadata {
		return x, nil
	}
	s.compared(judge.I21)
	holders := s.holders(p, id)
	switch {
	case len(holders) == 0:
		return x, nil
	case x == UncleanElection:
		if r := s.passedOver(leader, holders, epoch); r != nil {
			return NoExcuse, r
		}
		return x, nil
	case s.promises.KafkaRule:
		return KafkaElection, holders[0]
	case s.hasWaitedInVain(p, in.epoch, epoch) && leader.end > 0:
		return ReplicaAbsent, holders[0]
	case s.cannotTellBranches(leader, holders, id):
		return LogsDiverged, holders[0]
	}
	return NoExcuse, holders[0]
}

// passedOver is a live replica whose log continues that of the leader of an unclean election.
func (s *State) passedOver(leader *replica, holders []*replica, epoch int32) *replica {
	v := leader.part.vacancy(epoch - 1)
	if s.promises.KafkaRule || leader.agreed < len(leader.slots) {
		return nil
	}
	if v == nil || s.isOverdue(v) {
		return nil
	}
	for _, r := range holders {
		if slices.Contains(v.live, r.node.id) {
			return r
		}
	}
	return nil
}

func (s *State) isOverdue(v *vacancy) bool {
	timeout := cmp.Or(s.promises.RecoveryTimeout, defaultRecoveryTimeout)
	return timeout > 0 && v.waited >= timeout
}

// hasWaitedInVain reports whether an election between two leader epochs came after the whole wait
// for absent replicas.
func (s *State) hasWaitedInVain(p *partition, after, before int32) bool {
	return slices.ContainsFunc(p.vacancies, func(v vacancy) bool {
		return after < v.epoch && v.epoch < before && s.isOverdue(&v)
	})
}

// cannotTellBranches reports whether the disks do not show which of two diverged logs was
// committed: the new leader has a later epoch than the holders, no holder knows that the batch is
// committed, and no holder was the last leader.
func (s *State) cannotTellBranches(leader *replica, holders []*replica, id int32) bool {
	p := leader.part
	if leader.agreed == len(leader.slots) || len(p.leaders) < 2 {
		return false
	}
	diverges, last := leader.at(leader.agreed).base, p.leaders[len(p.leaders)-2].node
	return !slices.ContainsFunc(holders, func(r *replica) bool {
		return r.node.id == last || r.trusted > diverges ||
			p.batches[r.last()].epoch >= p.batches[leader.last()].epoch
	})
}

// violateLastCopy reports a leader that lacks a committed batch which another disk holds.
func (s *State) violateLastCopy(leader, holder *replica, id int32, epoch int32) {
	p := leader.part
	b := &p.batches[id]
	cause := fmt.Sprintf("broker %d, whose log ends at %d, became leader in epoch %d at %s",
		leader.node.id, leader.end, epoch, Seconds(s.now))
	s.violate("P12", "I21", cause,
		"record %s (%s) is on the disk of broker %d, which must now truncate it: leader %d lacks it",
		recordName(p.id, b.base), s.knownAs(p, b), holder.node.id, leader.node.id)
}
