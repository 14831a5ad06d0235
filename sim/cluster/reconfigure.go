package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/sim/schedule"
)

// portStep is how far the controllers' port moves with each change of their addresses.
const portStep = 100

// ControllerPort is the port that the operator has chosen last for all controllers.
func (c *Cluster) ControllerPort() int { return ControllerPort + portStep*c.moves }

// IsControllerAddr reports whether an address is a controller's listener, now or earlier.
func IsControllerAddr(a network.Addr) bool {
	port, _ := strconv.Atoi(string(a[strings.LastIndexByte(string(a), ':')+1:]))
	return port%portStep == ControllerPort%portStep
}

// HasMoved reports whether the controllers have other addresses than at first.
func (c *Cluster) HasMoved() bool { return c.moves > 0 }

// MoveControllers gives all controllers new addresses. A node uses them after Reconfigure.
func (c *Cluster) MoveControllers() { c.moves++ }

// Reconfigure rewrites the node's server.properties for the current voters and their addresses.
// The node must be down.
func (n *Node) Reconfigure() {
	if err := n.configure(); err != nil {
		panic(HarnessError(err.Error()))
	}
}

func (n *Node) configure() (err error) {
	// A simulated cluster has Kafka's defaults and timing unless its schedule says otherwise.
	props := schedule.Properties([][2]string{
		{config.KeyDefaults, config.DefaultsKafka},
		{config.KeyFastFailover, "false"}, {config.KeySilence, "0"},
		{config.KeyStalledTxnDisconnect, "0"},
	})
	props = append(props, schedule.Properties([][2]string{{config.KeyScrubRate, "0"}})...)
	props = append(props, schedule.Properties([][2]string{
		{config.KeyHangTimeout, "0"}, {config.KeyCutOffHandOver, "false"},
		{config.KeyMaxClockSkew, "0"}, {config.KeyCoordination, "false"},
		{config.KeyJournalBytes, "0"}, {config.KeyFetchPipelining, "false"},
	})...)
	n.maxClockError = n.Cluster.schedule.MaxClockError(n.IsController())
	props = append(props, n.properties(&n.Cluster.schedule.Options.Cluster)...)
	if c := n.Cluster; c.HasMoved() {
		from, to := fmt.Sprint(":", ControllerPort), fmt.Sprint(":", c.ControllerPort())
		for i := range props {
			props[i].Value = strings.ReplaceAll(props[i].Value, from, to)
		}
	}
	if n.config, _, err = config.Parse(props); err == nil {
		n.connectStore()
	}
	return err
}

// beginSmall makes the first voter the only one until Grow. The other voters do not exist yet,
// unless the topics need them as brokers.
func (c *Cluster) beginSmall() {
	c.grown = c.schedule
	c.schedule = c.schedule.Clone()
	o := &c.schedule.Options
	o.Cluster.Voters = 1
	needsBrokers := slices.ContainsFunc(append(o.TopicPointers(), &o.Tier.Log), func(t *schedule.TopicOptions) bool {
		return t.RF > 1 || t.Replicas != ""
	})
	if !o.Cluster.Combined || !needsBrokers {
		c.unborn = schedule.VoterIDs(&c.grown.Options.Cluster)[1:]
	}
}

// MayGrow reports whether the cluster still has fewer voters than its schedule.
func (c *Cluster) MayGrow() bool { return c.grown != nil }

// Grow makes all of the schedule's voters part of the cluster, and returns the new machines. They
// are empty and down. A node knows the new voters after Reconfigure.
func (c *Cluster) Grow() (added []*Node) {
	for _, id := range c.unborn {
		n := c.ByID(id)
		n.Absent = false
		added = append(added, n)
	}
	c.schedule, c.grown, c.unborn = c.grown, nil, nil
	return added
}

// Present are the machines that exist now.
func (c *Cluster) Present() []*Node {
	if len(c.unborn)+len(c.retired) == 0 {
		return c.Machines
	}
	return slices.DeleteFunc(slices.Clone(c.Machines), func(n *Node) bool { return n.Absent })
}
