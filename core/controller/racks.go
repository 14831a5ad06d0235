package controller

import "github.com/lockstep/lockstep/core/metadata"

// The controller acts on one failure at a time, because several suggest that it is itself cut off.
// The brokers of a rack share power and a network, so their failures count as one.

// isOneFailure reports whether two nodes are the same, or brokers of one rack. A rack that has all
// active brokers does not count: a controller that is cut off would fence the whole cluster.
func (c *Controller) isOneFailure(a, b int32) bool {
	if a == b {
		return true
	}
	rack := c.rackOf(a)
	if rack == "" || rack != c.rackOf(b) {
		return false
	}
	hasOtherRack := false
	c.img.Brokers(func(other *metadata.Broker) bool {
		hasOtherRack = other.Active() && other.Rack != rack
		return !hasOtherRack
	})
	return hasOtherRack
}

// rackOf returns a node's broker.rack, or "" if it has none or is no broker.
func (c *Controller) rackOf(id int32) string {
	if b := c.img.Broker(id); b != nil {
		return b.Rack
	}
	return ""
}
