package schedule

import (
	"fmt"
	"strconv"
)

// The names of hosts. Nodes are n and their id; controllers of their own have ids from firstVoter on.
const FirstVoter = 101

func NodeName(id int32) string { return "n" + strconv.Itoa(int(id)) }

// NodeIDs lists the nodes: brokers, then controllers of their own.
func NodeIDs(c *ClusterOptions) []int32 {
	if c.IsRebuilt() {
		return c.nodesWith(func(*NodeOptions) bool { return true })
	}
	ids := BrokerIDs(c)
	if !c.Combined {
		ids = append(ids, ControllerIDs(c)...)
	}
	return ids
}

// BrokerIDs are the nodes with the broker's role.
func BrokerIDs(c *ClusterOptions) (ids []int32) {
	if c.IsRebuilt() {
		return c.nodesWith(func(n *NodeOptions) bool { return n.Has("broker") })
	}
	for i := range c.Brokers {
		ids = append(ids, int32(1+i))
	}
	return ids
}

// VoterIDs are the voters, to begin with if they can change.
func VoterIDs(c *ClusterOptions) []int32 {
	if c.IsRebuilt() {
		return c.nodesWith(func(n *NodeOptions) bool { return n.Voter })
	}
	return ControllerIDs(c)[:c.Voters]
}

// ControllerIDs are the nodes with the controller's role.
func ControllerIDs(c *ClusterOptions) (ids []int32) {
	if c.IsRebuilt() {
		return c.nodesWith(func(n *NodeOptions) bool { return n.Has("controller") })
	}
	first := int32(FirstVoter)
	if c.Combined {
		first = 1
	}
	for i := range max(c.Voters, c.Controllers) {
		ids = append(ids, first+int32(i))
	}
	return ids
}

func NodeNames(c *ClusterOptions) (names []string) {
	for _, id := range NodeIDs(c) {
		names = append(names, NodeName(id))
	}
	return names
}

func clientNames(o *Options) (names []string) {
	for i := range o.Producers {
		names = append(names, fmt.Sprintf("p%d", i))
	}
	for i := range o.Consumers {
		names = append(names, fmt.Sprintf("c%d", i))
	}
	for i := range o.memberCount() {
		names = append(names, MemberName(i))
	}
	for i := range o.TransactorCount() {
		names = append(names, TransactorName(i))
	}
	for i := range o.Shares.Members {
		names = append(names, SharerName(i))
	}
	if o.HasSentry() {
		names = append(names, Sentry)
	}
	if o.Live.On() {
		names = append(names, Clients)
	}
	return names
}

// MemberName is the host of a member, counted through all groups.
func MemberName(i int) string { return fmt.Sprintf("m%d", i) }

// IsMember reports whether a host is a member of a consumer group.
func (o *Options) IsMember(host string) bool {
	for i := range o.memberCount() {
		if MemberName(i) == host {
			return true
		}
	}
	return false
}

// TransactorName is the host of a transactional producer.
func TransactorName(i int) string { return fmt.Sprintf("x%d", i) }

// TransactorNode is its node in the virtual world.
func TransactorNode(o *Options, i int) int32 { return MemberNode(o, o.memberCount()+i) }

// MemberNode is its node in the virtual world.
func MemberNode(o *Options, i int) int32 {
	return ClientNode + int32(len(o.Producers)+len(o.Consumers)+i)
}

func HostNames(o *Options) []string {
	return append(NodeNames(&o.Cluster), clientNames(o)...)
}

// Guest is the host name of the client that may not do everything.
const Guest = "guest"

// ClientNode is the first node id of clients in the virtual world.
const ClientNode = 1000

// MinValue is the size of what names a record; filler follows.
const MinValue = 16

// OriginSize is what names a record and what it is a copy of.
const OriginSize = 2 * MinValue
