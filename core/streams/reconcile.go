package streams

import (
	"errors"
)

// State is how far a member has followed its target, as Kafka numbers it in records. Members of
// consumer groups have other numbers.
type State int8

// The states of a member.
const (
	Stable       State = 1 // it has what it may have in its epoch
	Unrevoked    State = 2 // it must give up tasks before it goes on
	Unreleased   State = 3 // other members still have tasks that it is to have
	UnknownState State = 127
)

// StateOf reads a state from a record; one of a later version is unknown.
func StateOf(v int8) State {
	if v < int8(Stable) || v > int8(Unreleased) {
		return UnknownState
	}
	return State(v)
}

// Place is where a member is on its way to its target.
type Place struct {
	Epoch    int32
	State    State
	Assigned Tasks
	Revoking Tasks // that it must give up, and may still have
}

// MayFollow reports whether a member that has missed answers, and has tasks, can have come here from
// there: all are its own, those included that it must give up, and a copy may have become active.
func (p *Place) MayFollow(tasks *Tasks) bool {
	for role, set := range tasks {
		for task := range set { // order: all are looked up
			isPromoted := Role(role) != Active && has(&p.Assigned, task)
			if !p.Assigned[role].Has(task) && !p.Revoking[role].Has(task) && !isPromoted {
				return false
			}
		}
	}
	return true
}

// ErrLost says that a member must join anew without tasks.
var ErrLost = errors.New("streams: the member is in an unknown state")

// Reconciliation moves a member towards its target by one step. It is as in a consumer group: a
// member first gives up what it is not to have, and gets a task only when no other member has it.
// Besides, a process never has a task twice. A member changes its role in a task without giving it
// up, so that the state stays on its disk.
//
// Invariant: a task is active in one member at most, Assigned and Revoking taken together.
type Reconciliation struct {
	From    Place
	Process string
	Epoch   int32 // of the target
	Target  Tasks
	Owned   *Tasks // what the member says that it has; nil: it does not say
	// Holders is how many members of a process have or revoke a task in a role; of any process if
	// it is empty.
	Holders func(role Role, process string, t Task) int
}

// Next is the member's place after a step; the same one if there is none to take.
func (r *Reconciliation) Next() (Place, error) {
	switch r.From.State {
	case Stable:
		if r.From.Epoch == r.Epoch {
			return r.From, nil
		}
	case Unrevoked:
		if r.stillHas(&r.From.Revoking) {
			return r.From, nil
		}
	case Unreleased:
	default:
		if r.Owned == nil || !r.Owned.IsEmpty() {
			return r.From, ErrLost
		}
	}
	return r.advance(), nil
}

// stillHas reports whether the member may have some of the tasks: it does as long as it does not
// say otherwise.
func (r *Reconciliation) stillHas(some *Tasks) bool {
	return !some.IsEmpty() && (r.Owned == nil || r.Owned.Intersects(some))
}

func (r *Reconciliation) advance() Place {
	kept, revoking, wanted := NoTasks(), NoTasks(), NoTasks()
	state := Stable
	for role := range numRoles {
		for t, epoch := range r.From.Assigned[role] { // order: each on its own
			if r.Target[role].Has(t) {
				kept[role][t] = epoch
			} else if !r.changesRole(role, t) {
				revoking[role][t] = epoch
			}
		}
		for t := range r.Target[role] { // order: each on its own
			switch {
			case kept[role].Has(t):
			case r.isFree(role, t):
				wanted[role][t] = 0
				if role == Active {
					wanted[role][t] = r.Epoch
				}
			default:
				state = Unreleased
			}
		}
	}
	mustRevoke := r.stillHas(&revoking)
	r.keepStates(&kept, &wanted, mustRevoke)
	if mustRevoke {
		return Place{r.From.Epoch, Unrevoked, kept, revoking}
	}
	for role := range numRoles {
		for t, epoch := range wanted[role] { // order: each on its own
			kept[role][t] = epoch
		}
	}
	return Place{r.Epoch, state, kept, NoTasks()}
}

// changesRole reports whether a member that has a task as standby or warm-up task goes on with it
// in another role, and need not give it up. An active task it must give up: other members wait
// until it says that it has.
func (r *Reconciliation) changesRole(role Role, t Task) bool {
	return role != Active && has(&r.Target, t)
}

// keepStates has the member go on with a task whose role changes. A new copy takes the place of
// what the member has at once, also while it must revoke. A copy that is to be the active task
// stays one until then.
func (r *Reconciliation) keepStates(kept, wanted *Tasks, mustRevoke bool) {
	for role := Standby; role < numRoles; role++ {
		for t := range wanted[role] { // order: each on its own
			if has(&r.From.Assigned, t) {
				kept[role][t] = 0
			}
		}
		for t := range r.From.Assigned[role] { // order: each on its own
			isPromoted := wanted[Active].Has(t) && !mustRevoke
			if r.Target[Active].Has(t) && !isPromoted {
				kept[role][t] = 0
			}
		}
	}
}

// has reports whether a task is there in any role.
func has(tasks *Tasks, t Task) bool {
	return tasks[Active].Has(t) || tasks[Standby].Has(t) || tasks[Warmup].Has(t)
}

// isFree reports whether the member may have a task now. No other member of its process may have
// the task in any role. An active task must not be active in any other member of the group, either.
func (r *Reconciliation) isFree(role Role, t Task) bool {
	switch {
	case role == Active && r.others(Active, "", t) > 0:
		return false
	case role == Warmup && r.From.Assigned[Active].Has(t):
		return false
	}
	n := 0
	for other := range numRoles {
		n += r.others(other, r.Process, t)
	}
	return n == 0
}

// others is how many members have a task in a role, without this one.
func (r *Reconciliation) others(role Role, process string, t Task) int {
	n := r.Holders(role, process, t)
	if r.From.Assigned[role].Has(t) || r.From.Revoking[role].Has(t) {
		n--
	}
	return n
}
