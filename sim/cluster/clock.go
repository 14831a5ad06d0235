package cluster

// UnixMilli returns the time by which checkers judge the node. That is the time which its process
// uses, but no further from the true time than the promise about wall clocks allows.
func (n *Node) UnixMilli() int64 {
	used, _ := n.WallTime()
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
