package backup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
)

const topicTieringKey = "remote.storage.enable"

func enablesTiering(key string, value *string) bool {
	return key == topicTieringKey && strings.EqualFold(strings.TrimSpace(deref(value)), "true")
}

// restoreTiering returns the backup's records with the configs that make topics tiered again. It
// fails on a broker that could not host such a topic.
func (r *restore) restoreTiering(records []metadata.Record) ([]metadata.Record, error) {
	records = r.from.takeTiering(records)
	enabled := "true"
	for i := range r.from.Topics {
		t := &r.from.Topics[i]
		if t.Tiered {
			r.wasTiered = append(r.wasTiered, t.Name)
		}
		if t.Tiered = t.Tiered && !r.o.WithoutTiering; t.Tiered {
			records = append(records, &metadata.ConfigRecord{
				ResourceType: metadata.ResourceTopic, ResourceName: t.Name, Name: topicTieringKey,
				Value: &enabled,
			})
		}
	}
	if r.wasTiered != nil && !r.o.WithoutTiering && r.o.Config.Broker && !r.o.Config.TieredEnabled() {
		return nil, fmt.Errorf("the %s has tiered topics (%s), and this node has %s=false. "+
			"Set that key to true and configure a store with rsm.config.*, or pass "+
			"--without-tiering on every node to keep all records on disk",
			r.origin, listTopics(r.wasTiered), config.KeyTieredStorage)
	}
	return records, nil
}

// takeTiering converts a backup that an earlier release made of Apache Kafka. Such a backup has
// remote.storage.enable among its records, and the metadata of the source's remote segments.
func (m *Manifest) takeTiering(records []metadata.Record) []metadata.Record {
	m.Topics = slices.DeleteFunc(m.Topics, func(t Topic) bool { return t.Name == remoteMetadataTopic })
	isTiered := map[string]bool{}
	records = slices.DeleteFunc(records, func(r metadata.Record) bool {
		c, _ := r.(*metadata.ConfigRecord)
		if c == nil || c.ResourceType != metadata.ResourceTopic {
			return false
		}
		if enablesTiering(c.Name, c.Value) {
			isTiered[c.ResourceName] = true
			return true
		}
		return c.ResourceName == remoteMetadataTopic
	})
	for i := range m.Topics {
		m.Topics[i].Tiered = m.Topics[i].Tiered || isTiered[m.Topics[i].Name]
	}
	return records
}

// tieredSpaceHint explains why the source's disks were large enough and this node's are not.
func (r *restore) tieredSpaceHint() string {
	if r.tiered == 0 {
		return ""
	}
	return fmt.Sprintf(". Tiered topics take %d MB, because their remote records are restored to "+
		"disk, too: add disk space, or spread the partitions over more brokers with --brokers",
		(r.tiered+1<<20-1)>>20)
}

func (r *restore) tieringWarnings() []string {
	if r.wasTiered == nil || r.o.WithoutTiering {
		return nil
	}
	return []string{fmt.Sprintf("the restored cluster copies its tiered topics (%s) to the remote "+
		"store again, and never reads or deletes the source's objects. Give it another bucket, "+
		"key prefix or directory, so that you can delete those later", listTopics(r.wasTiered))}
}
