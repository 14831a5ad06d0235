package cluster

// UnixMilli returns the time by which checkers judge the node. That is the time which its process
// uses, but no further from the true time than the promise about wall clocks allows.
func (n *Node) UnixMilli() int64 {
	used, _ := n.WallTime()
	return n.withinPromise(used)
}

// RetentionTime is UnixMilli for retention and compaction, whose time may be earlier.
func (c *Cluster) RetentionTime(id int32) int64 {
	n := c.ByID(id)
	used, _ := n.WallTime()
	if n.Up() {
		used = n.Broker.RetentionTime(used)
	}
	return n.withinPromise(used)
}

func (n *Node) withinPromise(used int64) int64 {
	if n.maxClockError == 0 {
		return used
	}
	now, most := n.Cluster.World.UnixMilli(), n.maxClockError.Milliseconds()
	return min(max(used, now-most), now+most)
}

// WallTime returns the time that the node's process uses, and whether it acts on that time yet.
func (n *Node) WallTime() (ms int64, isConfirmed bool) {
	if !n.Up() {
		return n.Loop.PeekUnixMilli(), true
	}
	return n.Broker.WallTime(n.Loop.PeekUnixMilli())
}

// ClockSets is the same at two moments only if the node's time has run steadily between them.
func (n *Node) ClockSets() uint64 {
	used, isConfirmed := n.WallTime()
	if !isConfirmed {
		return ^uint64(n.Loop.Now())
	}
	return n.Loop.WallSets() + uint64(used-n.Loop.PeekUnixMilli())<<16
}
