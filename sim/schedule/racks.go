package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// MaxRacks is the limit of ClusterOptions.Racks.
const MaxRacks = 9

// Placement puts hosts into a rack.
type Placement struct {
	Rack  string
	Hosts string // nodes and clients, with commas between them
}

func (p *Placement) fields() []field { return []field{{"name", &p.Rack}, {"hosts", &p.Hosts}} }

func (p *Placement) hosts() []string { return strings.Split(p.Hosts, ",") }

// RackName is the name of the n-th rack, from 1, of a cluster that is not rebuilt.
func RackName(n int) string { return "r" + strconv.Itoa(n) }

// RackOf returns the rack of a node, or "" if it has none. With Racks set, the brokers are placed
// in r1, r2, … in turn, and so are dedicated controllers. A Placement overrides that.
func RackOf(c *ClusterOptions, id int32) string {
	switch placed := c.placedIn(NodeName(id)); {
	case placed != "":
		return placed
	case c.IsRebuilt():
		return c.Node(id).Rack
	case c.Racks == 0:
		return ""
	case id >= FirstVoter:
		id -= FirstVoter - 1
	}
	return RackName(1 + int(id-1)%c.Racks)
}

// placedIn returns the rack that a Placement gives a host, or "".
func (c *ClusterOptions) placedIn(host string) string {
	for i := range c.Placements {
		if p := &c.Placements[i]; slices.Contains(p.hosts(), host) {
			return p.Rack
		}
	}
	return ""
}

// rackOfHost returns the rack of a node or a client. The first rack has all hosts without another
// one, which includes the simulator's admin clients. The cluster must have racks.
func (c *ClusterOptions) rackOfHost(host string) string {
	rack := c.placedIn(host)
	for _, id := range NodeIDs(c) {
		if NodeName(id) == host {
			rack = RackOf(c, id)
		}
	}
	return cmp.Or(rack, c.rackNames()[0])
}

func (c *ClusterOptions) rackNames() (names []string) {
	if !c.IsRebuilt() {
		for i := range c.Racks {
			names = append(names, RackName(1+i))
		}
	}
	for i := range c.Nodes {
		if rack := c.Nodes[i].Rack; rack != "" && !slices.Contains(names, rack) {
			names = append(names, rack)
		}
	}
	return names
}

func (c *ClusterOptions) parsePlacement(words []string) error {
	c.Placements = append(c.Placements, Placement{})
	return parseFields(words, c.Placements[len(c.Placements)-1].fields())
}

// writeRacks writes the lines rack and distance.
func (c *ClusterOptions) writeRacks(b *strings.Builder) {
	for i := range c.Placements {
		fmt.Fprintf(b, "rack %s\n", formatFields(c.Placements[i].fields()))
	}
	for i := range c.Distances {
		fmt.Fprintf(b, "distance %s\n", &c.Distances[i])
	}
}

func (c *ClusterOptions) checkRack(name string) error {
	switch names := c.rackNames(); {
	case len(names) == 0:
		return errNoRacks
	case !slices.Contains(names, name):
		for i := range names {
			names[i] = quoteWord(names[i])
		}
		return fmt.Errorf("no rack %q; there are %s", name, strings.Join(names, ", "))
	}
	return nil
}

var errNoRacks = errors.New("the cluster has no racks; set racks=N in its line")

// checkPlacements rejects unknown racks and hosts, and a host that is placed twice.
func (o *Options) checkPlacements() error {
	rackOf := map[string]string{}
	for i := range o.Cluster.Nodes {
		n := &o.Cluster.Nodes[i]
		rackOf[NodeName(int32(n.ID))] = n.Rack
	}
	for _, p := range o.Cluster.Placements {
		if p.Rack == "" || p.Hosts == "" {
			return errors.New("rack: name and hosts are required")
		}
		if err := o.Cluster.checkRack(p.Rack); err != nil {
			return fmt.Errorf("rack: %w", err)
		}
		hosts := HostNames(o)
		for _, host := range p.hosts() {
			switch {
			case !slices.Contains(hosts, host):
				return fmt.Errorf("rack %s: no host %q; there are %s",
					quoteWord(p.Rack), host, strings.Join(hosts, ", "))
			case rackOf[host] != "":
				return fmt.Errorf("rack %s: %s is already in rack %s",
					quoteWord(p.Rack), host, quoteWord(rackOf[host]))
			}
			rackOf[host] = p.Rack
		}
	}
	return nil
}

// keepPlaced removes all other hosts from the placements.
func (c *ClusterOptions) keepPlaced(hosts []string) {
	isMissing := func(host string) bool { return !slices.Contains(hosts, host) }
	var kept []Placement
	for _, p := range c.Placements {
		if left := slices.DeleteFunc(p.hosts(), isMissing); len(left) > 0 {
			kept = append(kept, Placement{p.Rack, strings.Join(left, ",")})
		}
	}
	c.Placements = kept
}
