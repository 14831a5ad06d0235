package logmodel

import "github.com/lockstep/lockstep/core/metadata"

// refreshImage takes the newest committed registrations.
func (c *Cluster) refreshImage() {
	img := c.Inspector.Image(c.imageFrom.ID)
	c.imageFrom = nil
	if img == nil {
		return
	}
	c.refreshEligibility(img)
	signal(c.On.ImageCommitted, img)
	for _, p := range c.Partitions {
		if p != c.Metadata {
			c.refreshPartition(p, img)
		}
	}
}

func (c *Cluster) refreshPartition(p *Partition, img *metadata.Image) {
	reg := p.In(img)
	if reg == nil {
		p.Deleted = p.Deleted || p.Registration.Known
		p.Registration.Known = false
		return
	}
	c.name(p, reg.TopicID)
	t := &p.Registration
	p.refreshTopic(c, img, reg)
	c.NoteTierConfig(p, img)
	if t.Known && t.PartitionEpoch == reg.PartitionEpoch {
		return
	}
	call(c.On.Registered, p, reg)
	*t = Registration{
		true, reg.Leader, reg.LeaderEpoch, reg.PartitionEpoch, append(t.ISR[:0], reg.ISR...), c.Now,
	}
}
