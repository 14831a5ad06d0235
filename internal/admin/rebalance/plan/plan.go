// Package plan decides which replicas move. Make is a pure function: it sends no request, reads no
// clock, and its result does not depend on the order of its input.
//
// The goals, most important first: no replica stays on a broker that is removed; no partition
// loses a replica or a rack; no replica stays in an offline log directory; replicas are even;
// bytes are even; preferred leaders are even.
package plan

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
)

// Cluster is what the planner knows of a cluster.
type Cluster struct {
	Brokers    []Broker // a replica on a broker that is not listed counts as down
	Partitions []Partition
}

// Broker is a registered broker. One that is down or cordoned gets no replica, and keeps its
// replicas unless it is removed.
type Broker struct {
	ID       int32
	Rack     string // brokers without a rack count as one rack
	Down     bool
	Cordoned bool
	Free     int64 // bytes; 0 or less: unknown
	// Degraded: a log directory is offline. If it was so at the broker's start, which the admin API
	// does not show, the broker creates no log for an existing partition. So it is a last resort.
	Degraded bool
}

// ID names a partition.
type ID struct {
	Topic string `json:"topic"`
	Index int32  `json:"partition"`
}

func (id ID) String() string { return id.Topic + "-" + strconv.Itoa(int(id.Index)) }

// Partition is a partition with its replicas, the preferred leader first.
type Partition struct {
	ID
	Replicas []int32
	Bytes    int64
	Offline  bool // it has no leader to copy from
	// Failed lists the running brokers whose replica is in an offline log directory.
	Failed []int32
}

// Goal is what the operator wants. The zero value balances all topics.
type Goal struct {
	// Remove lists brokers to empty. Other brokers then give up replicas only if one of them
	// would otherwise differ from the mean by more than a tenth.
	Remove []int32
	// Topics limits the plan, and its figures, to some topics. Empty: all.
	Topics []string
	// ReplicationFactor is the least number of replicas of each partition.
	ReplicationFactor int
	// AllowFewerRacks permits a removal after which a partition spans fewer racks.
	AllowFewerRacks bool
	// IgnoreBytes moves no replica only to make bytes even.
	IgnoreBytes bool
}

// Plan is a list of reassignments, and their effect on each broker.
type Plan struct {
	Brokers []Change `json:"brokers"`
	Moves   []Move   `json:"moves"`
	// Offline lists the partitions that the goal needs to move, but that have no leader.
	Offline []ID `json:"offline"`
	// OfflineReplicas lists the replicas that stay in offline log directories.
	OfflineReplicas []Replica `json:"offlineReplicas"`
	CopiedReplicas  int       `json:"copiedReplicas"`
	CopiedBytes     int64     `json:"copiedBytes"`
}

// Replica names a partition's replica.
type Replica struct {
	ID
	Broker int32 `json:"broker"`
}

func (r Replica) String() string { return fmt.Sprintf("%s on broker %d", r.ID, r.Broker) }

// Move is the reassignment of one partition.
type Move struct {
	ID
	From  []int32 `json:"from"`
	To    []int32 `json:"to"`
	Bytes int64   `json:"bytes"` // of one replica
}

// Adding returns the brokers that must copy the partition; none if only the order changes.
func (m *Move) Adding() []int32 { return Without(m.To, m.From) }

// Change is the load of a broker before and after a plan.
type Change struct {
	ID       int32  `json:"id"`
	Rack     string `json:"rack"`
	Down     bool   `json:"down"`
	Cordoned bool   `json:"cordoned"`
	Before   Load   `json:"before"`
	After    Load   `json:"after"`
}

// Load is what a broker holds.
type Load struct {
	Replicas int   `json:"replicas"`
	Bytes    int64 `json:"bytes"`
	Leaders  int   `json:"leaders"` // preferred leaders
}

// ErrImpossible is wrapped by each error of Make.
var ErrImpossible = errors.New("no plan is possible")

// Make returns the plan for a goal, or the reason why the goal is impossible.
func Make(c Cluster, g Goal) (*Plan, error) {
	l := newLayout(c, g)
	before := l.loads()
	offline, err := l.placeRequired()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrImpossible, err)
	}
	if len(g.Remove) == 0 {
		l.movesAny = true
		l.replaceFailed()
		l.spreadOverRacks()
	}
	l.level()
	if !l.movesAny && l.isUnevenAfterRemoval(before) {
		l.movesAny = true
		l.level()
	}
	l.avoidOfflineLeaders()
	l.levelLeaders()
	p := l.plan(before)
	p.Offline, p.OfflineReplicas = offline, l.failedReplicas()
	if err := l.checkSpace(p); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrImpossible, err)
	}
	return p, nil
}

// Without returns a new list of the ids that are not among others.
func Without(ids, others []int32) []int32 {
	rest := make([]int32, 0, len(ids))
	for _, id := range ids {
		if !slices.Contains(others, id) {
			rest = append(rest, id)
		}
	}
	return rest
}
