// Package status finds out whether a cluster is healthy, for "lockstepd status". It only reads, and
// only through the client protocol, so it obeys ACLs and works on Apache Kafka too.
package status

import (
	"fmt"
	"slices"
	"time"
)

// Report is the state of a cluster. Its JSON is the output of --json.
type Report struct {
	Time    time.Time `json:"time"`
	Cluster string    `json:"cluster"` // empty: no broker has responded
	// Problems has the errors first.
	Problems []Problem `json:"problems"`
	// Notes are states that may be a problem's symptom, and that do not change the exit code.
	Notes []Problem `json:"notes"`
	// Unchecked says what the report lacks, and why.
	Unchecked []string `json:"unchecked"`

	Quorum        *Quorum        `json:"quorum"` // nil: unknown
	Brokers       []*Broker      `json:"brokers"`
	Totals        Totals         `json:"totals"`
	Reassignments []Reassignment `json:"reassignments"`
	Groups        []*Group       `json:"groups"` // the highest lag first

	partitions []*partition // sorted
	// noController is why no broker has reached an active controller, or nil.
	noController error
	// offsetsReplicas is the replication factor of __consumer_offsets, if that does not exist yet.
	offsetsReplicas int
	// choices has the values of choiceKeys that a broker's file sets.
	choices map[string]string
	// connectFlags connect another command to the cluster.
	connectFlags string
}

// Problem is something that an operator should mend.
type Problem struct {
	Kind     string   `json:"kind"`
	Severity Severity `json:"severity"`
	Text     string   `json:"text"`
	Cause    string   `json:"cause"` // the likely one
	Page     string   `json:"page"`  // of the manual, with the remedy
	// Partitions has all that the problem affects, and Text only the first few.
	Partitions []string `json:"partitions,omitempty"`
	Topics     []string `json:"topics,omitempty"` // likewise
	// Commands end the problem, in this order. Cause says if they lose something.
	Commands []string `json:"commands,omitempty"`
}

// command returns a command line of lockstepd for this cluster.
func (r *Report) command(name, flags string) string {
	return fmt.Sprintf("lockstepd %s %s %s", name, r.connectFlags, flags)
}

// Severity says whether clients notice a problem.
type Severity string

const (
	Error   Severity = "error"   // some requests fail
	Warning Severity = "warning" // a further failure may make them fail
	Note    Severity = "note"    // clients are served
)

// Quorum is the controllers, as their leader sees them.
type Quorum struct {
	Leader int32   `json:"leader"`
	Epoch  int32   `json:"epoch"`
	Voters []Voter `json:"voters"`
}

// Voter is a controller of the quorum.
type Voter struct {
	ID    int32      `json:"id"`
	State VoterState `json:"state"`
	Lag   int64      `json:"lag"` // in metadata records; -1: unknown
}

// VoterState says whether a voter follows the leader.
type VoterState string

const (
	VoterUp     VoterState = "up"
	VoterBehind VoterState = "behind"
	VoterDown   VoterState = "down"
)

// Broker is a broker that is registered or has replicas.
type Broker struct {
	ID       int32       `json:"id"`
	Rack     string      `json:"rack"`
	Address  string      `json:"address"` // empty: unknown
	State    BrokerState `json:"state"`
	Leaders  int         `json:"leaders"`
	Replicas int         `json:"replicas"`
	Disks    []Disk      `json:"disks"`

	isFenced    bool
	failure     error                 // why it has not responded
	diskFailure error                 // why it has not described its disks in time
	sizes       map[partitionID]int64 // of its replicas, in bytes
}

// BrokerState combines the controller's view of a broker with whether it responds.
type BrokerState string

const (
	Up          BrokerState = "up"
	Unreachable BrokerState = "unreachable" // is not fenced, but does not respond
	Fenced      BrokerState = "fenced"      // is fenced, but responds
	Down        BrokerState = "down"
)

// Disk is a log directory and its volume.
type Disk struct {
	Path       string `json:"path"`
	IsOffline  bool   `json:"offline"`
	IsCordoned bool   `json:"cordoned"`
	Total      int64  `json:"totalBytes"` // -1: unknown
	Free       int64  `json:"freeBytes"`

	takesNoWrites bool // whatever its free bytes are
}

// Totals counts topics and partitions, including the internal ones. A partition counts only in
// its worst state.
type Totals struct {
	Topics          int `json:"topics"`
	Partitions      int `json:"partitions"`
	Offline         int `json:"offline"`
	UnderMinISR     int `json:"underMinIsr"`
	UnderReplicated int `json:"underReplicated"`
}

// Reassignment is a partition that moves to other brokers.
type Reassignment struct {
	Partition string  `json:"partition"`
	Adding    []int32 `json:"adding"`
	Removing  []int32 `json:"removing"`
	// Copied is the size of the smallest new replica, and Size that of the leader's; 0: unknown.
	Copied int64 `json:"copiedBytes"`
	Size   int64 `json:"sizeBytes"`
}

// Group is a consumer, streams or share group.
type Group struct {
	ID    string `json:"id"`
	State string `json:"state"`
	// Lag is the number of offsets after the committed ones. It omits a partition without a commit.
	Lag int64 `json:"lag"`
	// Deleted is the part of Lag that lies below the log start offsets.
	Deleted int64 `json:"deleted"`
	// IsPartial is set if Lag also omits partitions whose offsets could not be read.
	IsPartial bool   `json:"partial"`
	Furthest  string `json:"furthestBehind,omitempty"` // the partition with the highest lag

	furthestLag int64
	committed   map[partitionID]int64
}

type partitionID struct {
	topic string
	index int32
}

func (p partitionID) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

type partition struct {
	partitionID
	leader        int32 // -1: none
	replicas, isr []int32
	// adding and removing are replicas that a reassignment moves.
	adding, removing []int32
	minISR           int  // 0: unknown
	ownMinISR        bool // it is a config of the topic
}

// missing returns the replicas that are outside the ISR, and that no reassignment is adding.
func (p *partition) missing() []int32 {
	return slices.DeleteFunc(slices.Clone(p.replicas), func(id int32) bool {
		return slices.Contains(p.isr, id) || slices.Contains(p.adding, id)
	})
}

// broker returns nil for an unknown id.
func (r *Report) broker(id int32) *Broker {
	if i := slices.IndexFunc(r.Brokers, func(b *Broker) bool { return b.ID == id }); i >= 0 {
		return r.Brokers[i]
	}
	return nil
}

// isFull allows for the last blocks of a volume, which a broker cannot use.
func (d Disk) isFull() bool {
	return d.takesNoWrites || d.Total > 0 && d.Free <= min(d.Total/50, 64<<20)
}

// use is the percentage of the volume that is not free, or 0 if that is unknown.
func (d Disk) use() int {
	if d.Total <= 0 {
		return 0
	}
	return int(100 * float64(d.Total-d.Free) / float64(d.Total))
}

// Reachable returns the addresses of the brokers that are up.
func (r *Report) Reachable() (addresses []string) {
	for _, b := range r.Brokers {
		if b.State == Up {
			addresses = append(addresses, b.Address)
		}
	}
	return addresses
}
