// Package rebuild makes a simulated cluster of copies of real Kafka log directories, has it start,
// and says what became of the records. It changes nothing in the directories.
package rebuild

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/datadir"
)

// Copy is a log directory of a node.
type Copy struct {
	Path string
	Meta storage.MetaProperties

	hasMetadata bool
}

// absolute is the path as a recording has it, which may be replayed elsewhere.
func (c *Copy) absolute() string {
	if path, err := filepath.Abs(c.Path); err == nil {
		return path
	}
	return c.Path
}

// Options say what to take of the directories.
type Options struct {
	Topics []string // whose logs; none: all
	Most   int64    // bytes that all files may have; 0: DefaultMost
	// Store is a directory with the objects of the remote store. Without it the simulated store is
	// down, and the records of tiered topics that are on no disk are not read.
	Store string
}

// loaded are the topics whose logs are read; none: all. Tiered topics need their metadata.
func (o *Options) loaded() []string {
	if len(o.Topics) == 0 {
		return nil
	}
	return append(slices.Clone(o.Topics), config.RemoteLogMetadata)
}

// DefaultMost is how large the directories may be, in bytes. The simulation reads a log that was
// not closed cleanly from its recovery point on, at some hundred MB a second.
const DefaultMost = 64 << 30

// findCopies opens the log directories that the paths name. A path may also be a folder of log
// directories.
func findCopies(paths []string) (copies []Copy, err error) {
	for _, path := range paths {
		c, err := openCopy(path)
		if errors.Is(err, errNoLogDir) {
			var within []Copy
			if within, err = copiesIn(path, 2, err); err == nil {
				copies = append(copies, within...)
				continue
			}
		}
		if err != nil {
			return nil, err
		}
		copies = append(copies, c)
	}
	return copies, checkTogether(copies)
}

// errNoLogDir is of a folder without a meta.properties.
var errNoLogDir = errors.New("is not a Kafka log directory: it has no meta.properties")

// copiesIn finds the log directories in a folder, and in those folders that it has itself: of one
// node, or of several. otherwise is the error if there are none.
func copiesIn(folder string, depth int, otherwise error) (copies []Copy, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		path := filepath.Join(folder, e.Name())
		c, err := openCopy(path)
		switch {
		case err == nil:
			copies = append(copies, c)
		case !errors.Is(err, errNoLogDir):
			return nil, err
		case depth > 1:
			within, err := copiesIn(path, depth-1, errNoLogDir)
			if err != nil && !errors.Is(err, errNoLogDir) && !errors.Is(err, fs.ErrPermission) {
				return nil, err
			}
			copies = append(copies, within...)
		}
	}
	if len(copies) == 0 {
		return nil, otherwise
	}
	return copies, nil
}

func openCopy(path string) (Copy, error) {
	c := Copy{Path: path}
	if info, err := os.Stat(path); err != nil {
		return c, err
	} else if !info.IsDir() {
		return c, fmt.Errorf("%s %w", path, errNoLogDir)
	}
	text, err := os.ReadFile(filepath.Join(path, storage.MetaPropertiesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return c, fmt.Errorf("%s %w", path, errNoLogDir)
	}
	if err == nil && isZooKeepers(string(text)) {
		return c, fmt.Errorf("%s belongs to a ZooKeeper-mode broker (%s version 0). Kafka 4 "+
			"cannot open it either: migrate the cluster with Kafka 3.9 first", path, storage.MetaPropertiesFile)
	}
	if c.Meta, err = storage.ParseMetaProperties(text, err); err != nil {
		return c, fmt.Errorf("%s: %w", path, err)
	}
	if pid, inUse := datadir.User(path); inUse {
		return c, fmt.Errorf("%s is in use by %s. Stop the node, or copy the directory and "+
			"pass the copy",
			path, process(pid))
	}
	entries, err := os.ReadDir(filepath.Join(path, raft.MetadataDir))
	c.hasMetadata = err == nil && len(entries) > 0
	return c, nil
}

func process(pid int) string {
	if pid == 0 {
		return "another process"
	}
	return fmt.Sprintf("process %d", pid)
}

// isZooKeepers tells a meta.properties of before KRaft, which has broker.id.
func isZooKeepers(text string) bool {
	for line := range strings.Lines(text) {
		if key, _, _ := strings.Cut(line, "="); strings.TrimSpace(key) == "broker.id" {
			return true
		}
	}
	return false
}

// checkTogether finds directories that are not of one cluster, or of which one is a copy of the
// other.
func checkTogether(copies []Copy) error {
	if len(copies) == 0 {
		return errors.New("specify at least one log directory")
	}
	first := &copies[0]
	for i := range copies {
		c := &copies[i]
		if c.Meta.ClusterID != first.Meta.ClusterID {
			return fmt.Errorf("%s belongs to cluster %s, and %s to cluster %s",
				first.Path, first.Meta.ClusterID, c.Path, c.Meta.ClusterID)
		}
		for _, other := range copies[:i] {
			if other.Meta.DirectoryID == c.Meta.DirectoryID && other.Meta.NodeID == c.Meta.NodeID {
				return fmt.Errorf("%s and %s are copies of the same log directory of node %d: "+
					"pass only one of them",
					other.Path, c.Path, c.Meta.NodeID)
			}
		}
	}
	return nil
}

// measure sums up how large the files are, and refuses more than there may be. stored is the
// size of the remote store.
func (o *Options) measure(copies []Copy, stored int64) error {
	most := cmp.Or(o.Most, int64(DefaultMost))
	total := stored
	for i := range copies {
		_, files, err := datadir.List(copies[i].Path, datadir.OfTopics(o.loaded()))
		if err != nil {
			return err
		}
		for _, f := range files {
			total += f.Size
		}
	}
	if total > most {
		return fmt.Errorf("the directories have %d MiB, and the limit is %d MiB: select topics "+
			"with --topic NAME, or raise the limit with --limit", total>>20, most>>20)
	}
	return nil
}

// byNode sorts the copies by node, and puts the directory with the metadata log first in each.
func byNode(copies []Copy) {
	slices.SortStableFunc(copies, func(a, b Copy) int {
		first := 0
		if a.hasMetadata != b.hasMetadata {
			first = 1
			if a.hasMetadata {
				first = -1
			}
		}
		return cmp.Or(cmp.Compare(a.Meta.NodeID, b.Meta.NodeID), first, strings.Compare(a.Path, b.Path))
	})
}
