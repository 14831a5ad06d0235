package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/metaweight"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
)

// The controller cannot tell a node from a client that registers as one. So registrations have a
// limit of their own, which holds for every sender and does not depend on the other state.

const (
	// registrationParts: registrations may take one such part of memory.state.max.bytes.
	registrationParts   = 16
	minRegistrationRoom = 512 << 10
	// reservedPerNode lets a known node return with more listeners, features or directories.
	reservedPerNode = 8 << 10
)

func (c *Controller) admitBroker(r *metadata.RegisterBrokerRecord) *kerr.Error {
	var reserved int64
	if old := c.img.Broker(r.BrokerID); old != nil {
		reserved = max(metaweight.OfBroker(old.Record()), reservedPerNode)
	}
	return c.admitNode(r.BrokerID, metaweight.OfBroker(r), reserved)
}

func (c *Controller) admitController(r *metadata.RegisterControllerRecord) *kerr.Error {
	var reserved int64
	if old := c.img.Controller(r.ControllerID); old != nil {
		reserved = max(metaweight.OfController(old.Record()), reservedPerNode)
	} else if slices.Contains(c.cfg.Voters, r.ControllerID) {
		reserved = reservedPerNode
	}
	return c.admitNode(r.ControllerID, metaweight.OfController(r), reserved)
}

// admitNode returns POLICY_VIOLATION if a registration exceeds the bytes that its node has
// reserved, and there is no room for the rest. It reports a rejection once a minute.
func (c *Controller) admitNode(id int32, bytes, reserved int64) *kerr.Error {
	growth := max(bytes, reservedPerNode) - reserved
	if c.env.State == nil || growth <= 0 {
		return nil
	}
	used := metaweight.OfNodes(c.img, reservedPerNode)
	limit := max(c.env.State.Room(statelimit.Metadata).Limit/registrationParts, minRegistrationRoom)
	if used+growth <= limit {
		return nil
	}
	err := *kerr.PolicyViolation
	err.Description = fmt.Sprintf("rejected the registration of node %d, which needs %d more bytes: "+
		"registrations take %d of %d bytes; raise memory.state.max.bytes, or unregister unused "+
		"nodes (%s)", id, growth, used, limit, c.describeSpareNodes())
	if now := c.env.Loop.Now(); now >= c.nextNodeWarning {
		c.nextNodeWarning = now.Add(time.Minute)
		c.env.Event.Emit(&event.Event{
			Kind: event.StateRejected, Peer: -1, Epoch: -1, Offset: used, Len: limit,
			Note: err.Description,
		})
	}
	return &err
}

// describeSpareNodes names some nodes that may no longer exist. No request lists the registered
// controllers that are not voters.
func (c *Controller) describeSpareNodes() string {
	const most = 20
	var brokers, controllers []int32
	c.img.Brokers(func(b *metadata.Broker) bool {
		if b.Fenced {
			brokers = append(brokers, b.ID)
		}
		return len(brokers) < most
	})
	c.img.Controllers(func(r *metadata.Controller) bool {
		controllers = append(controllers, r.ID)
		return len(controllers) < most
	})
	return fmt.Sprintf("fenced brokers: %v, controllers: %v", brokers, controllers)
}

// forgetBroker drops what the controller keeps about an unregistered broker outside the image.
// Elections still need that if the broker has replicas.
func (c *Controller) forgetBroker(id int32) {
	hasReplicas := false
	c.img.Partitions(func(p *metadata.Partition) bool {
		hasReplicas = p.HasReplica(id)
		return !hasReplicas
	})
	if hasReplicas {
		return
	}
	delete(c.recoveries.registered, id)
	delete(c.recoveries.replaced, id)
	delete(c.recoveries.mute, id)
	delete(c.halfAlive.holds, id)
	delete(c.halfAlive.demotions, id)
	c.failover.absences = absencesExcept(c.failover.absences, id)
	isIts := func(k *contact) bool { return k.id == id }
	c.failover.contacts = slices.DeleteFunc(c.failover.contacts, isIts)
}

// cordonedAmong keeps a list of cordoned directories no longer than that of the registered ones.
func cordonedAmong(registered, cordoned [][16]byte) [][16]byte {
	if len(cordoned) <= len(registered) {
		return cordoned
	}
	isOpen := func(dir [16]byte) bool { return !slices.Contains(cordoned, dir) }
	return slices.DeleteFunc(slices.Clone(registered), isOpen)
}
