package logmodel

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/inspect"
)

// Incarnation is a partition of one topic. A topic that is deleted may be created again under the
// same name; while some nodes still have the one and others have the next already, both are judged,
// each by itself.
type Incarnation struct {
	ID      event.Partition
	TopicID [16]byte
}

// Incarnation finds the partition of a topic; with the zero id the one that has the name now.
func (c *Cluster) Incarnation(id event.Partition, topicID [16]byte) *Partition {
	current := c.Intern(id)
	if topicID == current.TopicID || topicID == [16]byte{} {
		return current
	}
	if current.TopicID == [16]byte{} {
		c.name(current, topicID)
		return current
	}
	p := c.Topics[Incarnation{id, topicID}]
	if p == nil {
		p = c.add(id)
		p.TopicID = topicID
		c.Topics[Incarnation{id, topicID}] = p
	}
	return p
}

// name notes the topic id of a partition that has its name from now on.
func (c *Cluster) name(p *Partition, topicID [16]byte) {
	if c.Names[p.ID] == p && p.TopicID == topicID {
		return
	}
	p.TopicID = topicID
	c.Topics[Incarnation{p.ID, topicID}] = p
	c.Names[p.ID] = p
	c.known = nil
}

// In is the partition's registration in an image, nil if there is none of this incarnation.
func (p *Partition) In(img *metadata.Image) *metadata.Partition {
	reg := img.Partition(p.ID)
	if reg == nil || reg.TopicID != p.TopicID && p.TopicID != [16]byte{} {
		return nil
	}
	return reg
}

// Open is a replica's open log, nil if its node has none or one of another incarnation.
func (c *Cluster) Open(r *Replica) inspect.Replica {
	log := c.Inspector.Replica(r.Node.ID, r.Partition.ID)
	if log == nil || log.TopicID() != r.Partition.TopicID && log.TopicID() != [16]byte{} {
		return nil
	}
	return log
}
