package rebuild

import "slices"

// Order is what a start comes to in which a node is last.
type Order struct {
	Last    int32 `json:"last"`
	Offline int   `json:"offline"` // partitions without a leader
	Lost    int64 `json:"lost"`    // records that a copy has and the leader has not
}

// playOrders has the cluster start once for each node, with that node last. It does so only if it
// matters which replica leads: one that lost committed records may lead, and the others drop
// theirs.
func (c *Cluster) playOrders(f *Future, partitions []Partition) (orders []Order, err error) {
	orders = []Order{}
	var starting []int32
	for _, n := range c.nodes() {
		if n.Has("broker") && n.Data != "" {
			starting = append(starting, int32(n.ID))
		}
	}
	matters := func(p Partition) bool { return p.dependsOnOrder(starting) }
	if !slices.ContainsFunc(partitions, matters) {
		return orders, nil
	}
	onlyStart := *f
	onlyStart.Faults, onlyStart.For = nil, 0
	for _, id := range starting {
		s, err := c.play(&onlyStart, nil, id)
		if err != nil {
			return nil, err
		}
		orders = append(orders, Order{id, s.outcome.Offline, s.outcome.Lost})
	}
	return orders, nil
}

// dependsOnOrder reports whether a replica may lead that lacks committed records of another one. A
// node that starts without the partition's log has no records.
func (p *Partition) dependsOnOrder(starting []int32) bool {
	committed := int64(0)
	for _, b := range p.Before {
		committed = max(committed, b.Committed)
	}
	var ends []int64
	for _, id := range p.inSync() {
		if b, _ := p.before(id); slices.Contains(starting, id) {
			ends = append(ends, b.End)
		}
	}
	return len(ends) > 1 && slices.Min(ends) < committed
}
