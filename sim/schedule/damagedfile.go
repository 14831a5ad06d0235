package schedule

import (
	"fmt"
	"slices"
	"strings"
)

// The states of the node whose file a DamagedFile damages.
const (
	NodeRunning = "running"
	NodeStopped = "stopped" // by a controlled shutdown
	NodeKilled  = "killed"
)

// The damages of a DamagedFile.
const (
	FlippedBit   = "bit"
	Zeros        = "zeros"
	CutShort     = "cut"
	OlderVersion = "older"
	ForeignFile  = "foreign" // the corresponding file of another partition
	RemovedFile  = "removed"
	Unreadable   = "unreadable"
	NoDamage     = "none" // a control: only the operator's steps happen
)

// NodeStates and Damages are what a DamagedFile draws from if its line names none.
var (
	NodeStates = []string{NodeRunning, NodeStopped, NodeKilled}
	Damages    = []string{
		FlippedBit, Zeros, CutShort, OlderVersion, ForeignFile, RemovedFile, Unreadable,
	}
)

// IsDrawn reports whether seeds and generators may draw the kind. They leave DamagedFile out until
// its row has a beside, because the core does not survive every damage.
func (k Kind) IsDrawn() bool { return k != DamagedFile || rows[k].beside != nil }

func (f *Fault) checkDamage() error {
	switch {
	case f.Kind != DamagedFile && f.State+f.File+f.Damage != "":
		return fmt.Errorf("only %s has a state, a file and a damage", DamagedFile)
	case f.State != "" && !slices.Contains(NodeStates, f.State):
		return fmt.Errorf("state=%s is not one of %s", f.State, strings.Join(NodeStates, ", "))
	case f.Damage != "" && f.Damage != NoDamage && !slices.Contains(Damages, f.Damage):
		return fmt.Errorf("damage=%s is not one of %s, %s", f.Damage, strings.Join(Damages, ", "),
			NoDamage)
	}
	return nil
}
