package schedule

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// Row is all that a schedule knows of a kind of fault. How the fault strikes is its row in sim/fault.
// The order of the kinds means nothing.
type Row struct {
	Name string  `json:"name"`
	Does string  `json:"does"`           // what happens, for people who write schedules
	Size string  `json:"size,omitempty"` // what a fault's Size says; empty: nothing
	On   Targets `json:"target"`         // what its Target is
	Peer bool    `json:"peer,omitempty"` // it has a Peer

	traits Trait
	weight int                                     // how often plans draw the kind, beside the weights of the others
	draw   func(r *rand.Rand, files []int64) int64 // draws Size; nil: it is 0
	beside *Beside                                 // how seeds draw the kind beside their plan; nil: they do not
}

// Targets are what a kind of fault can strike.
type Targets uint8

// The targets. Those from Controllers on are for faults that an operator makes.
const (
	Nodes   Targets = iota
	Hosts           // nodes and clients
	Brokers         // nodes with replicas
	Controllers
	Partitions
	Cluster // Target means nothing
	// Store is the object store as one broker or all brokers reach it. No operator makes these faults.
	Store
)

func (t Targets) String() string {
	return [...]string{"a node", "a node or a client", "a broker", "a controller", "a partition", "the cluster",
		"a broker, or all"}[t]
}

// MarshalText implements encoding.TextMarshaler.
func (t Targets) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// Trait is something about a fault that excuses what checkers would not allow without it.
type Trait uint16

// The traits.
const (
	LeavesOthers  Trait = 1 << iota // all but its hosts can work, and its hosts stay as they are until it ends
	HoldsMessages                   // messages arrive late
	StopsTime                       // its host does nothing for a while, and goes on where it was
	SlowsDisk                       // its host waits for the disk, and goes on where it was
	FillsDisk                       // its host has no space
	SpoilsDisk                      // its host may find the disk failing, during the fault or after it
	TakesDisk                       // a disk may lose what was synced
	TakesMetadata                   // a node may start without what it knew of the cluster
	BendsClock                      // a wall clock is wrong
	FailsStore                      // calls of the object store fail or are slow; no node or link is affected
	SpoilsObjects                   // the store works, but some of its objects are unreadable
)

// Row is what is known of a kind of fault.
func (k Kind) Row() *Row { return &rows[k] }

// Has reports whether a kind of fault has one of some traits.
func (k Kind) Has(t Trait) bool { return k < NumKinds && rows[k].traits&t != 0 }

func (k Kind) String() string { return rows[k].Name }

// ParseKind finds a kind by its name.
func ParseKind(s string) (Kind, error) {
	for _, k := range Kinds() {
		if k.String() == s {
			return k, nil
		}
	}
	return 0, fmt.Errorf("no fault kind %q; there are: %s", s, namesOf(Kinds()))
}

// Kinds are all kinds of fault.
func Kinds() (kinds []Kind) {
	for k := range NumKinds {
		kinds = append(kinds, k)
	}
	return kinds
}

// namesOf are the names of some kinds, with commas between them.
func namesOf(kinds []Kind) string {
	names := make([]string, len(kinds))
	for i, k := range kinds {
		names[i] = k.String()
	}
	return strings.Join(names, ", ")
}

// HasPeer says that the fault is between two hosts.
func (k Kind) HasPeer() bool { return rows[k].Peer }

// IsOperators says that an operator makes the fault: it strikes no node.
func (k Kind) IsOperators() bool { return rows[k].On >= Controllers && rows[k].On != Store }

// NeedsTier says that the fault has no effect without tiered storage.
func (k Kind) NeedsTier() bool {
	return k >= StoreDown && k <= AlterRetention || k == ClonedCluster || k.Has(FailsStore)
}

// IsVoters says that the fault changes the voters.
func (k Kind) IsVoters() bool { return rows[k].On == Controllers }
