package simstore

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/base/invariant"
)

// Kind is what a fault does to a call.
type Kind uint8

// The kinds of faults. A call that hangs stays so after its fault has healed, until it is canceled.
const (
	none Kind = iota
	// Hang makes a call hang, without effect.
	Hang
	// LoseResponse lets a call take effect, and then hang.
	LoseResponse
	// LandLate makes a Put or Delete hang, and take effect up to Fault.Delay after its Cancel.
	LandLate
	// Unavailable responds with 503: disk.ErrStoreUnavailable, without effect.
	Unavailable
	// CutBody ends the body of a Put or Get early: disk.ErrStoreUnavailable, without effect.
	CutBody
	// Reject rejects the credentials: disk.ErrStoreRejected, without effect.
	Reject
	// FlipBit flips one bit of the bytes that a Get returns. The object stays intact.
	FlipBit
	// Slow adds between half of Fault.Delay and all of it to a call's latency.
	Slow
	// Trickle transfers a body steadily at Fault.BytesPerSecond, until it heals. The call may
	// suffer another fault afterwards.
	Trickle
	numKinds
)

var kindNames = [numKinds]string{
	"none", "hang", "lose-response", "land-late", "unavailable", "cut-body", "reject", "flip-bit",
	"slow", "trickle",
}

func (k Kind) String() string { return kindNames[k] }

// Ops is a set of a store's operations.
type Ops uint8

// The operations of a store.
const (
	OpPut Ops = 1 << iota
	OpGet
	OpDelete
	OpList
)

// Fault describes which calls fail, and how.
type Fault struct {
	Kind    Kind
	Nodes   []int32       // whose calls it affects; empty means all nodes
	Ops     Ops           // 0 means all operations
	Percent int           // the probability for each call; 0 means always
	Delay   time.Duration // of LandLate and Slow

	BytesPerSecond int64  // of Trickle
	Key            string // the only object that it affects; empty means all
}

// Injection is a fault of a bucket, from Inject to Heal.
type Injection struct {
	bucket  *Bucket
	fault   Fault
	effects int64
}

// Inject applies a fault to the calls that begin from now on. A call suffers one fault at most: the
// earliest injection that selects it.
func (b *Bucket) Inject(f Fault) *Injection {
	invariant.Check(none < f.Kind && f.Kind < numKinds, "simstore: fault of kind %d", f.Kind)
	invariant.Check(0 <= f.Percent && f.Percent <= 100 && f.Delay >= 0, "simstore: fault %+v", f)
	invariant.Check(f.Kind != Trickle || f.BytesPerSecond > 0, "simstore: fault %+v", f)
	f.Nodes = slices.Clone(f.Nodes)
	i := &Injection{bucket: b, fault: f}
	b.injections = append(b.injections, i)
	return i
}

// Heal ends the fault for new calls. A second Heal does nothing.
func (i *Injection) Heal() {
	b := i.bucket
	b.injections = slices.DeleteFunc(b.injections, func(x *Injection) bool { return x == i })
}

// Effects is how many calls this injection has affected.
func (i *Injection) Effects() int64 { return i.effects }

// Effects is how many calls the faults of a kind have affected.
func (b *Bucket) Effects(k Kind) int64 { return b.effects[k] }

// HealAll ends all faults for new calls.
func (b *Bucket) HealAll() { b.injections = nil }

// count records that the fault has changed a call.
func (i *Injection) count() {
	i.effects++
	i.bucket.effects[i.fault.Kind]++
}

// drawFault returns the injection that affects a new call with a body of that size, or nil.
func (b *Bucket) drawFault(node int32, c *call, size int, trickles bool) *Injection {
	for _, i := range b.injections {
		f := &i.fault
		if (f.Kind == Trickle) != trickles || f.Key != "" && f.Key != c.key {
			continue
		}
		if f.selects(node, c.op, size) && (f.Percent == 0 || b.chances.IntN(100) < f.Percent) {
			return i
		}
	}
	return nil
}

func (f *Fault) selects(node int32, op Ops, size int) bool {
	if f.Ops != 0 && f.Ops&op == 0 || len(f.Nodes) > 0 && !slices.Contains(f.Nodes, node) {
		return false
	}
	switch f.Kind {
	case LandLate:
		return op == OpPut || op == OpDelete
	case CutBody, Trickle:
		return size > 0
	case FlipBit:
		return op == OpGet && size > 0
	}
	return true
}
