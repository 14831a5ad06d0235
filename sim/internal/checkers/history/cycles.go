package history

// countCycles counts a cycle of committed transactions whose writes follow each other in the logs.
// Elle calls it G0 (Kingsbury and Alvaro, VLDB 2021). Kafka allows it, since a transaction does not
// keep others from writing between its records.
func (h *History) countCycles() {
	if len(h.txns) > 0 && hasCycle(h.writeEdges()) {
		h.counts.WriteCycles++
	}
}

// writeEdges are, for each transaction, those that wrote next to it in a log, after it.
func (h *History) writeEdges() [][]int32 {
	edges := make([][]int32, len(h.txns))
	for _, p := range h.partitions {
		last := int32(none)
		for _, v := range p.read {
			if v.lane < 0 {
				continue
			}
			now := h.lanes[v.lane].find(v.counter).txn
			if now < 0 || !h.txns[now].isCommitted() {
				continue
			}
			if last >= 0 && last != now {
				edges[last] = addEdge(edges[last], now)
			}
			last = now
		}
	}
	return edges
}

func addEdge(to []int32, x int32) []int32 {
	if n := len(to); n > 0 && to[n-1] == x {
		return to
	}
	return append(to, x)
}

// hasCycle removes the nodes without an incoming edge, one by one. Only a cycle leaves any.
func hasCycle(edges [][]int32) bool {
	incoming := make([]int, len(edges))
	for _, targets := range edges {
		for _, to := range targets {
			incoming[to]++
		}
	}
	var removed []int32
	for v, n := range incoming {
		if n == 0 {
			removed = append(removed, int32(v))
		}
	}
	for i := 0; i < len(removed); i++ {
		for _, to := range edges[removed[i]] {
			if incoming[to]--; incoming[to] == 0 {
				removed = append(removed, to)
			}
		}
	}
	return len(removed) < len(edges)
}
