package halt

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
)

// State is what each node has in memory at a moment. Nodes may disagree. An id, epoch or offset that
// a node does not know is -1.
type State struct {
	T         scheduler.Instant `json:"t"` // ns
	StoppedAt string            `json:"stoppedAt"`
	Faults    []string          `json:"faults"` // the labels of those in progress
	Nodes     []Node            `json:"nodes"`
}

// Node is the state of one process. A node that is down has only its status and roles.
type Node struct {
	ID     int32    `json:"id"`
	Name   string   `json:"name"`
	Status string   `json:"status"` // down, paused, stopping, starting or ready
	Roles  []string `json:"roles"`  // broker, controller, active-controller
	// BrokerEpoch and Fenced are the node's registration in its own metadata.
	BrokerEpoch    int64         `json:"brokerEpoch"`
	Fenced         bool          `json:"fenced"`
	MetadataOffset int64         `json:"metadataOffset"` // up to where it has applied the metadata log
	Quorum         *Quorum       `json:"quorum,omitempty"`
	Replicas       []Replica     `json:"replicas,omitempty"`
	Groups         []Group       `json:"groups,omitempty"`       // that it coordinates
	Transactions   []Transaction `json:"transactions,omitempty"` // likewise
	// Error says why the rest is missing: a broken assertion can leave a node in any state.
	Error string `json:"error,omitempty"`
}

// Quorum is a node's part in the metadata quorum.
type Quorum struct {
	Role          string  `json:"role"`
	Leader        int32   `json:"leader"`
	Epoch         int32   `json:"epoch"`
	Voters        []int32 `json:"voters"`
	HighWatermark int64   `json:"highWatermark"`
	LogEndOffset  int64   `json:"logEndOffset"`
}

// Replica is a partition on a broker.
type Replica struct {
	Partition      string   `json:"partition"`
	Role           string   `json:"role"` // a replica.Role
	Impairments    []string `json:"impairments,omitempty"`
	Leader         int32    `json:"leader"`
	LeaderEpoch    int32    `json:"leaderEpoch"`
	PartitionEpoch int32    `json:"partitionEpoch"`
	// ISR is the leader's own. Any other replica has the ISR of its broker's metadata.
	ISR        []int32    `json:"isr"`
	MaximalISR []int32    `json:"maximalIsr,omitempty"` // of a leader: with a proposed member
	ELR        []int32    `json:"elr,omitempty"`
	Followers  []Follower `json:"followers,omitempty"` // of a leader

	LogStartOffset   int64      `json:"logStartOffset"`
	LastStableOffset int64      `json:"lastStableOffset"`
	HighWatermark    int64      `json:"highWatermark"`
	LogEndOffset     int64      `json:"logEndOffset"`
	Epochs           []Epoch    `json:"epochs,omitempty"` // the leader epoch cache
	Producers        []Producer `json:"producers,omitempty"`
}

// Follower is a follower as its leader knows it.
type Follower struct {
	ID           int32 `json:"id"`
	LogEndOffset int64 `json:"logEndOffset"`
}

// Epoch is an entry of a leader epoch cache.
type Epoch struct {
	Epoch       int32 `json:"epoch"`
	StartOffset int64 `json:"startOffset"`
}

// Producer is the state of an idempotent producer in a log.
type Producer struct {
	ID           int64 `json:"producerId"`
	Epoch        int16 `json:"producerEpoch"`
	LastSequence int32 `json:"lastSequence"`
	LastOffset   int64 `json:"lastOffset"`
	// TransactionStart is the first offset of its open transaction.
	TransactionStart int64 `json:"transactionStartOffset"`
}

func stateOf(c *cluster.Cluster, chaos *fault.Chaos) *State {
	s := &State{T: c.World.Now(), Faults: []string{}}
	for _, strike := range chaos.Active {
		if !strike.Ended {
			s.Faults = append(s.Faults, strike.Fault.Label)
		}
	}
	for _, n := range c.Present() {
		s.Nodes = append(s.Nodes, nodeOf(n))
	}
	return s
}

func nodeOf(n *cluster.Node) (out Node) {
	out = Node{ID: n.ID, Name: n.Name, Status: statusOf(n), Roles: rolesOf(n), BrokerEpoch: -1,
		MetadataOffset: -1}
	defer func() {
		if problem := recover(); problem != nil {
			out.Error = fmt.Sprint(problem)
		}
	}()
	if img := n.Cluster.Image(n.ID); img != nil {
		out.MetadataOffset, out.Quorum = img.Offset(), quorumOf(n)
		if b := img.Broker(n.ID); b != nil {
			out.BrokerEpoch, out.Fenced = b.Epoch, b.Fenced
		}
	}
	if n.Up() && n.Broker.Replicas() != nil {
		out.addPartitions(n)
	}
	return out
}

func statusOf(n *cluster.Node) string {
	switch {
	case !n.Up():
		return "down"
	case n.Loop.Paused():
		return "paused"
	case n.Stopping:
		return "stopping"
	case !n.Ready || !n.Broker.Ready():
		return "starting"
	}
	return "ready"
}

func rolesOf(n *cluster.Node) (roles []string) {
	if n.IsBroker() {
		roles = append(roles, "broker")
	}
	if n.Cluster.ControllerImage(n.ID) != nil {
		return append(roles, "active-controller")
	}
	if n.IsController() {
		roles = append(roles, "controller")
	}
	return roles
}

func quorumOf(n *cluster.Node) *Quorum {
	raft := n.Broker.Raft()
	if raft.Log() == nil {
		return nil
	}
	q := &Quorum{Role: raft.State(), HighWatermark: raft.HighWatermark(),
		LogEndOffset: raft.Log().LogEndOffset(), Voters: []int32{}}
	q.Leader, q.Epoch = raft.LeaderAndEpoch()
	for _, v := range raft.Voters() {
		q.Voters = append(q.Voters, v.ID)
	}
	return q
}

func (out *Node) addPartitions(n *cluster.Node) {
	var hosted []*replica.Partition
	n.Broker.Replicas().Partitions(func(p *replica.Partition) { hosted = append(hosted, p) })
	slices.SortFunc(hosted, func(a, b *replica.Partition) int { return a.ID().Compare(b.ID()) })
	for _, p := range hosted {
		out.Replicas = append(out.Replicas, replicaOf(n, p))
		out.addCoordinator(n, p.ID())
	}
}

func replicaOf(n *cluster.Node, p *replica.Partition) Replica {
	r := Replica{
		Partition: p.ID().String(), Role: p.Role().String(), Leader: p.Leader(), ISR: []int32{},
		LeaderEpoch: p.LeaderEpoch(), PartitionEpoch: p.PartitionEpoch(),
		LogStartOffset: -1, LastStableOffset: -1, HighWatermark: -1, LogEndOffset: -1,
	}
	for _, i := range p.Impairments() {
		r.Impairments = append(r.Impairments, i.String())
	}
	if registered := n.Broker.Image().Partition(p.ID()); registered != nil {
		r.ISR, r.ELR = append(r.ISR, registered.ISR...), slices.Clone(registered.ELR)
	}
	if p.IsLeader() {
		r.ISR, r.MaximalISR = slices.Clone(p.ISR()), slices.Clone(p.MaximalISR())
		for _, id := range p.Replicas() {
			if id != n.ID {
				r.Followers = append(r.Followers, Follower{id, p.RemoteLEO(id)})
			}
		}
	}
	slices.Sort(r.ISR)
	slices.Sort(r.MaximalISR)
	if p.Log() != nil {
		r.addLog(p.Log())
	}
	return r
}

func (r *Replica) addLog(log *storage.Log) {
	r.LogStartOffset, r.LogEndOffset = log.LogStartOffset(), log.LogEndOffset()
	r.LastStableOffset, r.HighWatermark = log.LastStableOffset(), log.HighWatermark()
	for _, e := range log.Epochs() {
		r.Epochs = append(r.Epochs, Epoch{e.Epoch, e.Start})
	}
	for _, p := range log.Producers() {
		out := Producer{p.ProducerID, p.Epoch, p.LastSequence(), -1, p.TxnFirstOffset}
		if batches := p.Batches(); len(batches) > 0 {
			out.LastOffset = batches[len(batches)-1].LastOffset
		}
		r.Producers = append(r.Producers, out)
	}
}
