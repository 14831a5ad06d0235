// Package statelimit counts the memory of the state that clients create on a node, and decides
// whether a client may create more.
//
// It never removes state. A follower, a coordinator that loads its partition and a node that starts
// keep all that their logs have, also above the limit. Only requests are rejected.
//
// All kinds of state share one limit. Its last quarter is reserved, so that the client that has
// filled it fails first:
//
//	full to    from there on, the node rejects
//	16/32      nothing, but it warns
//	24/32      new state of the client ids that have created most
//	25/32      new state of the principals that have created most, or of such hosts if anonymous
//	29/32      all new state
//
// Above 24/32, existing state may grow by 3/32 in all, even if the node has loaded more than its
// limit. The largest client ids may use a third of that, and the largest principals two thirds.
// Small clients may always bring a kind up to 1/32, so that a node with too many partitions still
// accepts some producers.
//
// The methods of a nil Ledger and a nil Gauge count nothing, and admit everything.
package statelimit

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/scheduler"
)

// Kind is a kind of state.
type Kind uint8

// The kinds.
const (
	Producers    Kind = iota // an entry for each producer id in each replica
	Transactions             // transactional ids, and the aborted transactions in each replica
	Groups                   // groups of all types, with their members and assignments
	Offsets                  // committed offsets
	ShareState               // share-partitions, at their leaders and coordinators
	Metadata                 // topics, hosted replicas, configs, ACLs, quotas and credentials
	numKinds
)

var kindNames = [numKinds]string{
	"producers", "transactions", "groups", "offsets", "share_state", "metadata",
}

func (k Kind) String() string { return kindNames[k] }

// The bytes of items that one package admits and another counts.
const (
	ProducerBytes       = 256  // an entry in one replica, with its part of a snapshot
	AbortBytes          = 48   // an entry of a transaction index, with the spare room of its slice
	SharePartitionBytes = 1000 // at its leader and its coordinator together
)

// Want says what a request needs memory for.
type Want uint8

// The wants.
const (
	New    Want = iota // a producer, member, offset or topic that does not exist
	Growth             // of an existing producer, member, offset or topic
	// Return is of a member to a group that has offsets. It passes as either of the two.
	Return
)

// Room is the bytes of state that a node holds, and may hold.
type Room struct {
	Used, Limit int64
	OfKind      int64 // the part of Used that is of the kind in question
}

// Fill returns how full the room is with some more bytes, in 1024ths.
func (r Room) Fill(bytes int64) int64 { return (r.Used + bytes) << 10 / max(r.Limit, 1) }

// IsTight reports whether the room is full enough for a warning.
func (r Room) IsTight() bool { return r.Limit > 0 && r.Used >= r.Limit/2 }

// Ledger is the count of one node.
type Ledger struct {
	loop   scheduler.Loop
	events event.Sink
	limit  int64
	kinds  [numKinds]account
	used   int64 // Invariant: it is the sum over the kinds
	// forgotten is the bytes of expired producers that a replay of the logs would create again.
	forgotten int64

	inReserveAt scheduler.Instant // the last request that needed the last quarter

	client   Client
	holders  holders
	warnedAt int64 // eighths of the limit
}

// account is the count of one kind.
type account struct {
	main *Gauge
	used int64
	// grown is the net growth above 24/32. Only a decrease of the same kind lowers it, because the
	// producers rise without an admission and fall again with each transaction.
	grown      int64
	rejections int64
	quietUntil scheduler.Instant // no rejection is reported before
}

// NewLedger returns a ledger with a limit in bytes, or nil if that is 0.
func NewLedger(loop scheduler.Loop, events event.Sink, limit int64) *Ledger {
	if limit == 0 {
		return nil
	}
	l := &Ledger{loop: loop, events: events, limit: limit}
	for kind := range numKinds {
		l.kinds[kind].main = l.NewGauge(kind, func() int64 { return 0 })
	}
	return l
}

// Serve sets the present client, and returns its predecessor. Nil is the node itself.
func (l *Ledger) Serve(c Client) (was Client) {
	if l != nil {
		was, l.client = l.client, c
	}
	return was
}

// Serving returns a function that runs work for the present client, also in a later turn.
func (l *Ledger) Serving() func(work func()) {
	var c Client
	if l != nil {
		c = holderOf(l.client) // the request may be over by then
	}
	return func(work func()) {
		was := l.Serve(c)
		work()
		l.Serve(was)
	}
}

// IsServing reports whether a client asks, and no node of the cluster.
func (l *Ledger) IsServing() bool { return l != nil && holderOf(l.client) != holder{} }

// Room returns the room of this node for a kind.
func (l *Ledger) Room(kind Kind) Room {
	if l == nil {
		return Room{}
	}
	return Room{Used: l.used, Limit: l.limit, OfKind: l.kinds[kind].used}
}

// Admit decides whether the present client may add bytes to a kind. A Gauge must count them.
func (l *Ledger) Admit(kind Kind, want Want, bytes int64) *Rejection {
	return l.AdmitOn(ThisNode, l.Room(kind), kind, want, bytes)
}

// ThisNode stands for the id of the ledger's own node.
const ThisNode = -1

// AdmitOn is Admit for state that takes the room of some node, such as a follower.
func (l *Ledger) AdmitOn(node int32, room Room, kind Kind, want Want, bytes int64) *Rejection {
	if l == nil || bytes <= 0 {
		return nil
	}
	by := holderOf(l.client)
	excess := min(room.Used+bytes-room.Limit*24/32, bytes)
	l.forgetOldGrowth(excess > 0)
	if want == Return {
		want = Growth
		if l.admitsInReserve(by, room, kind, New, bytes, excess) {
			want = New
		}
	}
	if excess > 0 && !l.admitsInReserve(by, room, kind, want, bytes, excess) {
		return l.reject(kind, by, node, room, bytes)
	}
	if want == Growth {
		l.kinds[kind].grown += max(excess, 0)
	}
	l.holders.add(by, bytes)
	return nil
}

// allowance is for one size of holder, in 32nds of the limit.
type allowance struct {
	fill   int64 // up to which it may add new state
	growth int64 // of all existing state above 24/32
}

var (
	ofLargeClient = allowance{fill: 24, growth: 1}
	ofLargeOrigin = allowance{fill: 25, growth: 2}
	ofSmallHolder = allowance{fill: 29, growth: 3}
)

// admitsInReserve decides about a request that would take excess bytes of the last quarter.
func (l *Ledger) admitsInReserve(by holder, room Room, kind Kind, want Want,
	bytes, excess int64) bool {
	may, least := ofSmallHolder, l.leastOfLarge(room, kind)
	switch {
	case l.holders.clients.isAmongLargest(by, bytes, least):
		may = ofLargeClient
	case l.holders.origins.isAmongLargest(by.origin(), bytes, least):
		may = ofLargeOrigin
	}
	if want == Growth { // a node's request follows from an admitted request of a client
		return by == holder{} || l.grown()+excess <= room.Limit*may.growth/32
	}
	isRareKind := may == ofSmallHolder && room.OfKind+bytes <= room.Limit/32
	return isRareKind || room.Used+bytes <= room.Limit*may.fill/32
}

// leastOfLarge returns the bytes below which a holder is small, even if it is the largest one here.
// Clients of other nodes may have filled the room of a follower or a broker.
func (l *Ledger) leastOfLarge(room Room, kind Kind) int64 {
	used := room.Used
	if kind == Metadata { // the controller admits all of it, but its own count lacks the replicas
		used = max(l.used, room.Used-room.OfKind)
	}
	return min(used, room.Limit) / 32
}

func (l *Ledger) grown() (bytes int64) {
	for kind := range l.kinds {
		bytes += l.kinds[kind].grown
	}
	return bytes
}

// forgetOldGrowth gives the allowance back when the state has left the reserve. It waits a minute,
// because other requests may be for a node whose state has not.
func (l *Ledger) forgetOldGrowth(isInReserve bool) {
	now := l.loop.Now()
	if isInReserve {
		l.inReserveAt = now
	}
	if now.Sub(l.inReserveAt) < time.Minute {
		return
	}
	for kind := range l.kinds {
		l.kinds[kind].grown = 0
	}
}

// change takes the news of a gauge.
func (l *Ledger) change(kind Kind, bytes int64) {
	a := &l.kinds[kind]
	a.used += bytes
	l.used += bytes
	invariant.Check(a.used >= 0, "the state of %s has %d bytes", kind, a.used)
	if bytes < 0 {
		a.grown = max(a.grown+bytes, 0)
		l.holders.shrinkTo(l.used)
	}
	l.warnIfDue()
}

// Forget counts bytes of producers that have expired and are still in a log after its last
// snapshot; negative ones end that. It reports whether a restart would need too much for them.
func (l *Ledger) Forget(bytes int64) (isTooMuch bool) {
	if l == nil {
		return false
	}
	l.forgotten += bytes
	return l.forgotten > l.limit/16
}
