package availability

import (
	"cmp"
	"encoding/binary"
	"strconv"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// layout follows the metadata that only an operator changes: topics, assignments, configs,
// features and the set of brokers. So it sees a change whichever client has requested it.
type layout struct {
	image, hash uint64            // of the whole image at the last observation, and of that part
	changed     scheduler.Instant // 0: not since the first observation
}

func (l *layout) observe(img *metadata.Image, now scheduler.Instant) {
	if img == nil || img.Hash() == l.image {
		return
	}
	hash := hashLayout(img)
	if l.image != 0 && hash != l.hash {
		l.changed = now
	}
	l.image, l.hash = img.Hash(), hash
}

// hasChanged reports whether there has been a change since an instant.
func (l *layout) hasChanged(since scheduler.Instant) bool {
	return l.changed > 0 && l.changed >= since
}

func hashLayout(img *metadata.Image) uint64 {
	const prime = 1099511628211 // of FNV-1a
	hash := img.ConfigsHash(metadata.ResourceTopic) + img.ConfigsHash(metadata.ResourceBroker) +
		img.ConfigsHash(metadata.ResourceGroup)
	mix := func(n uint64) bool {
		hash = (hash ^ n) * prime
		return true
	}
	img.Features(func(f metadata.Feature) bool { return mix(uint64(f.Level)) })
	img.Brokers(func(b *metadata.Broker) bool { return mix(uint64(b.ID)) })
	img.Partitions(func(p *metadata.Partition) bool {
		for _, id := range p.Replicas {
			mix(uint64(id))
		}
		for _, dir := range p.Dirs {
			mix(binary.BigEndian.Uint64(dir[:]))
		}
		mix(uint64(len(p.Adding))<<32 | uint64(len(p.Removing)))
		return mix(binary.BigEndian.Uint64(p.TopicID[:]))
	})
	return hash
}

// minISR returns the effective min.insync.replicas of a partition.
func (b bounds) minISR(img *metadata.Image, p *metadata.Partition) int {
	const key = "min.insync.replicas"
	ofTopic, _ := img.ConfigValue(metadata.ResourceTopic, p.Topic, key)
	ofBroker, _ := img.ConfigValue(metadata.ResourceBroker, strconv.Itoa(int(p.Leader)), key)
	ofCluster, _ := img.ConfigValue(metadata.ResourceBroker, "", key)
	static, _ := b.node.Value(key)
	n, _ := strconv.Atoi(cmp.Or(ofTopic, ofBroker, ofCluster, static)) // the controller has parsed it
	return min(n, len(p.Replicas))
}
