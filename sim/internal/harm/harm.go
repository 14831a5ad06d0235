// Package harm is the record of what a run's faults have done to the disks of its nodes.
//
// Faults add and end harms. The fault budget, the model of the logs, the checkers and their waivers
// ask the record, and keep no flags of their own.
//
// A new kind of harm needs a constant and a text in this file, and a place in the sets of kinds.
package harm

import (
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// Kind is what a fault has done. Kinds are bits, so that one question can name several.
type Kind uint16

const (
	// PowerLost and DiskLost are what the budget counts for a whole node. Other harms say which
	// logs the node has really lost.
	PowerLost Kind = 1 << iota
	DiskLost

	Corrupt       // batches read wrongly, until the broker repairs them
	DamagedFile   // a file is changed or removed, until the node has had its time to repair it
	DamagedShared // all logs of the node depend on that file, as on a checkpoint or the metadata
	Cut           // recovery may cut the log at From; the harm ends when the node opens the log
	Purged        // an operator has removed the records below To, and the broker cannot notice
	Wiped         // the log is gone
	Unmounted     // the node runs without the log's volume
	Reverted      // the log has its files of an earlier time again
	Swapped       // the node runs with the volume of another node or log directory

	endOfKinds
)

// The sets of kinds that checkers ask for.
const (
	// TakesFiles are the kinds after which a log's files may lack what was fsynced.
	TakesFiles = DamagedFile | Cut | Wiped | Unmounted
	// HidesFiles adds the kinds that put other valid files in their place.
	HidesFiles = TakesFiles | Reverted | Swapped
	// Damages are the kinds during which checkers do not compare a log's files and caches.
	Damages = DamagedFile | DamagedShared
	// Corrupts are the kinds after which a broker may find corrupt records in a log.
	Corrupts = Corrupt | TakesFiles | Damages
)

var texts = map[Kind]string{
	PowerLost:     "loss of unsynced writes",
	DiskLost:      "loss of fsynced writes",
	Corrupt:       "corrupt records",
	DamagedFile:   "corrupt or missing file",
	DamagedShared: "corrupt or missing file", // such a file has both harms, and is listed once
	Cut:           "corruption before a start",
	Purged:        "removed segments",
	Wiped:         "lost log",
	Unmounted:     "missing volume",
	Reverted:      "restored files",
	Swapped:       "swapped volume",
}

// Loss is what the fault budget counts a harm as. It has the values of cluster.Loss.
type Loss int8

const (
	Nothing Loss = iota
	Unsynced
	Synced
)

// Place is a node, one of its directories, or a range of a log.
type Place struct {
	Node     int32
	Dir      string // such as "orders-0/"; empty: all directories
	From, To int64  // the offsets [From, To)
}

// Node is the place of all files of a node.
func Node(id int32) Place { return Dir(id, "") }

// Dir is the place of all files in a directory, whose name ends with a slash.
func Dir(node int32, dir string) Place { return Place{node, dir, 0, math.MaxInt64} }

// Log is the place of a node's log of a partition.
func Log(node int32, p event.Partition) Place { return Dir(node, p.String()+"/") }

// Offsets narrows a place to the offsets [from, to).
func (p Place) Offsets(from, to int64) Place { return Place{p.Node, p.Dir, from, to} }

func (p Place) overlaps(q Place) bool {
	isSameDir := p.Dir == q.Dir || p.Dir == "" || q.Dir == ""
	return p.Node == q.Node && isSameDir && p.From < q.To && q.From < p.To
}

// Harm is one thing that a fault has done to one place.
type Harm struct {
	Kind Kind
	Place
	File  string // empty if the harm is not about one file
	Takes Loss   // until the harm has ended, and the node has then caught up

	Began, Ended scheduler.Instant // Ended is Now while the harm lasts
	FoundIn      int               // the node's incarnation that reported it last; 0: none

	isCaughtUp bool
}

// CutAt is the harm of a log of which nothing need be left from an offset on.
func CutAt(node int32, p event.Partition, offset int64) Harm {
	return Harm{Kind: Cut, Place: Log(node, p).Offsets(offset, math.MaxInt64)}
}

// Lasts reports whether the harm has not ended.
func (h *Harm) Lasts() bool { return h.Ended == Now }

// String describes the harm without its times.
func (h *Harm) String() string {
	text := fmt.Sprintf("%s on node %d", texts[h.Kind], h.Node)
	if h.File != "" {
		return text + ", " + h.File
	}
	if h.Dir != "" {
		text += ", " + h.Dir
	}
	if h.To != math.MaxInt64 {
		text += fmt.Sprintf(", offsets %d to %d", h.From, h.To-1)
	} else if h.From > 0 {
		text += fmt.Sprintf(", from offset %d", h.From)
	}
	return text
}
