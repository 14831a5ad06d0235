package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// RestoringFile is in a log directory while it is being restored, so that no node starts with a part of its records.
const RestoringFile = "restore.unfinished"

// RestoreOptions say what becomes of a backup on one node.
type RestoreOptions struct {
	Host   seam.Host
	Dir    seam.Dir
	Config *config.Config // of the node
	// LogDirs has a directory for each path of LogDirPaths, in that order.
	LogDirs []seam.Dir
	// Brokers are all that the restored cluster has; the same on each node. nil: those that the backup was made of.
	Brokers []int32
	// Replicas is how many each partition gets at least, if there are so many brokers; the same on
	// each node. So it cannot follow from a node's configuration.
	Replicas int
	// AcceptDeletions lets a node proceed that may delete records or offsets which the source kept.
	AcceptDeletions bool
	// Formatting names the voters. The cluster's id and the metadata are the backup's.
	Formatting core.Formatting
	Users      []metadata.Record        // credentials besides those of the backup
	Progress   func(written, all int64) // as of a backup
	// WithoutTiering restores tiered topics as ordinary ones; the same on each node.
	WithoutTiering bool
	// Starting is called before the first record is written, with the size in bytes of the node's
	// records, and of those of tiered topics among them. It may be nil.
	Starting func(all, tiered int64)
}

// restore is one under way.
type restore struct {
	o       RestoreOptions
	from    *Manifest
	origin  string // names from in messages
	nodes   *nodes
	own     []Topic // the partitions that this node has
	written int64
	all     int64
	tiered  int64 // the bytes of all that were tiered in the source

	wasTiered []string // topics
}

// Restore makes a node's log directories of a backup, each of its partitions in one of them. What it restores is what it returns.
// After an error the directories say that they are not finished, and a node does not start with them.
func Restore(o RestoreOptions) (*Manifest, error) {
	invariant.Check(len(o.LogDirs) == len(LogDirPaths(o.Config)), "%d log directories for %v",
		len(o.LogDirs), LogDirPaths(o.Config))
	m, err := readManifest(o.Dir)
	if err != nil {
		return nil, err
	}
	records, err := readMetadata(o.Dir, m)
	if err != nil {
		return nil, err
	}
	r := &restore{o: o, from: m, origin: "backup"}
	if records, err = r.restoreTiering(records); err != nil {
		return nil, err
	}
	if err := r.plan(); err != nil {
		return nil, err
	}
	records = dropSingleCopy(o.Config, m.Topics, records)
	node, now := newNodeConfig(o.Config, records), o.Host.Now()
	overrides := node.overrides(m.Topics)
	if err := r.checkDeletions(node, overrides, now); err != nil {
		return nil, err
	}
	records = slices.Concat(records, overrides)
	extended, err := r.extendRetention(newNodeConfig(o.Config, records), now, now, []seam.Dir{o.Dir})
	if err != nil {
		return nil, err
	}
	marked := r.leftSealed()
	if marked == nil {
		marked = o.LogDirs
		if err := r.write(slices.Concat(records, extended)); err != nil {
			return nil, err
		}
	}
	for _, dir := range marked {
		if err := markFinished(dir, RestoringFile); err != nil {
			return nil, err
		}
	}
	restored := *m
	restored.Topics, restored.Warnings = r.own, r.warnings(node, overrides)
	restored.Warnings = slices.Concat(r.extensionWarnings(extended, now), restored.Warnings,
		r.credentialWarnings())
	return &restored, nil
}

// write fills the log directories, and then seals their markers.
func (r *restore) write(records []metadata.Record) error {
	if err := r.claim(); err != nil {
		return err
	}
	if err := r.copyLogs(); err != nil {
		return err
	}
	if err := r.format(records); err != nil {
		return err
	}
	for _, dir := range r.o.LogDirs {
		if err := errors.Join(dir.Append(RestoringFile, r.seal()), dir.Sync(RestoringFile)); err != nil {
			return err
		}
	}
	return nil
}

// seal is the last line of a marker when only the removal of the markers is left to do.
func (r *restore) seal() []byte {
	return fmt.Appendf(nil, "Node %d of brokers %v has all of the backup of cluster %s from %d.\n",
		r.o.Config.NodeID, r.nodes.brokers, r.from.Cluster, r.from.Taken.UnixMilli())
}

// leftSealed returns the directories that still have a marker if the same restore was interrupted
// while it removed the markers, or else nil. It cannot begin again then: a directory without its
// marker looks like one that a node has used.
func (r *restore) leftSealed() (marked []seam.Dir) {
	for _, dir := range r.o.LogDirs {
		marker, err := seam.ReadFile(dir, RestoringFile)
		if err == nil && bytes.HasSuffix(marker, r.seal()) {
			marked = append(marked, dir)
			continue
		}
		_, unformatted := seam.ReadFile(dir, storage.MetaPropertiesFile)
		if !errors.Is(err, fs.ErrNotExist) || unformatted != nil {
			return nil
		}
	}
	if len(marked) == len(r.o.LogDirs) {
		return nil
	}
	return marked
}

func (r *restore) format(records []metadata.Record) error {
	return format(r.o.Host, r.o.LogDirs, r.o.Config, r.formatting(records))
}

func (r *restore) formatting(records []metadata.Record) core.Formatting {
	f := r.o.Formatting
	f.ClusterID = r.from.Cluster
	f.Metadata = slices.Concat(records, r.o.Users, r.nodes.records(r.from.Topics, versionOf(records)))
	if dir, ok := r.nodes.dirs[r.o.Config.NodeID]; ok {
		f.DirectoryID = dir
	}
	return f
}

// warnings returns what the operator must check before starting the node.
func (r *restore) warnings(node *nodeConfig, overrides []metadata.Record) []string {
	if !r.o.Config.Broker {
		return nil
	}
	return slices.Concat(r.differenceWarnings(overrides), node.unknownRetentionWarnings(r.from),
		node.settingWarnings(r.from.Settings), r.replicaWarnings(), r.tieringWarnings())
}

// differenceWarnings is for a node that is not the only controller. Only the overrides of the first
// active controller take effect, and its file may differ.
func (r *restore) differenceWarnings(overrides []metadata.Record) []string {
	if cfg := r.o.Config; cfg.Controller && len(cfg.Voters) == 1 || overrides == nil {
		return nil
	}
	return []string{"this node's configuration differs from the source's " +
		strings.Join(describeOverrides(overrides), "; ") + ". The topics keep these values only if " +
		"every controller is restored with the same log.* keys as this node"}
}

// replicaWarnings names the topics with fewer replicas than the brokers allow.
func (r *restore) replicaWarnings() []string {
	allowed := min(len(r.nodes.brokers), config.FullReplicas)
	if r.o.Replicas >= allowed {
		return nil
	}
	var names []string
	for _, t := range r.from.Topics {
		if slices.ContainsFunc(t.Partitions, func(p Partition) bool { return len(p.Replicas) < allowed }) {
			names = append(names, t.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []string{fmt.Sprintf("the restored cluster has %d brokers, but these topics have fewer than "+
		"%d replicas, as in the backup: %s. Add replicas with lockstepd rebalance --replication-factor",
		len(r.nodes.brokers), allowed, listTopics(names))}
}

// LogDirPaths are all log directories of a node, that of the metadata log first.
func LogDirPaths(cfg *config.Config) []string {
	all := []string{cfg.LogDir}
	for _, dir := range cfg.LogDirs {
		if !slices.Contains(all, dir) {
			all = append(all, dir)
		}
	}
	return all
}

// plan finds out which partitions the node has.
func (r *restore) plan() error {
	cfg, brokers := r.o.Config, r.o.Brokers
	if brokers == nil {
		brokers = r.from.Brokers
	}
	brokers = slices.Compact(slices.Sorted(slices.Values(brokers)))
	if cfg.Broker && !slices.Contains(brokers, cfg.NodeID) {
		if r.o.Brokers != nil {
			return fmt.Errorf("--brokers lists %v, but not this broker, %d", brokers, cfg.NodeID)
		}
		return fmt.Errorf("the backup is of brokers %v, and this node is %d: list the brokers "+
			"of the restored cluster with --brokers", r.from.Brokers, cfg.NodeID)
	}
	given := map[int32][16]byte{}
	for _, v := range r.o.Formatting.Voters {
		given[v.ID] = v.DirectoryID
	}
	r.nodes = newNodes(r.from, brokers, given)
	r.nodes.atLeast = r.o.Replicas
	if !cfg.Broker {
		return nil
	}
	for i, t := range r.from.Topics {
		own := t
		own.Partitions = nil
		for _, p := range t.Partitions {
			if slices.Contains(r.nodes.replicas(i, &p), cfg.NodeID) {
				own.Partitions = append(own.Partitions, p)
				r.all += p.size()
				if slices.Contains(r.wasTiered, t.Name) {
					r.tiered += p.size()
				}
			}
		}
		if own.Partitions != nil {
			r.own = append(r.own, own)
		}
	}
	return nil
}

// claim makes sure that the log directories are there and empty, or were left by a restore that was not finished.
func (r *restore) claim() error {
	for _, dir := range r.o.LogDirs {
		names, err := seam.OwnNames(dir)
		if err != nil {
			return err
		}
		isVisible := func(name string) bool { return !strings.HasPrefix(name, ".") }
		if slices.ContainsFunc(names, isVisible) && !slices.Contains(names, RestoringFile) {
			return fmt.Errorf("log directory %s is not empty, and a restore never overwrites a "+
				"node's data", dir.Path())
		}
	}
	for _, dir := range r.o.LogDirs {
		if err := markUnfinished(dir, RestoringFile, "restore"); err != nil {
			return err
		}
	}
	return nil
}

// copyLogs copies each partition into the directory that has the most space left, and opens them once as a broker does.
func (r *restore) copyLogs() error {
	if len(r.own) == 0 {
		return nil
	}
	var dirs []seam.Dir
	for _, name := range r.o.Config.LogDirs {
		dirs = append(dirs, r.o.LogDirs[slices.Index(LogDirPaths(r.o.Config), name)])
	}
	inDir, err := r.place(dirs)
	if err != nil {
		return err
	}
	if r.o.Starting != nil {
		r.o.Starting(r.all, r.tiered)
	}
	for i, dir := range dirs {
		for _, t := range inDir[i] {
			if err := r.copyLog(dir, t.Name, &t.Partitions[0]); err != nil {
				return err
			}
		}
	}
	for i, dir := range dirs {
		err := writeCheckpoints(dir, inDir[i])
		if err == nil { // the logs were closed when the backup was made, and have not changed: copyFile has made sure
			clean := fmt.Appendf(nil, `{"version":0,"brokerEpoch":%d}`, cleanEpoch)
			err = seam.WriteDurably(dir, ".kafka_cleanshutdown", clean)
		}
		if err != nil {
			return err
		}
	}
	return settle(r.o.Host, dirs, r.own)
}

// place returns each directory's partitions, one in each Topic. It fails unless all of them fit.
func (r *restore) place(dirs []seam.Dir) (inDir [][]Topic, err error) {
	free, total := make([]int64, len(dirs)), int64(0)
	for i, dir := range dirs {
		if free[i], err = dir.Free(); err != nil {
			return nil, err
		}
		total += free[i] >> 20
	}
	inDir = make([][]Topic, len(dirs))
	for _, t := range r.own {
		for _, p := range t.Partitions {
			at := slices.Index(free, slices.Max(free))
			if free[at] -= p.size(); free[at] < 0 {
				return nil, fmt.Errorf("%s has too little space: the records of this node take "+
					"%d MB, and its log directories have %d MB free%s", dirs[at].Path(),
					(r.all+1<<20-1)>>20, total, r.tieredSpaceHint())
			}
			free[at] -= 4096 // so that small ones are spread, too
			inDir[at] = append(inDir[at], Topic{Name: t.Name, ID: t.ID, Partitions: []Partition{p}})
		}
	}
	return inDir, nil
}

func (r *restore) copyLog(dir seam.Dir, topic string, p *Partition) error {
	name := fmt.Sprintf("%s-%d", topic, p.Index)
	if err := dir.Mkdir(name); err != nil {
		return err
	}
	for _, f := range p.Files {
		if err := r.copyFile(dir, path.Join(name, f.Name), f); err != nil {
			return err
		}
	}
	return dir.SyncDir(name)
}

// copyFile copies a file that has to be as the manifest says.
func (r *restore) copyFile(to seam.Dir, name string, want File) error {
	changed := fmt.Errorf("%s has changed since the backup: it is corrupt, or a node has run on it",
		path.Join(r.o.Dir.Path(), name))
	left := want.Size
	got, err := scan(r.o.Dir, name, func(p []byte) error {
		if left -= int64(len(p)); left < 0 {
			return changed
		}
		if r.written += int64(len(p)); r.o.Progress != nil {
			r.o.Progress(r.written, r.all)
		}
		return to.Append(name, p)
	})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the backup is incomplete: %w", err)
	case err != nil:
		return err
	case got.Size != want.Size || got.CRC != want.CRC:
		return changed
	}
	return to.Sync(name)
}
