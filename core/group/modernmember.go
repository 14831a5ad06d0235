package group

// assignable is what a member is assigned: partitions or tasks, each with the member epoch in which
// it got them. The zero value is the empty assignment.
type assignable[A any] interface {
	equal(A) bool
	samePartitions(A) bool // equal apart from the epochs
	sinceZero() A
	size() int
}

// memberMetadata is what members of one type of group report about themselves.
type memberMetadata[X any] interface {
	equal(X) bool
	weight() int64
}

// memberState is how far a member has followed its target assignment, as Kafka numbers it in the
// records of consumer groups.
type memberState int8

const (
	memberStable memberState = 0 // it has all that it may have in its epoch
	unrevoked    memberState = 1 // it must revoke partitions before it continues
	unreleased   memberState = 2 // other members still have partitions of its target
	stateUnknown memberState = 127
)

func memberStateOf(v int8) memberState {
	if v < 0 || v > int8(unreleased) {
		return stateUnknown
	}
	return memberState(v)
}

const (
	leaveEpoch       = -1 // a member leaves permanently
	leaveStaticEpoch = -2 // a static member leaves and will be back
)

// modernMember is a member of a modernGroup. It is immutable once the group has it: a change makes
// a copy.
type modernMember[A assignable[A], X memberMetadata[X]] struct {
	id               string
	instanceID       *string
	rackID           *string
	client           Client
	rebalanceTimeout int32        // ms; -1: not reported
	classic          *classicSide // of a consumer that speaks the classic protocol; else nil
	meta             X

	epoch         int32
	previousEpoch int32 // which it sends if the response with epoch was lost
	state         memberState
	assigned      A
	revoking      A // that it must revoke, and may still have
}

func (mb *modernMember[A, X]) isClassic() bool { return mb.classic != nil }

func (mb *modernMember[A, X]) isReconciledTo(epoch int32) bool {
	return mb.state == memberStable && mb.epoch == epoch
}

// sameMetadata compares what members have reported about themselves.
func (mb *modernMember[A, X]) sameMetadata(o *modernMember[A, X]) bool {
	return sameString(mb.instanceID, o.instanceID) && sameString(mb.rackID, o.rackID) &&
		mb.client == o.client && mb.rebalanceTimeout == o.rebalanceTimeout &&
		mb.classic.equal(o.classic) && mb.meta.equal(o.meta)
}

// samePlace compares how far members are on their way to the target.
func (mb *modernMember[A, X]) samePlace(o *modernMember[A, X]) bool {
	return mb.epoch == o.epoch && mb.state == o.state &&
		mb.assigned.equal(o.assigned) && mb.revoking.equal(o.revoking)
}

// updatedBy returns the member with the fields that a request has; a null field has not changed.
func (mb *modernMember[A, X]) updatedBy(r *memberRequest) *modernMember[A, X] {
	u := *mb
	u.client, u.classic = r.client, r.classic
	u.instanceID, u.rackID = orString(r.instanceID, u.instanceID), orString(r.rackID, u.rackID)
	if r.rebalanceTimeout != -1 {
		u.rebalanceTimeout = r.rebalanceTimeout
	}
	return &u
}

// as returns a static member that is back under another id. It starts without an epoch.
func (mb *modernMember[A, X]) as(id string) *modernMember[A, X] {
	u := *mb
	u.id, u.epoch, u.previousEpoch = id, 0, 0
	return &u
}

// away returns a static member that has left and will be back. It keeps its assignment.
func (mb *modernMember[A, X]) away() *modernMember[A, X] {
	var none A
	u := *mb
	u.epoch, u.assigned, u.revoking = leaveStaticEpoch, mb.assigned.sinceZero(), none
	return &u
}

// moved returns the member in another place.
func (mb *modernMember[A, X]) moved(
	epoch int32, state memberState, assigned, revoking A,
) *modernMember[A, X] {
	u := *mb
	u.previousEpoch, u.epoch, u.state, u.assigned, u.revoking =
		mb.epoch, epoch, state, assigned, revoking
	return &u
}

func sameString(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

func orString(s, other *string) *string {
	if s != nil {
		return s
	}
	return other
}
