package metaweight

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
)

// OfChange returns what some records add to an image, and whether they create a partition or a
// delegation token. It does not subtract what they remove.
func OfChange(img *metadata.Image, records []metadata.Record) (c *Count, creates bool) {
	c = &Count{Replicas: map[int32]int64{}}
	var created string // the topic whose partitions follow
	for _, r := range records {
		switch r := r.(type) {
		case *metadata.TopicRecord:
			created = r.Name
			c.Shared += topic + text(r.Name)
		case *metadata.PartitionRecord:
			name := created
			if t := img.TopicByID(r.TopicID); t != nil {
				name = t.Name
			}
			c.Shared += partition
			c.addReplicas(name, r.Replicas)
			creates = true
		case *metadata.PartitionChangeRecord:
			c.addReassignment(img.TopicByID(r.TopicID), r)
		case *metadata.DelegationTokenRecord:
			if img.DelegationToken(r.ID) == nil {
				c.Shared += ofToken(r)
				creates = true
			}
		default:
			c.Shared += max(ofSetting(img, r), 0)
		}
	}
	return c, creates
}

func (c *Count) addReassignment(t *metadata.Topic, r *metadata.PartitionChangeRecord) {
	if t != nil && len(r.Replicas) > 0 {
		hasIt := t.Partitions[r.PartitionID].HasReplica
		c.addReplicas(t.Name, slices.DeleteFunc(slices.Clone(r.Replicas), hasIt))
	}
}

// ofSetting returns the difference that a config, an ACL, a quota or a credential makes.
func ofSetting(img *metadata.Image, r metadata.Record) int64 {
	switch r := r.(type) {
	case *metadata.ConfigRecord:
		if r.Value == nil {
			return 0
		}
		if old, isSet := img.ConfigValue(r.ResourceType, r.ResourceName, r.Name); isSet {
			return text(*r.Value) - text(old)
		}
		return entry + text(r.ResourceName, r.Name, *r.Value)
	case *metadata.AccessControlEntryRecord:
		return ofACL(r.ACL)
	case *metadata.ClientQuotaRecord:
		isThis := func(v metadata.QuotaValue) bool { return v.Name == r.Name }
		old := img.ClientQuota(r.Entity)
		if !r.Remove && (old == nil || !slices.ContainsFunc(old.Values, isThis)) {
			return ofQuota(r.Entity)
		}
	case *metadata.UserScramCredentialRecord:
		if old := img.ScramCredential(r.User, r.Mechanism); old != nil {
			return ofCredential(r) - ofCredential(old)
		}
		return ofCredential(r)
	}
	return 0
}
