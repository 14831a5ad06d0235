package raft

// DiskWait reports whether the node waits for its disk. progress changes whenever the log advances,
// so two equal results in a row mean that the node has been held up in between.
func (n *Node) DiskWait() (waits bool, progress int64) {
	end := n.log.LogEndOffset()
	waits = n.election != n.durable || n.syncing || n.fetcher.truncating ||
		n.log.NextOffset() != end || n.feed.next < n.hw
	return waits && n.started && !n.gone, end + n.synced + n.feed.next + int64(n.durable.epoch)
}
