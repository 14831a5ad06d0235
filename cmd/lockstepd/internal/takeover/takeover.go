// Package takeover decides whether a node can run on its configuration and its log directories
// without losing data that depends on something which Lockstep lacks. It only reads.
//
// Unknown data need not block a start. Snapshots keep metadata records of unknown types and unknown
// configuration keys. Compaction keeps unknown control records, and treats unknown coordinator
// records like any other key. Coordinators skip records of unknown types or versions, and snapshots
// drop unknown tagged fields, but Kafka introduces those with a feature level, which does block.
package takeover

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
)

// Check returns warnings, and every reason why the node must not start. A directory or file that
// cannot be read is no reason: the start reports it.
func Check(cfg *config.Config) (warnings []string, err error) {
	dir := filepath.Join(cfg.LogDir, raft.MetadataDir)
	f := readFacts(dir)
	errs := []error{cfg.CheckIgnored(), checkFeatures(cfg, f.features, dir), checkMigration(f, dir)}
	if cfg.Broker && !cfg.TieredEnabled() {
		for _, dir := range cfg.LogDirs {
			errs = append(errs, checkTiered(dir, f))
		}
	}
	return checkMinISR(cfg, f), errors.Join(errs...)
}

const keyMinISR = "min.insync.replicas"

// checkMinISR warns if the cluster is less durable than the node's configuration suggests. With
// eligible leader replicas (KIP-966), the first controller stores its value as a dynamic default.
func checkMinISR(cfg *config.Config, f *facts) []string {
	configured := cfg.TopicConfig(nil, config.Dynamic{}).Long(keyMinISR)
	if !cfg.IsSet(keyMinISR) || f.minISR == 0 || f.minISR >= configured {
		return nil
	}
	return []string{fmt.Sprintf("%[1]s=%[2]d has no effect: this node's metadata log has the "+
		"cluster-wide default %[3]d, which overrides it. Raise that with lockstepd "+
		"kafka-configs.sh --bootstrap-server HOST:PORT --alter --entity-type brokers "+
		"--entity-default --add-config %[1]s=%[2]d", keyMinISR, configured, f.minISR)}
}

// remoteIndexCache is a directory that Apache Kafka makes when tiered storage is on.
const remoteIndexCache = "remote-log-index-cache"

// checkTiered refuses a log directory with a partition of a tiered topic, on a broker without
// tiered storage. The traces of tiered storage stay after it was disabled, so they count only where
// no metadata says more.
func checkTiered(dir string, f *facts) error {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		topic, path := topicOf(e.Name()), filepath.Join(dir, e.Name())
		if f.tiered[topic] {
			return fmt.Errorf("%w: %s belongs to topic %s, which has remote.storage.enable=true. "+
				"Set %s=true and the cluster's object store. If the topic's tiering was disabled "+
				"while this node was down and another broker leads the partition, move the "+
				"partition's directory out of %s",
				core.ErrTieredStorage, path, topic, config.KeyTieredStorage, dir)
		}
		if len(f.topics) == 0 && (topic == config.RemoteLogMetadata || e.Name() == remoteIndexCache) {
			return fmt.Errorf("%w: %s shows that it was in use, and this node has no metadata "+
				"that names the tiered topics. Set %s=true, or check metadata.log.dir. If no "+
				"topic has remote.storage.enable=true, move that directory out of %s",
				core.ErrTieredStorage, path, config.KeyTieredStorage, dir)
		}
	}
	return nil
}

// topicOf returns the topic of a partition's directory, also of a future replica's. It returns ""
// for other names, and for directories that wait for their deletion.
func topicOf(name string) string {
	if rest, ok := strings.CutSuffix(name, "-future"); ok {
		name = rest[:max(strings.LastIndexByte(rest, '.'), 0)]
	}
	at := strings.LastIndexByte(name, '-')
	if _, err := strconv.ParseUint(name[at+1:], 10, 31); err != nil || at < 0 {
		return ""
	}
	return name[:at]
}

// checkFeatures refuses a finalized feature or level that this release does not know. The records
// that come with it would be skipped, and then dropped by snapshots or overwritten.
func checkFeatures(cfg *config.Config, finalized *metadata.Image, dir string) error {
	known := append(api.Features(cfg), metadata.SupportedFeature{Name: raft.FeatureKRaftVersion, Max: 1})
	unserved := api.Unserved(cfg, finalized) // their records are kept
	var errs []error
	finalized.Features(func(f metadata.Feature) bool {
		if f.Name == metadata.MetadataVersion {
			if err := metadata.Version(f.Level).Check(); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", dir, err))
			}
			return true
		}
		most := int16(0)
		for _, k := range known {
			if k.Name == f.Name {
				most = k.Max
			}
		}
		if f.Level > most && !slices.Contains(unserved, f) {
			errs = append(errs, fmt.Errorf("%s: the cluster runs %s=%d, and this node supports at "+
				"most level %d. Run the release that wrote the directory, and downgrade the feature "+
				"with kafka-features.sh", dir, f.Name, f.Level, most))
		}
		return true
	})
	return errors.Join(errs...)
}

// The states of a migration from ZooKeeper (KIP-866) in which ZooKeeper still has metadata.
const (
	dualWrite    = 1
	preMigration = 2
)

func checkMigration(f *facts, dir string) error {
	if f.migration != dualWrite && f.migration != preMigration {
		return nil
	}
	return fmt.Errorf("%s: the migration from ZooKeeper is not finalized, and Lockstep neither "+
		"reads nor writes the metadata in ZooKeeper. Finalize it with Apache Kafka 3.9", dir)
}
