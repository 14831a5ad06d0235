package container

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
)

// defaultClusterID is that of apache/kafka.
const defaultClusterID = "5L6g3nShT-eMCtK--X86sw"

// clusterID returns the id for new log directories. As in Kafka it may be any text.
func (l *loader) clusterID(cfg *config.Config) string {
	var bitnamis string
	if l.isBitnami {
		bitnamis = cmp.Or(l.Variables["KAFKA_CLUSTER_ID"], l.Variables["KAFKA_KRAFT_CLUSTER_ID"])
	}
	// A directory that is new or unreadable has no id. The node reports the latter when it starts.
	file := filepath.Join(cfg.LogDir, storage.MetaPropertiesFile)
	meta, _ := storage.ParseMetaProperties(os.ReadFile(file))
	committed, _ := os.ReadFile(filepath.Join(cfg.LogDir, raft.CommittedFile))
	saved, _ := raft.SavedIdentity(committed, cfg.NodeID)
	given := storable(l.Variables["CLUSTER_ID"])
	return cmp.Or(given, meta.ClusterID, saved.ClusterID, storable(bitnamis), defaultClusterID)
}

// storable removes the characters that would not be read back from meta.properties.
func storable(id string) string {
	id = strings.Map(func(c rune) rune {
		if c == '\\' || unicode.IsControl(c) {
			return -1
		}
		return c
	}, id)
	return strings.TrimSpace(strings.TrimLeft(id, "=: "))
}
