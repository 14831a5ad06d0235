package core

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// foundDirectory is a log directory that could be read at the start, and what its meta.properties says. One that is new was empty,
// and no operator has said that it should be: it may stand where the volume of another directory is not mounted.
type foundDirectory struct {
	*storage.LogDir
	meta storage.MetaProperties
}

// ErrMissingDirectory is wrapped by the error of a node that misses a log directory it had.
var ErrMissingDirectory = errors.New("a log directory of this node is missing")

// ErrMisplacedMetadata is wrapped by the error of a node whose metadata log is in another log directory than the configuration says.
var ErrMisplacedMetadata = errors.New("the metadata log is in another log directory")

// ErrLostMetaProperties is wrapped by the error of a broker whose log directory has everything but the file that says whose it is.
var ErrLostMetaProperties = errors.New("it has a metadata log, but no meta.properties")

// Directory is what a start finds in a log directory.
type Directory struct {
	Path           string
	IsMetadata     bool                   // the configuration puts the metadata log here
	HasMetadataLog bool                   // there is a metadata log
	Meta           storage.MetaProperties // without a ClusterID: it is not formatted
}

// CheckDirectories says why a node does not start with all of its log directories as they were found: one is of another node or cluster,
// the node would have to guess which cluster it is of, or it would begin the metadata log anew while there is one in another directory:
// volumes were mounted in each other's place, or the configuration has changed.
func CheckDirectories(cfg *config.Config, all []Directory) error {
	cluster, elsewhere := clusterOf(all), ""
	for i, d := range all {
		m := &d.Meta
		switch isFormatted := m.ClusterID != ""; {
		case !isFormatted && d.IsMetadata && !cfg.HasStaticVoters():
			return fmt.Errorf("%s: %w", d.Path, ErrNotFormatted)
		case isFormatted && m.NodeID != cfg.NodeID:
			return fmt.Errorf("meta.properties: log directory %s belongs to node %d, but node.id is %d", d.Path, m.NodeID, cfg.NodeID)
		case isFormatted && m.ClusterID != cluster:
			return fmt.Errorf("meta.properties: log directory %s belongs to cluster %s, another one to %s", d.Path, m.ClusterID, cluster)
		case !isFormatted && d.IsMetadata && d.HasMetadataLog && cfg.Broker: // the file is written before the log
			return fmt.Errorf("log directory %s: %w. Restore that file, or run lockstepd "+
				"format --ignore-formatted --cluster-id ID, which writes a new one and keeps the "+
				"records. ID is cluster.id in another node's meta.properties",
				d.Path, ErrLostMetaProperties)
		case d.HasMetadataLog && elsewhere == "" && !d.IsMetadata:
			elsewhere = d.Path
		}
		for _, other := range all[:i] {
			if other.Meta.DirectoryID == m.DirectoryID && m.ClusterID != "" && other.Meta.ClusterID != "" {
				return fmt.Errorf("meta.properties: log directories %s and %s have the same "+
					"directory.id: one is a copy of the other", other.Path, d.Path)
			}
		}
	}
	at := slices.IndexFunc(all, func(d Directory) bool { return d.IsMetadata })
	if elsewhere != "" && !all[at].HasMetadataLog {
		return misplacedError(elsewhere, all[at].Path)
	}
	return nil
}

// clusterOf is the cluster that the first formatted directory belongs to; empty if there is none.
func clusterOf(all []Directory) string {
	for _, d := range all {
		if d.Meta.ClusterID != "" {
			return d.Meta.ClusterID
		}
	}
	return ""
}

func misplacedError(found, wanted string) error {
	return fmt.Errorf("%w: it is in %s, and metadata.log.dir (or else the first of log.dirs) "+
		"is %s, which has none. Mount each volume at its original path, or set "+
		"metadata.log.dir=%s", ErrMisplacedMetadata, found, wanted, found)
}

func (b *Broker) hasNewDirectory() bool {
	return slices.ContainsFunc(b.found, func(f foundDirectory) bool { return f.meta.IsNew })
}

// ownsMetadataDir reports whether the directory of the metadata log is not new any more.
func (b *Broker) ownsMetadataDir() bool {
	return slices.ContainsFunc(b.found, func(f foundDirectory) bool {
		return f.Metadata && !f.meta.IsNew
	})
}

// mayRegister reports whether the broker may tell the controller of its log directories. A broker
// with a new directory first reads the metadata to its end. If the cluster or the other directories
// know of a directory that is missing now, the broker does not use the new one, so that no
// partition begins anew in it without its records.
func (b *Broker) mayRegister() bool {
	if !b.hasNewDirectory() {
		return true
	}
	missing := b.missingSiblings()
	if len(missing) == 0 {
		if !b.quorum.IsCaughtUp() {
			return false
		}
		missing = b.missingOfCluster()
	}
	if len(missing) > 0 {
		b.missDirectories(missing)
	}
	return b.failure == nil
}

// mayRejoin reports whether a controller that finds its directory empty may vote again, once it has the metadata up to an offset. Where
// the cluster knows the broker in this process with another directory, its volume is missing, and the node will end.
//
// Counter-example without it: the node helps to commit a record in the moment before it ends. With its volume it is back as if it
// had never had that record, and helps to elect a leader that has not.
func (b *Broker) mayRejoin(view *uncommittedView, all int64) bool {
	if !b.cfg.Broker || !b.hasNewDirectory() {
		return true
	}
	if b.loader.Image().Offset() < all {
		return b.mayRejoinUncommitted(view, all)
	}
	return len(b.missingOfCluster()) == 0
}

// missingOfCluster are the directories that the cluster knows of this broker and that were not found.
func (b *Broker) missingOfCluster() [][16]byte {
	if known := b.loader.Image().Broker(b.cfg.NodeID); known != nil {
		return b.notFound(known.Dirs)
	}
	return nil
}

// missingSiblings are the directories that a found directory remembers and that were not found.
func (b *Broker) missingSiblings() [][16]byte {
	all := make([]storage.MetaProperties, len(b.found))
	for i, f := range b.found {
		all[i] = f.meta
	}
	return MissingSiblings(all)
}

// MissingSiblings returns the ids that the directories in found remember, and that are not in
// found.
func MissingSiblings(found []storage.MetaProperties) (missing [][16]byte) {
	for _, m := range found {
		for _, id := range storage.SplitIDs(m.Siblings) {
			if !slices.ContainsFunc(found, func(f storage.MetaProperties) bool { return f.DirectoryID == id }) {
				missing = append(missing, id)
			}
		}
	}
	return sortIDs(missing)
}

func (b *Broker) notFound(ids [][16]byte) (missing [][16]byte) {
	for _, id := range ids {
		if !slices.ContainsFunc(b.found, func(f foundDirectory) bool { return f.meta.DirectoryID == id }) {
			missing = append(missing, id)
		}
	}
	return missing
}

func sortIDs(ids [][16]byte) [][16]byte {
	slices.SortFunc(ids, func(a, b [16]byte) int { return bytes.Compare(a[:], b[:]) })
	return slices.Compact(ids)
}

// missDirectories goes on without the new directories, or ends the node if it cannot.
func (b *Broker) missDirectories(missing [][16]byte) {
	isNew := func(f foundDirectory) bool { return f.meta.IsNew }
	all := slices.DeleteFunc(slices.Clone(b.found), func(f foundDirectory) bool { return !isNew(f) })
	b.found = slices.DeleteFunc(b.found, isNew)
	b.missing = missing
	for _, f := range all {
		err := missingError(f.Path, missing)
		if !b.logs.CanLose(f.LogDir) {
			b.env.Event.Emit(&event.Event{Kind: event.LogDirFailed, Peer: -1, Epoch: -1, Offset: -1, Note: err.Error()})
			b.fail(err)
			return
		}
		if f.ID = [16]byte{}; len(missing) == 1 && len(all) == 1 {
			f.ID = missing[0]
		}
		b.replicas.MissLogDir(f.LogDir, err)
	}
}

func missingError(path string, missing [][16]byte) error {
	return fmt.Errorf("%w: %s. %s is not formatted instead. Mount the volume and restart the "+
		"node. If that disk is lost permanently, or has lost only its meta.properties, stop the "+
		"node and run lockstepd format --join --cluster-id ID, with the cluster.id in any "+
		"meta.properties of the cluster. That keeps the records",
		ErrMissingDirectory, storage.JoinIDs(missing), path)
}

// onRegistered makes the directories the node's own, for good, and has each of them remember the
// others. If that cannot be written, the next start asks again.
func (b *Broker) onRegistered() {
	ids := slices.Clone(b.missing)
	for _, f := range b.found {
		ids = append(ids, f.meta.DirectoryID)
	}
	if len(b.found) < len(b.dirs) { // what could not be read is missed, too
		ids = append(ids, b.missingSiblings()...)
	}
	ids = sortIDs(ids)
	for i := range b.found {
		f := &b.found[i]
		siblings := storage.JoinIDs(slices.DeleteFunc(slices.Clone(ids), func(id [16]byte) bool { return id == f.meta.DirectoryID }))
		if f.IsOnline() && (f.meta.IsNew || siblings != f.meta.Siblings) {
			f.meta.IsNew, f.meta.Siblings = false, siblings
			dir := f.LogDir
			storage.WriteMetaProperties(dir.Disk(), f.meta, func(err error) { b.onMetaWritten(dir, err) })
		}
	}
}

// onMetaWritten gives up a directory that cannot be written to. A full one is as good as before.
func (b *Broker) onMetaWritten(dir *storage.LogDir, err error) {
	if err != nil && !errors.Is(err, disk.ErrNoSpace) && !b.stopping {
		b.replicas.FailLogDir(dir, err)
	}
}
