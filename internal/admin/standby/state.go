package standby

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// Status is what a node tells the operator and the other nodes.
type Status struct {
	Node    int32   `json:"node"`
	Source  string  `json:"source"`
	Brokers []int32 `json:"brokers"`

	Cuts []Kept `json:"cuts"` // that the node has, oldest first
	// Common is the newest cut that all nodes were seen to have; 0: none. Invariant: Cuts has it.
	Common int64 `json:"common"`
	// Listed is the lead's newest cut when it last had a common one.
	Listed   int64 `json:"listed,omitempty"`
	Producer int64 `json:"producerId"` // the highest one
	// CaughtUp is when the node last had all records, or began with none.
	CaughtUp time.Time `json:"caughtUp"`

	// Conflict says why the node copies nothing until the operator drops its cuts.
	Conflict string `json:"conflict,omitempty"`
	// Failure is that of the last attempt to copy, PeerFailure that of the last exchange with others.
	Failure     string `json:"failure,omitempty"`
	PeerFailure string `json:"peerFailure,omitempty"`
	// Overtaken counts the offsets that the source deleted before they were copied.
	Overtaken     int64  `json:"overtakenOffsets"`
	LastOvertaken string `json:"lastOvertaken,omitempty"`
	// Warnings say what a promoted cluster would lack. Invariant: they end with Remarks and Corrupt.
	Warnings []string `json:"warnings,omitempty"`
	Remarks  []string `json:"remarks,omitempty"` // on the copied records; they stay until Resume
	Corrupt  []string `json:"corrupt,omitempty"` // logs of this node
}

// Kept is a cut that a node can be promoted at.
type Kept struct {
	ID           int64     `json:"id"` // about the time, in Unix ms
	Taken        time.Time `json:"taken"`
	Moving       []string  `json:"moving,omitempty"`
	QuietSince   time.Time `json:"quietSince"`
	Settings     string    `json:"settings"` // a file
	SettingsRead time.Time `json:"settingsRead"`
}

// Find returns nil if the node does not have a cut.
func (s *Status) Find(id int64) *Kept {
	if i := slices.IndexFunc(s.Cuts, func(k Kept) bool { return k.ID == id }); i >= 0 {
		return &s.Cuts[i]
	}
	return nil
}

// Newest is the id of the newest cut, or 0.
func (s *Status) Newest() int64 {
	if len(s.Cuts) == 0 {
		return 0
	}
	return s.Cuts[len(s.Cuts)-1].ID
}

// State is a node's status with the content of its cuts. It does not change once it is published.
type State struct {
	Status
	Content map[int64]*backup.Cut `json:"content"` // by id
}

// readState fails with errCorrupt, among others. The state of a new node has no cuts.
func (n *Node) readState(id *Identity) (*State, error) {
	for _, dir := range n.Dirs[1:] {
		if _, err := seam.ReadFile(dir, stateFile); err == nil {
			return nil, seam.AsPermanent(fmt.Errorf("log directory %s has the cuts of this standby, so "+
				"it must stay the first one: add new directories at the end of log.dirs", dir.Path()))
		}
	}
	s := &State{}
	err := readFile(n.Dirs[0], stateFile, s)
	if err != nil {
		s = &State{Status: Status{Producer: -1}}
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	s.Node, s.Source, s.Brokers = id.Node, id.Source, id.Layout.Brokers()
	return s, err
}

// ReadState reads the state that the node's follower has saved last.
func (n *Node) ReadState() (*State, error) {
	id, err := n.ReadIdentity()
	if err != nil {
		return nil, err
	}
	return n.readState(id)
}

func (s *State) clone() *State {
	next := &State{Status: s.Status, Content: map[int64]*backup.Cut{}}
	next.Cuts = slices.Clone(s.Cuts)
	maps.Copy(next.Content, s.Content)
	return next
}

func (s *State) add(k Kept, c *backup.Cut) {
	byID := func(a, b Kept) int { return cmp.Compare(a.ID, b.ID) }
	at, _ := slices.BinarySearchFunc(s.Cuts, k, byID)
	s.Cuts, s.Content[k.ID] = slices.Insert(s.Cuts, at, k), c
}

// drop removes the cuts that match.
func (s *State) drop(match func(id int64) bool) {
	s.Cuts = slices.DeleteFunc(s.Cuts, func(k Kept) bool { return match(k.ID) })
	for id := range s.Content { // order: each for itself
		if s.Find(id) == nil {
			delete(s.Content, id)
		}
	}
	if s.Find(s.Common) == nil {
		s.Common = 0
	}
}

// cuts returns the content, oldest first.
func (s *State) cuts() (all []*backup.Cut) {
	for _, k := range s.Cuts {
		all = append(all, s.Content[k.ID])
	}
	return all
}

// Resume drops the cuts of a node, so that its follower may change any record again. The node
// cannot be promoted until it has a new cut. No follower may be running.
func Resume(n Node) (withdrawn *Status, err error) {
	if _, err := n.ReadIdentity(); err != nil {
		return nil, err
	}
	loop, err := n.Host.StartCore(n.Dirs)
	if err != nil {
		return nil, err
	}
	defer loop.Close()
	id, err := n.readFollowing()
	if err != nil {
		return nil, err
	}
	s, err := n.readState(id)
	if err != nil && !errors.Is(err, errCorrupt) {
		return nil, err
	}
	next := s.clone()
	next.drop(func(int64) bool { return true })
	next.Conflict, next.Failure = "", ""
	next.Warnings, next.Remarks, next.Corrupt = nil, nil, nil
	// Removing needs no space, which a full disk may lack for the new state.
	for _, name := range []string{stateFile + ".tmp", stateFile} {
		if err := removeFile(n.Dirs[0], name); err != nil {
			return nil, err
		}
	}
	if err := n.Dirs[0].SyncDir("."); err != nil {
		return nil, err
	}
	_ = writeFile(n.Dirs[0], stateFile, next) // without it the follower starts its counters again
	return &s.Status, n.Dirs[0].Protect()
}
