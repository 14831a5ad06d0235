package backup

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// CleanEpoch is the broker epoch for the clean shutdown of adopted logs.
const CleanEpoch = cleanEpoch

// EpochStep is added to the leader epochs of a cut.
//
// Counter-example without it: the source elects two more leaders after the cut, and a consumer
// reads in the second one's epoch. The consumer takes the new cluster's metadata for outdated.
const EpochStep = 100_000

// AdoptOptions say which new cluster is made of a cut.
type AdoptOptions struct {
	// RestoreOptions need no Dir, and must have Brokers.
	RestoreOptions
	Source   string // cluster id
	Cut      *Cut
	Settings *Settings
	Replicas func(p event.Partition, topicID [16]byte) []int32
	// Absent are brokers that may lack the cut. They are not in sync.
	Absent []int32
	// Now is the time of the promotion; zero for a plan that only looks for warnings.
	Now time.Time
}

// Adoption gives a node the metadata of a new cluster, whose logs the node already has.
type Adoption struct {
	// Cluster is a new id, so that no node of the source can join. It is the same on all nodes that
	// adopt the same cut.
	Cluster  string
	Warnings []string // what the new cluster lacks of the source
	// Refusal is why no promotion may begin: the node may delete what the source kept.
	Refusal error

	o          RestoreOptions
	formatting core.Formatting
}

// PlanAdoption writes nothing, and reads nothing without a time. It fails if the node could not
// serve the cut.
func PlanAdoption(o AdoptOptions) (*Adoption, error) {
	records, err := o.Settings.recordsFor(o.Cut)
	if err != nil {
		return nil, err
	}
	m := o.manifest()
	r := &restore{o: o.RestoreOptions, from: m, origin: "source"}
	if records, err = r.restoreTiering(records); err != nil {
		return nil, err
	}
	if err := r.plan(); err != nil {
		return nil, err
	}
	r.nodes.absent = o.Absent
	records, lowered := lowerFeatures(dropSingleCopy(o.Config, m.Topics, records))
	node := newNodeConfig(o.Config, records)
	overrides := node.overrides(m.Topics)
	records = slices.Concat(records, overrides)
	extended, err := r.extendRetention(newNodeConfig(o.Config, records), o.Now, m.Taken, o.LogDirs)
	if err != nil {
		return nil, err
	}
	records = append(records, extended...)
	a := &Adoption{Cluster: m.Cluster, Refusal: r.checkDeletions(node, overrides, o.Now), o: r.o}
	a.formatting = r.formatting(append(records, producerIDsAfter(o.Cut.Producer)))
	a.Warnings = slices.Concat(o.Settings.Notes, lowered, unknownKeyWarnings(records),
		r.extensionWarnings(extended, o.Now))
	if o.Config.Broker {
		a.Warnings = append(a.Warnings, node.settingWarnings(m.Settings)...)
		a.Warnings = append(a.Warnings, node.minISRWarnings()...)
	}
	if listener := r.listenerWithoutUsers(); listener != "" {
		a.Warnings = append(a.Warnings, fmt.Sprintf("listener %s uses SCRAM, and the standby has "+
			"no credentials: follow with --credentials, or promote all controllers with --add-scram",
			listener))
	}
	return a, checkSize(a.formatting.Metadata)
}

func (o *AdoptOptions) manifest() *Manifest {
	m := &Manifest{
		Cluster: o.Source, Taken: o.Cut.Taken, Credentials: o.Settings.Credentials,
		Brokers: o.Brokers, Settings: o.Settings.Broker,
	}
	m.Cluster = idText(directoryID(m, -1))
	byName := map[string]Topic{}
	for _, t := range o.Settings.Topics {
		byName[t.Name] = t
	}
	o.Cut.Each(func(p event.Partition, topicID [16]byte, at *CutPartition) {
		if p.Index == 0 {
			m.Topics = append(m.Topics, byName[p.Topic])
		}
		t := &m.Topics[len(m.Topics)-1]
		t.Partitions = append(t.Partitions, Partition{
			Index: p.Index, Replicas: o.Replicas(p, topicID), LeaderEpoch: at.LeaderEpoch + EpochStep,
			Start: at.Start, End: at.End,
		})
	})
	return m
}

// minISRWarnings is for a source whose cluster-wide default is lower than the node's file has it.
func (n *nodeConfig) minISRWarnings() []string {
	const key = "min.insync.replicas"
	own := n.file.TopicConfig(nil, config.Dynamic{}).Long(key)
	if theirs := n.file.TopicConfig(nil, n.dynamic).Long(key); theirs < own {
		return []string{fmt.Sprintf("this node has %s=%d, and the source's cluster-wide default of %d "+
			"overrides that: raise the default after the promotion", key, own, theirs)}
	}
	return nil
}

// lowerFeatures limits the features of a newer source to the levels that this release runs.
func lowerFeatures(records []metadata.Record) (kept []metadata.Record, warnings []string) {
	highest := map[string]int16{}
	for _, f := range api.Features(config.Default()) {
		highest[f.Name] = f.Max
	}
	for _, r := range records {
		f, _ := r.(*metadata.FeatureLevelRecord)
		if f != nil && f.FeatureLevel > highest[f.Name] {
			warnings = append(warnings, fmt.Sprintf("the source runs feature %s at level %d, and "+
				"the promoted cluster will run level %d", f.Name, f.FeatureLevel, highest[f.Name]))
			f.FeatureLevel = highest[f.Name]
		}
		if f == nil || f.FeatureLevel > 0 {
			kept = append(kept, r)
		}
	}
	return kept, warnings
}

func unknownKeyWarnings(records []metadata.Record) []string {
	var unknown []metadata.Record
	for _, r := range records {
		c, _ := r.(*metadata.ConfigRecord)
		if c != nil && c.ResourceType == metadata.ResourceTopic && config.FindTopic(c.Name) == nil {
			unknown = append(unknown, c)
		}
	}
	if unknown == nil {
		return nil
	}
	return []string{"these topic configs have no effect in Lockstep: " +
		strings.Join(describeOverrides(unknown), "; ")}
}

// Format formats the node's log directories, which the loop must have. It may be repeated after a
// crash.
func (a *Adoption) Format(loop seam.Core) error {
	dir := a.o.LogDirs[0]
	names, err := dir.List(".")
	if err != nil {
		return err
	}
	isFormatted := slices.Contains(names, storage.MetaPropertiesFile)
	if slices.Contains(names, raft.MetadataDir) && !isFormatted {
		if err := dir.Remove(raft.MetadataDir); err != nil {
			return err
		}
	}
	if err := dir.Mkdir(raft.MetadataDir); err != nil { // as in format
		return err
	}
	err = loop.Run(func(e *env.Env, done func(error)) {
		core.Format(e, a.o.Config, a.formatting, func(_ storage.MetaProperties, err error) { done(err) })
	})
	if errors.Is(err, core.ErrFormatted) {
		return nil
	}
	return err
}
