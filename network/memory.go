package network

import "errors"

// ErrMemory ends a connection for the sake of the node's memory budget. The error that wraps it
// names the limit.
var ErrMemory = errors.New("connection closed to stay within the memory budget")

// Class is the part of a node's memory budget that a connection uses.
type Class uint8

// The classes of connections.
const (
	Client          Class = iota
	Unauthenticated       // has not completed SASL authentication
	Node                  // of another broker or controller: replication and the quorum
	// Leader is a dialed connection on which a follower fetches. Only its received frames count,
	// and no other dialed connection does.
	Leader
)

// Budgeted is an accepted Conn of a network that may have a memory budget. The network counts
// each received frame until it is settled, and each sent frame until it is written.
type Budgeted interface {
	// SetClass replaces Protocol.Classify for the frames that begin to arrive from now on.
	SetClass(Class)
	// HoldResponse counts n bytes of a response that cannot be sent yet, or returns them if n is
	// negative. Like Send, it ends the connection if the budget has no room for them.
	HoldResponse(n int)
}

// Account counts the frames of a connection against a memory budget.
type Account interface {
	// Settle returns what a frame was charged, in bytes.
	Settle(received, decoded int64)
}

// charge is what a frame counts in an Account.
type charge struct {
	account           Account // nil: nothing, or settled
	received, decoded int64
}

// Charge is for network implementations: a gets these bytes back when the frame is settled.
func (f *Frame) Charge(a Account, received, decoded int64) {
	f.charge = charge{a, received, decoded}
}

// Settle makes room for other requests, although a cache may still hold the frame: see Pin. The
// last Release settles a frame that is not settled yet.
func (f *Frame) Settle() {
	if a := f.charge.account; a != nil {
		f.charge.account = nil
		a.Settle(f.charge.received, f.charge.decoded)
	}
}

// Pin is Retain for a cache, which keeps the whole frame in memory by holding any part of it. It
// returns the frame's memory in bytes if the frame was not pinned yet, else 0.
func (f *Frame) Pin() int {
	f.Retain()
	if f.pins++; f.pins > 1 {
		return 0
	}
	return cap(f.Bytes)
}

// Unpin ends a Pin. It returns the frame's memory in bytes if that was the last one, else 0.
func (f *Frame) Unpin() (freed int) {
	if f.pins--; f.pins == 0 {
		freed = cap(f.Bytes)
	}
	f.Release()
	return freed
}
