package daemon

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// NotesDir is the directory next to a configuration file that has the cluster notes. It is hidden,
// so that a chmod or a copy of all configuration files passes over it.
const NotesDir = ".lockstep-clusters"

// ClusterNotes lists the directories for a controller's note, which says that its log directory has
// held a cluster. The controller writes to the first writable directory, and reads all of them.
//
// An empty log directory may be new, or the mount point of a volume that is not mounted. Only a
// file outside the volume can tell. Without it, voters that are all empty would begin a new
// cluster, and acknowledge records that the volume hides when it returns.
//
// A note is named after the log directory's path, so nodes may share a directory or a file, and
// other log.dirs have no note. A formatted directory always wins over its note, so format, restore
// and a promotion need not know of it.
type ClusterNotes []string

// NotesOfFile returns the places for a node with a configuration file: next to it, or else in the
// user's state directory. Without a file, or with a pipe, there are none.
func NotesOfFile(file string) ClusterNotes {
	file, err := filepath.EvalSymlinks(file)
	if info, failed := os.Stat(file); err != nil || failed != nil || !info.Mode().IsRegular() {
		return nil
	}
	notes := ClusterNotes{filepath.Join(filepath.Dir(Absolute(file)), NotesDir)}
	state := os.Getenv("XDG_STATE_HOME")
	if home, err := os.UserHomeDir(); state == "" && err == nil {
		state = filepath.Join(home, ".local", "state")
	}
	if filepath.IsAbs(state) {
		notes = append(notes, filepath.Join(state, "lockstep", "clusters"))
	}
	return notes
}

// files returns the possible paths of a node's note. A broker needs none, because it cannot begin
// a cluster. A note in a log directory would be missing with the volume.
func (notes ClusterNotes) files(cfg *config.Config) (files []string) {
	if !cfg.Controller {
		return nil
	}
	sum := sha256.Sum256([]byte(Absolute(cfg.LogDir)))
	for _, place := range notes {
		hasPlace := func(logDir string) bool {
			below, err := filepath.Rel(Absolute(logDir), place)
			return err == nil && filepath.IsLocal(below)
		}
		if !slices.ContainsFunc(backup.LogDirPaths(cfg), hasPlace) {
			files = append(files, filepath.Join(place, fmt.Sprintf("%x.properties", sum[:8])))
		}
	}
	return files
}

// Check fails if the node has had a cluster, and all its log directories are empty now. The core
// notices if only some are.
func (notes ClusterNotes) Check(cfg *config.Config) error {
	if slices.ContainsFunc(backup.LogDirPaths(cfg), isUsed) {
		return nil
	}
	for _, file := range notes.files(cfg) {
		if _, err := os.Stat(file); err == nil {
			return fmt.Errorf("log directory %s is empty, but %s says that it held %s. Mount its "+
				"volume. If the data is permanently lost, %s",
				cfg.LogDir, file, notedCluster(file), formatAdvice(cfg))
		}
	}
	return nil
}

// isUsed is also true for a directory that cannot be examined, because the start reports that.
func isUsed(logDir string) bool {
	_, noIdentity := os.Stat(filepath.Join(logDir, storage.MetaPropertiesFile))
	_, noLog := os.Stat(filepath.Join(logDir, raft.MetadataDir))
	return !errors.Is(noIdentity, fs.ErrNotExist) || !errors.Is(noLog, fs.ErrNotExist)
}

func notedCluster(file string) string {
	text, _ := os.ReadFile(file) // a note counts even if it cannot be read
	props, _ := config.ParseProperties(file, string(text))
	for _, p := range props {
		if p.Key == "cluster.id" {
			return "cluster " + p.Value
		}
	}
	return "a cluster"
}

func formatAdvice(cfg *config.Config) string {
	const orDelete = ", or delete that note, to begin a new cluster"
	switch {
	case len(cfg.Voters) > 1 || len(cfg.BootstrapServers) > 1:
		return "run lockstepd format -c FILE --join --cluster-id ID to replace the disk. For a " +
			"new cluster, format all nodes without --join"
	case cfg.IsSet("controller.quorum.voters"):
		return "run lockstepd format -c FILE" + orDelete
	case cfg.HasStaticVoters():
		return "run lockstepd format -c FILE --standalone --cluster-id ID" + orDelete
	}
	return "run lockstepd format, with --join if the cluster has other voters"
}

// write notes the node's cluster durably, unless the note has it already.
func (notes ClusterNotes) write(cfg *config.Config, cluster string) (err error) {
	text := fmt.Sprintf("# While this file exists, lockstepd does not format the log directory by "+
		"itself.\ncluster.id=%s\nlog.dir=%s\n", cluster, Absolute(cfg.LogDir))
	for _, file := range notes.files(cfg) {
		if old, _ := os.ReadFile(file); string(old) == text {
			return nil
		}
		if err = writeNote(file, text); err == nil {
			break
		}
	}
	return err
}

// writeNote needs no atomic write, because a torn note counts too, and the next start repairs it.
func writeNote(file, text string) error {
	dir := filepath.Dir(file)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Sync(), f.Close(),
		platform.SyncDirAt(dir), platform.SyncDirAt(filepath.Dir(dir)))
}

// noteCluster runs on the loop before the node is ready, so that no record precedes the note.
func (n *node) noteCluster() {
	if err := n.notes.write(n.cfg, n.broker.ClusterID()); err != nil {
		n.logf(levelWarn, "cannot note that %s holds a cluster, so a start without its volume "+
			"could begin a new one: %v. Create %s, and let this user write to it",
			n.cfg.LogDir, err, n.notes[0])
	}
}
