package simnet

// Stalled reports whether a fault still holds up something between two hosts for which include
// returns true. That may be so long after the fault has ended: a sender repeats a lost packet only
// after a pause, and a request to a machine that has lost its power waits for its timeout.
func (n *Net) Stalled(include func(from, to string) bool) bool {
	now := n.world.Now()
	for _, h := range n.hosts {
		for _, l := range h.links {
			if l != nil && now < l.redial && include(h.name, l.to.name) {
				return true
			}
		}
		for _, c := range h.conns {
			if c.isStalled() && include(h.name, c.peer.host.name) {
				return true
			}
		}
	}
	return false
}

func (c *conn) isStalled() bool {
	// The peer of an idle connection may be gone: the next frame then gets a reset.
	waitsInVain := c.isDialer && c.balance > 0 && c.peer.state == gone
	isDelayed := c.lastDue > c.net.world.Now().Add(2*(c.link.distance+c.net.opts.MaxDelay))
	return c.state == open && (c.waiting || c.lost != nil || waitsInVain || isDelayed)
}
