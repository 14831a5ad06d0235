package backup

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
)

// nodes are the brokers of a restored cluster, and which of them has which partition. Every node
// that is restored works it out by itself, and comes to the same.
type nodes struct {
	brokers []int32
	same    bool               // the brokers are those that the backup was made of
	dirs    map[int32][16]byte // the log directory that a broker's replicas are in
	atLeast int                // replicas of each partition
	absent  []int32            // brokers whose replicas lack records
}

// newNodes takes the directories' ids that are given, and makes the others up.
func newNodes(m *Manifest, brokers []int32, given map[int32][16]byte) *nodes {
	n := &nodes{brokers: brokers, same: slices.Equal(brokers, m.Brokers), dirs: map[int32][16]byte{}}
	for _, id := range brokers {
		if dir, ok := given[id]; ok {
			n.dirs[id] = dir
			continue
		}
		n.dirs[id] = directoryID(m, id)
	}
	return n
}

// directoryID is of this backup and this broker alone. Kafka's tools take an id for a flag that begins with a dash.
func directoryID(m *Manifest, broker int32) (id [16]byte) {
	for try := 0; ; try++ {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %d %d", m.Cluster, m.Taken.UnixMilli(), broker, try))
		copy(id[:], sum[:])
		id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
		if base64.RawURLEncoding.EncodeToString(id[:])[0] != '-' {
			return id
		}
	}
}

// replicas returns the brokers that get a partition: those that had it, or as many of the other
// brokers, in turn. A partition with too few gets the next ones too.
func (n *nodes) replicas(topic int, p *Partition) (ids []int32) {
	if n.same {
		ids = slices.Clone(p.Replicas)
	}
	for i := 0; i < len(n.brokers) && len(ids) < max(len(p.Replicas), n.atLeast); i++ {
		if id := n.brokers[(topic+int(p.Index)+i)%len(n.brokers)]; !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// records are the brokers and topics for the metadata log, as after the end of a cluster: no partition has a leader, and all of its replicas have
// all of its records, so the first that is back may lead. Where metadata.version has no word for that (KIP-966), all are in sync, and the last to
// be back leads: the others leave the ISR when they register.
func (n *nodes) records(topics []Topic, version metadata.Version) (records []metadata.Record) {
	for _, id := range n.brokers {
		records = append(records, &metadata.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: cleanEpoch, Fenced: true, LogDirs: [][16]byte{n.dirs[id]}})
	}
	for i, t := range topics {
		id := topicID(t.ID)
		records = append(records, &metadata.TopicRecord{Name: t.Name, TopicID: id})
		for _, p := range t.Partitions {
			r := &metadata.PartitionRecord{
				PartitionID: p.Index, TopicID: id, Replicas: n.replicas(i, &p), RemovingReplicas: []int32{}, AddingReplicas: []int32{},
				Leader: metadata.NoLeader, LeaderEpoch: p.LeaderEpoch + 1, LeaderRecoveryState: metadata.Recovered,
			}
			r.Isr = slices.DeleteFunc(slices.Clone(r.Replicas), func(broker int32) bool {
				return slices.Contains(n.absent, broker)
			})
			if version >= metadata.VersionELR {
				// Without a last leader, a single replica that crashes in its first start never leads.
				r.LastKnownElr = r.Isr[:min(len(r.Isr), 1)]
				r.Isr, r.EligibleLeaderReplicas = []int32{}, slices.Sorted(slices.Values(r.Isr))
			}
			for _, broker := range r.Replicas {
				r.Directories = append(r.Directories, n.dirs[broker])
			}
			records = append(records, r)
		}
	}
	return records
}

func topicID(text string) (id [16]byte) {
	b, _ := base64.RawURLEncoding.DecodeString(text) // what it was made of; another one fits no log
	copy(id[:], b)
	return id
}

// versionOf is the cluster's metadata.version, which its first record sets.
func versionOf(records []metadata.Record) metadata.Version {
	for _, r := range records {
		if f, ok := r.(*metadata.FeatureLevelRecord); ok && f.Name == metadata.MetadataVersion {
			return metadata.Version(f.FeatureLevel)
		}
	}
	return metadata.OldestVersion
}
