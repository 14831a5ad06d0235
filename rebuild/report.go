package rebuild

import "time"

// Report is what a start of the copies shows.
type Report struct {
	Cluster    string      `json:"cluster"`
	LastAlive  time.Time   `json:"lastAlive"` // of the latest record of the metadata log
	Nodes      []Node      `json:"nodes"`
	Topics     []string    `json:"topics,omitempty"` // those that were asked for; none: all
	Partitions []Partition `json:"partitions"`
	Orders     []Order     `json:"orders"` // if it matters which node starts last
	Hindsight  []Advice    `json:"hindsight"`
	Played     []Outcome   `json:"played"` // as it is, then under each other setting
	Digest     string      `json:"digest"` // of the run as it is

	ElectionRule string `json:"electionRule"`    // unclean.recovery.rule of the run as it is
	Store        string `json:"store,omitempty"` // the copy of the remote store
}

// Node is a node of the cluster.
type Node struct {
	ID     int32    `json:"id"`
	Roles  string   `json:"roles"`
	Copies []string `json:"copies"` // its log directories; none: it stays down
	State  string   `json:"state"`  // after the start: ready, or why not
}

// Partition is a partition before and after the start.
type Partition struct {
	Topic    string    `json:"topic"`
	Index    int32     `json:"partition"`
	Replicas []int32   `json:"replicas"`
	ISR      []int32   `json:"isr"` // as the copies have it
	ELR      []int32   `json:"elr"` // the replicas that may lead, too (KIP-966)
	Before   []Replica `json:"before"`
	After    Leader    `json:"after"`
	Lost     []Loss    `json:"lost"`
	Remote   *Remote   `json:"remote,omitempty"` // nil: the leader has all its records on disk
}

// IsWhole reports whether the partition has a leader with all committed records that any copy has,
// and no remote record is known to be missing.
func (p *Partition) IsWhole() bool {
	return p.After.Node >= 0 && p.lost() == 0 && p.Remote.missing() == 0
}

// Replica is a log as a copy has it.
type Replica struct {
	Node      int32  `json:"node"`
	Path      string `json:"path"`
	Start     int64  `json:"start"`
	End       int64  `json:"end"`       // the offset after its last record
	Epoch     int32  `json:"epoch"`     // the leader epoch of its last record; -1: none
	Committed int64  `json:"committed"` // its checkpointed high watermark
	Damaged   int64  `json:"damaged"`   // bytes at its end that are no whole records
	// Remote counts the offsets from Start on that are in the remote store and not in the copy.
	Remote int64 `json:"remote,omitempty"`
	// JournalSkipped: the start does not replay the journal to its last segment, which has changed
	// since the journal was written.
	JournalSkipped bool `json:"journalSkipped,omitempty"`
}

// Leader is the leader of a partition after the start, and what it has. Node is -1 if there is
// none.
type Leader struct {
	Node  int32   `json:"leader"`
	ISR   []int32 `json:"isr"`
	Start int64   `json:"start"`
	End   int64   `json:"end"`
	// Unclean: it was elected although it was not in sync, and others were.
	Unclean bool `json:"unclean,omitempty"`
}

// Loss is records that a copy has and the leader does not have after the start.
type Loss struct {
	Node      int32  `json:"node"` // whose copy has them; -1: only the remote store
	Path      string `json:"path"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`        // exclusive
	Committed int64  `json:"committed"` // how many of them were certainly acknowledged
	// Uncommitted: two replicas in sync or more did not have them, so they were never committed, unless
	// these machines all lost their latest records. Producers with acks=1 may have been told that they
	// are written.
	Uncommitted bool `json:"uncommitted"`
	// Remote counts the offsets from From on that are not in the copy itself, because the node had
	// moved them to the remote store.
	Remote int64 `json:"remote,omitempty"`
}

// Records is how many offsets are gone.
func (l *Loss) Records() int64 { return l.To - l.From }

// Outcome is how it went on under some settings.
type Outcome struct {
	Setting       string `json:"setting"`       // empty: as it is
	HasController bool   `json:"hasController"` // without one nothing is known of partitions
	Offline       int    `json:"offline"`       // partitions without a leader after the start
	Lost          int64  `json:"lost"`          // records that a copy has and the leader has not
	Committed     int64  `json:"committed"`     // of those, how many were certainly acknowledged
	// RemoteMissing counts the offsets in the partitions' Remote.Missing.
	RemoteMissing int64 `json:"remoteMissing,omitempty"`

	Next *Next `json:"next,omitempty"` // what came next; nil: nothing was to come
}

// Next is what producers met with that wrote to the partitions while faults struck.
type Next struct {
	Idle         []string `json:"idle,omitempty"` // kinds of faults that changed nothing
	Acknowledged int64    `json:"acknowledged"`   // records
	Gone         int64    `json:"gone"`           // of those, how many cannot be read in the end
	Refused      int64    `json:"refused"`        // records that were not acknowledged
	SilentFor    float64  `json:"silentSeconds"`  // the longest without any, in a partition
}
