package backup

import (
	"encoding/base64"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// validate checks every field that restore turns into a path or writes into a file.
func (m *Manifest) validate() error {
	if m.Cluster == "" || strings.ContainsFunc(m.Cluster, unicode.IsControl) {
		return fmt.Errorf("cluster %q is not a cluster id", m.Cluster)
	}
	if err := validateBrokers(m.Brokers); err != nil {
		return fmt.Errorf("brokers: %w", err)
	}
	seen := map[string]bool{}
	for i := range m.Topics {
		t := &m.Topics[i]
		if seen["name "+t.Name] || seen["id "+t.ID] {
			return fmt.Errorf("topic %q: another topic has the same name or id", t.Name)
		}
		seen["name "+t.Name], seen["id "+t.ID] = true, true
		if err := t.validate(m.Brokers); err != nil {
			return fmt.Errorf("topic %q: %w", t.Name, err)
		}
	}
	return nil
}

func validateBrokers(ids []int32) error {
	sorted := slices.Compact(slices.Sorted(slices.Values(ids)))
	if len(ids) == 0 || len(sorted) < len(ids) || sorted[0] < 0 {
		return fmt.Errorf("%v is not a list of distinct broker ids", ids)
	}
	return nil
}

func (t *Topic) validate(brokers []int32) error {
	if why := metadata.TopicNameFault(t.Name); why != "" {
		return fmt.Errorf("name: %s", why)
	}
	if t.Name == event.MetadataPartition.Topic {
		return fmt.Errorf("name: %s is reserved for the metadata log", t.Name)
	}
	if id, err := base64.RawURLEncoding.DecodeString(t.ID); err != nil || len(id) != 16 {
		return fmt.Errorf("id %q is not 16 bytes in base64", t.ID)
	}
	for _, key := range slices.Sorted(maps.Keys(t.Retention)) {
		if !slices.Contains(keptKeys, key) {
			continue // a later release may carry more
		}
		if err := config.FindTopic(key).Check(t.Retention[key]); err != nil {
			return fmt.Errorf("retention: %w", err)
		}
	}
	for i := range t.Partitions {
		if err := t.Partitions[i].validate(int32(i), brokers); err != nil {
			return fmt.Errorf("partition %d: %w", i, err)
		}
	}
	return nil
}

func (p *Partition) validate(index int32, brokers []int32) error {
	switch {
	case p.Index != index:
		return fmt.Errorf("its number is %d, and partitions must be numbered from 0 on", p.Index)
	case p.Start < 0 || p.End < p.Start:
		return fmt.Errorf("start %d and end %d are not a range of offsets", p.Start, p.End)
	case p.LeaderEpoch < -1 || p.LeaderEpoch == math.MaxInt32:
		return fmt.Errorf("leaderEpoch %d is not between -1 and %d", p.LeaderEpoch, math.MaxInt32-1)
	case slices.ContainsFunc(p.Replicas, func(id int32) bool { return !slices.Contains(brokers, id) }):
		return fmt.Errorf("replicas %v are not all among the brokers %v", p.Replicas, brokers)
	}
	if err := validateBrokers(p.Replicas); err != nil {
		return fmt.Errorf("replicas: %w", err)
	}
	seen := map[string]bool{}
	for _, f := range p.Files {
		switch {
		case metadata.TopicNameFault(f.Name) != "": // the same characters, and neither . nor ..
			return fmt.Errorf("file name %q is not a name within the partition's directory", f.Name)
		case seen[f.Name]:
			return fmt.Errorf("file %s is listed twice", f.Name)
		case f.Size < 0:
			return fmt.Errorf("file %s has the negative size %d", f.Name, f.Size)
		}
		seen[f.Name] = true
	}
	return nil
}
