// Package metaweight estimates the memory that the cluster's metadata takes on a node. The figures
// include the active controller's copy of the image, and a snapshot that is being written.
package metaweight

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
)

// The bytes of one item, without its texts.
const (
	Replica   = 6 << 10 // on a broker that hosts it
	partition = 700
	topic     = 900
	entry     = 400 // a config, ACL, quota or credential
)

// copies is how often a text is in memory.
const copies = 4

func text(s ...string) (bytes int64) {
	for _, one := range s {
		bytes += 16 + copies*int64(len(one))
	}
	return bytes
}

// Count is the weight of an image, or of a change.
type Count struct {
	Shared   int64           // bytes on every node
	Replicas map[int32]int64 // bytes on a broker in addition
}

// On returns the bytes on a node.
func (c *Count) On(node int32) int64 { return c.Shared + c.Replicas[node] }

// Add adds the weight of a change.
func (c *Count) Add(change *Count) {
	c.Shared += change.Shared
	for id, bytes := range change.Replicas { // order: independent sums
		c.Replicas[id] += bytes
	}
}

func (c *Count) addReplicas(topic string, brokers []int32) {
	for _, id := range brokers {
		c.Replicas[id] += Replica + text(topic)
	}
}

// OfImage walks over all metadata.
func OfImage(img *metadata.Image) *Count {
	c := &Count{Replicas: map[int32]int64{}}
	img.Topics(func(t *metadata.Topic) bool {
		c.Shared += topic + text(t.Name) + partition*int64(len(t.Partitions))
		for _, p := range t.Partitions {
			if p != nil {
				c.addReplicas(t.Name, p.Replicas)
			}
		}
		return true
	})
	for _, kind := range []int8{
		metadata.ResourceTopic, metadata.ResourceBroker, metadata.ResourceClientMetrics,
		metadata.ResourceGroup,
	} {
		img.ConfigResources(kind, func(name string) {
			for _, e := range img.Config(kind, name) {
				c.Shared += entry + text(name, e.Key, e.Value)
			}
		})
	}
	c.Shared += ofSecurity(img) + OfNodes(img, 0)
	return c
}

func ofSecurity(img *metadata.Image) (bytes int64) {
	img.ACLs().Each(func(a *auth.ACL) bool {
		bytes += ofACL(a)
		return true
	})
	img.ClientQuotas(func(q *metadata.ClientQuota) bool {
		bytes += ofQuota(q.Entity) * int64(len(q.Values))
		return true
	})
	img.ScramCredentials(func(r *metadata.UserScramCredentialRecord) bool {
		bytes += ofCredential(r)
		return true
	})
	img.DelegationTokens(func(r *metadata.DelegationTokenRecord) bool {
		bytes += ofToken(r)
		return true
	})
	return bytes
}

func ofACL(a *auth.ACL) int64 { return entry + text(a.Name, a.Principal, a.Host) }

func ofQuota(entity []metadata.EntityPart) int64 {
	bytes := int64(entry)
	for _, part := range entity {
		if part.Name != nil {
			bytes += text(*part.Name)
		}
	}
	return bytes
}

func ofCredential(r *metadata.UserScramCredentialRecord) int64 {
	return entry + text(r.User) + copies*int64(len(r.Salt)+len(r.StoredKey)+len(r.ServerKey))
}

func ofToken(r *metadata.DelegationTokenRecord) int64 {
	return entry + text(r.Owner, r.Requester) + text(r.Renewers...)
}
