package core

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/internal/links"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/network"
)

// linkWatch is a broker's part in the reaction to links that make no progress. It reports them in
// its heartbeats, and the controller decides which node is cut off.
type linkWatch struct {
	watch      *links.Watch // nil if leader.cut.off.handover.enable is off
	controller links.Target // the last active controller that this node knew

	// By the last response to a heartbeat:
	isCutOff, isFenced bool
	kept               *handover.Kept // nil unless the broker is cut off from the controller

	// missesMoves: the broker is cut off, and may not get the metadata that moves its partitions.
	missesMoves bool
}

func (b *Broker) watchLinks() {
	if !b.cfg.CutOffHandOver() {
		return
	}
	b.links.watch = links.Start(&b.env, links.Config{
		Patience:   handover.Patience(b.cfg.ReplicaLagTimeMax),
		StallAfter: max(b.cfg.ReplicaLagTimeMax/3, time.Second),
		Targets:    b.linkTargets,
		OnChange: func() {
			b.noteMissedMoves()
			b.lifecycle.reportNow()
		},
		IsCatchingUp: b.replicas.IsCatchingUp,
	}, b.peers)
}

func (b *Broker) stopLinkWatch() {
	if b.links.watch != nil {
		b.links.watch.Stop()
	}
}

// linkTargets keeps the controller while this node knows none. A voter whose link is bad doubts its
// leader again and again.
func (b *Broker) linkTargets(all []links.Target) []links.Target {
	leader, epoch := b.quorum.LeaderAndEpoch()
	if addr, ok := b.quorum.LeaderAddr(); ok {
		link := handover.Link{To: leader, IsController: true}
		b.links.controller = links.Target{Link: link, Epoch: int64(epoch), Addr: addr}
	}
	if t := b.links.controller; t.Addr != "" && t.To != b.cfg.NodeID && leader != b.cfg.NodeID {
		all = append(all, t)
	}
	b.Image().Brokers(func(other *metadata.Broker) bool {
		at, ok := other.Endpoint(b.cfg.InterBrokerListener)
		if ok && other.Active() && other.ID != b.cfg.NodeID {
			all = append(all, links.Target{
				Link: handover.Link{To: other.ID}, Epoch: other.Epoch, Addr: network.Addr(at.Addr()),
			})
		}
		return true
	})
	return all
}

func (b *Broker) stalledLinks() []handover.Link {
	if b.links.watch == nil {
		return nil
	}
	return b.links.watch.Stalled()
}

func (b *Broker) isLinkStalled(leader int32) bool {
	return b.links.watch != nil && b.links.watch.CannotFollow(leader)
}

// noteCutOff takes the controller's decision from the response to a heartbeat.
func (b *Broker) noteCutOff(resp *kmsg.BrokerHeartbeatResponse) {
	b.links.kept, b.links.isFenced = handover.KeptOf(resp), resp.IsFenced
	b.links.isCutOff = handover.IsCutOff(resp)
	b.replicas.SetCutOff(b.links.isCutOff)
	b.noteMissedMoves()
}

// noteMissedMoves sends the clients elsewhere if the metadata may not arrive. The broker would
// otherwise acknowledge acks=1 records as a deposed leader for as long as the fault lasts.
func (b *Broker) noteMissedMoves() {
	isToController := func(l handover.Link) bool { return l.IsController }
	kept, missed := b.links.kept, b.links.missesMoves
	if !slices.ContainsFunc(b.stalledLinks(), isToController) {
		kept = nil
	}
	b.links.missesMoves = kept != nil
	b.replicas.SetKept(kept)
	if b.links.missesMoves && !missed {
		b.server.DropClients()
	}
}

// missesRemoval reports whether the broker has lost all its partitions to the controller's
// decision, and its metadata may not show that.
func (b *Broker) missesRemoval() bool {
	return b.missesDemotion() || b.links.missesMoves && b.links.isFenced
}
