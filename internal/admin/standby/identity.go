package standby

import (
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/admin/seam"
)

// Identity says what a node's directories are a standby of.
type Identity struct {
	Source string `json:"source"` // cluster id
	Node   int32  `json:"node"`
	Layout Layout `json:"nodes"`
	// Promotion is set before a promotion changes a log. The node never follows again.
	Promotion *Promotion `json:"promotion,omitempty"`
}

// ErrNoStandby is wrapped by the error for directories in which no follower has run.
var ErrNoStandby = errors.New("has no standby")

// ErrPromoted is wrapped by the error for a node whose promotion has finished.
var ErrPromoted = errors.New("was promoted")

// ReadIdentity also returns the identity of a promoted node, with ErrPromoted.
func (n *Node) ReadIdentity() (*Identity, error) {
	dir, id := n.Dirs[0], &Identity{}
	err := readFile(dir, MarkerFile, id)
	if errors.Is(err, fs.ErrNotExist) {
		if err = readFile(dir, PromotedFile, id); err == nil && id.Promotion != nil {
			return id, seam.AsPermanent(fmt.Errorf("the standby in %s %w, and is now of cluster %s",
				dir.Path(), ErrPromoted, id.Promotion.Cluster))
		}
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("log directory %s %w", dir.Path(), ErrNoStandby)
	case errors.Is(err, errCorrupt):
		return nil, seam.AsPermanent(fmt.Errorf("%w: copy it from another log directory of this "+
			"node, or empty the directories", err))
	case err != nil:
		return nil, err
	case id.Node != n.Config.NodeID:
		return nil, seam.AsPermanent(fmt.Errorf("log directory %s is of node %d, and node.id is %d",
			dir.Path(), id.Node, n.Config.NodeID))
	}
	return id, nil
}

// checkDirs makes sure that each directory is empty, or belongs to this standby. The identity is
// nil if the first directory is new. Then it returns that of another directory, or nil.
func (n *Node) checkDirs(id *Identity) (*Identity, error) {
	for _, dir := range n.Dirs {
		names, err := seam.OwnNames(dir)
		if err != nil {
			return nil, err
		}
		isData := func(name string) bool {
			return !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "standby.")
		}
		theirs := &Identity{}
		switch err := readFile(dir, MarkerFile, theirs); {
		case errors.Is(err, fs.ErrNotExist) && slices.ContainsFunc(names, isData):
			return nil, seam.AsPermanent(fmt.Errorf("log directory %s is not empty, and a standby never "+
				"overwrites a node's data: move the directory away, or choose another one", dir.Path()))
		case err == nil && (theirs.Node != n.Config.NodeID || id != nil && theirs.Source != id.Source):
			return nil, seam.AsPermanent(fmt.Errorf("log directory %s belongs to node %d of the standby "+
				"of cluster %s", dir.Path(), theirs.Node, theirs.Source))
		case err == nil && id == nil:
			id = theirs
		}
	}
	return id, nil
}

// markChanged writes the identity into the directories that do not have it yet.
func (n *Node) markChanged(id *Identity) error {
	for _, dir := range n.Dirs {
		if had := (&Identity{}); readFile(dir, MarkerFile, had) == nil && reflect.DeepEqual(had, id) {
			continue
		}
		if err := writeFile(dir, MarkerFile, id); err != nil {
			return err
		}
	}
	return nil
}
