package logmodel

// Extent is how far a leader's log goes.
type Extent struct {
	Known       bool
	Epoch       int32 // in which it leads
	Began       int64 // where that epoch does
	Start, End  int64 // of what the client may read
	Written     int64 // where what is written ends
	Incarnation int32 // of the node
	Local       int64 // the local start offset
	Copied      int64 // see copiedAsLeader
}

// ExtentOf is unknown unless the broker leads the partition and its log is open.
func (c *Cluster) ExtentOf(r *Replica, committed bool) (x Extent) {
	if r == nil || r.Role != Leading || !r.Node.up {
		return x
	}
	log := c.Open(r)
	if log == nil || log.IsRebuilding() {
		return x
	}
	x = Extent{true, r.Epoch, r.ledFrom, log.LogStartOffset(), log.HighWatermark(), r.Written,
		r.Node.Incarnation, LocalStartOf(log), r.copiedAsLeader()}
	if committed {
		x.End = log.LastStableOffset()
	}
	return x
}
