package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
)

// dirForecast is what a start would do with a log directory.
type dirForecast struct {
	Path    string `json:"path"`
	State   string `json:"state"`
	Cluster string `json:"cluster,omitempty"`
}

// foreseeLogDirs looks at all log directories. The error says why the node would not start with them.
func foreseeLogDirs(cfg *config.Config) (all []dirForecast, err error) {
	dirs := cfg.LogDirs
	if !slices.Contains(dirs, cfg.LogDir) {
		dirs = append([]string{cfg.LogDir}, dirs...)
	}
	var found []core.Directory
	var metas []storage.MetaProperties
	for _, dir := range dirs {
		d, f, wrong := foreseeLogDir(cfg, dir)
		all, err = append(all, f), errors.Join(err, wrong)
		if found = append(found, d); d.Meta.ClusterID != "" {
			metas = append(metas, d.Meta)
		}
	}
	if err == nil {
		err = core.CheckDirectories(cfg, found)
	}
	missing := core.MissingSiblings(metas)
	if err != nil || len(missing) == 0 {
		return all, err
	}
	return all, foreseeMissing(found, all, missing)
}

// foreseeMissing says of each new directory that it is not used, as long as another one is missing.
func foreseeMissing(found []core.Directory, all []dirForecast, missing [][16]byte) (err error) {
	for i, d := range found {
		if d.Meta.ClusterID != "" && !d.Meta.IsNew {
			continue
		}
		all[i].State = fmt.Sprintf("not formatted, and not used: log directory %s of this node is missing", storage.JoinIDs(missing))
		if d.IsMetadata {
			err = fmt.Errorf("%w: %s. %s is empty instead", core.ErrMissingDirectory, storage.JoinIDs(missing), d.Path)
		}
	}
	return err
}

// foreseeLogDir reads what there is in a directory.
func foreseeLogDir(cfg *config.Config, dir string) (d core.Directory, f dirForecast, err error) {
	d, f = core.Directory{Path: dir, IsMetadata: dir == cfg.LogDir}, dirForecast{Path: dir}
	d.HasMetadataLog = raft.IsLog(namesIn(filepath.Join(dir, raft.MetadataDir)))
	d.Meta, err = storage.ParseMetaProperties(os.ReadFile(filepath.Join(dir, storage.MetaPropertiesFile)))
	switch saved, isLost := lostIdentity(cfg); {
	case isLost && d.IsMetadata:
		d.Meta, f.Cluster, err = saved, saved.ClusterID, nil
		f.State = "has no valid meta.properties; a start writes it again"
	case errors.Is(err, fs.ErrNotExist):
		f.State = stateOfNew(cfg, dir)
		return d, f, nil
	case errors.Is(err, storage.ErrCorrupt):
		f.State = "damaged"
	case err != nil:
		f.State = "cannot be read"
	default:
		f.State, f.Cluster = fmt.Sprintf("of node %d, cluster %s", d.Meta.NodeID, d.Meta.ClusterID), d.Meta.ClusterID
	}
	return d, f, err
}

// lostIdentity returns the meta.properties that a start would write again next to the metadata log.
func lostIdentity(cfg *config.Config) (m storage.MetaProperties, isLost bool) {
	file := filepath.Join(cfg.LogDir, storage.MetaPropertiesFile)
	_, err := storage.ParseMetaProperties(os.ReadFile(file))
	if err == nil || errors.Is(err, fs.ErrPermission) ||
		!raft.IsLog(namesIn(filepath.Join(cfg.LogDir, raft.MetadataDir))) {
		return m, false
	}
	committed, _ := os.ReadFile(filepath.Join(cfg.LogDir, raft.CommittedFile))
	return raft.SavedIdentity(committed, cfg.NodeID)
}

// stateOfNew is that of a directory without meta.properties.
func stateOfNew(cfg *config.Config, dir string) string {
	if !cfg.HasStaticVoters() {
		return "not formatted"
	}
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return "does not exist, and would be created"
	}
	if len(namesIn(dir)) > 0 {
		return "has files, but no meta.properties"
	}
	return "empty, and would be formatted"
}

func namesIn(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // none: there is no such directory, or the start will say so
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}
