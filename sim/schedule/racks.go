package schedule

import "strconv"

// RackOf returns the rack of a node, or "" if it has none. With Racks set, the brokers are placed
// in r1, r2, … in turn, and so are dedicated controllers.
func RackOf(c *ClusterOptions, id int32) string {
	switch {
	case c.IsRebuilt():
		return c.Node(id).Rack
	case c.Racks == 0:
		return ""
	case id >= FirstVoter:
		id -= FirstVoter - 1
	}
	return "r" + strconv.Itoa(1+int(id-1)%c.Racks)
}
