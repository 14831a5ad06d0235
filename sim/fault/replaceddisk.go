package fault

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// replaceDisk replaces one disk of a node while the other nodes run. Unlike a wiped-disk fault, it
// also takes the disk of a voter, and leaves the node's other log directories alone.
func (p *procedure) replaceDisk(n *cluster.Node) bool {
	at := int(p.strike.Fault.Size) % len(n.Disks())
	if !p.allows(p.strike, n) || at == 0 && !p.mayReplace(n) {
		return false
	}
	then := p.finish
	if at == 0 {
		then = p.rejoinLater(n)
	}
	stop(n, schedule.OutageCutsPower)
	p.cluster.NoteClusterID()
	names := n.Disks()[at].Names()
	n.Disks()[at].Mount(simdisk.Volume{})
	n.IsNew, n.Command = true, p.drawFormat()
	p.harms.Lose(n.ID, harm.Synced)
	p.Note(n.ID, "wiped", "")
	// A future log on another disk does not count: the broker cannot know that it is complete.
	p.witness.Replaced(n.ID, func(id event.Partition) bool {
		had := slices.ContainsFunc(names, func(name string) bool { // also under a swap's names
			return strings.HasPrefix(name, id.String()+"/") || strings.HasPrefix(name, id.String()+".")
		})
		return had && !n.HasElsewhere(id, at) || len(n.More) == 0
	})
	p.start([]*cluster.Node{n}, []time.Duration{p.left()}, then)
	return true
}

// mayReplace reports whether the quorum keeps its majority if a node loses its metadata log.
func (p *procedure) mayReplace(n *cluster.Node) bool {
	isKnown := !p.hasDynamicVoters() || p.cluster.Controller() != nil
	p.strike.Refused = n.IsController() && (!isKnown || p.cluster.FewestVoters() < 3)
	return !p.strike.Refused
}

// drawFormat draws one of the two documented commands that format a replaced disk.
func (p *procedure) drawFormat() cluster.FormatCommand {
	random := p.stream("format")
	return []cluster.FormatCommand{cluster.FormatIgnoreFormatted, cluster.FormatJoin}[random.IntN(2)]
}

// rejoinLater returns the last step of a procedure in which some nodes are about to lose their
// metadata logs. If the voters are dynamic, the operator replaces their entries in the voter set.
func (p *procedure) rejoinLater(nodes ...*cluster.Node) func() {
	voters := p.cluster.QuorumVoters()
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *cluster.Node) bool {
		return !p.hasDynamicVoters() || !slices.Contains(voters, n.ID)
	})
	return func() { p.rejoin(nodes) }
}

// rejoin makes each of some nodes a voter with its current directory, as kafka-metadata-quorum
// remove-controller and add-controller do. The operator reads the voter set again after each request.
func (p *procedure) rejoin(nodes []*cluster.Node) {
	if len(nodes) == 0 {
		p.finish()
		return
	}
	p.callOperator()
	n := nodes[0]
	canAsk := func() bool { return n.Ready && p.cluster.Controller() != nil }
	p.await(n.Name+" to become a voter", canAsk, func() {
		switch v := findVoter(p.cluster.Controller().Broker.Raft().Voters(), n.ID); {
		case v == nil:
			p.askOnce(p.addVoterWish(n), nodes)
		case v.DirectoryID != n.Broker.DirectoryID():
			p.askOnce(removeVoterWish(v), nodes)
		case !p.areVotersCommitted():
			p.waitsFor = "the commit of the new voters"
			p.world.After(pollEvery, func() { p.rejoin(nodes) })
		default:
			p.rejoin(nodes[1:])
		}
	})
}

// askOnce sends one request for a change of the voters, and then goes on with rejoin. It does
// not rely on a response: another fault may hang up the operator's connection, which drops the call.
func (p *procedure) askOnce(w client.Wish, nodes []*cluster.Node) {
	asked, isDone, deadline := 0, false, p.world.Now().Add(p.operator.Timeout)
	w.Over = func() bool { asked++; return asked > 1 }
	w.Done = func(bool) { isDone = true }
	p.operator.Ask(w)
	isOver := func() bool { return isDone || p.world.Now() >= deadline }
	p.await("the success of "+kmsg.NameForKey(w.Req.Key()), isOver, func() { p.rejoin(nodes) })
}

// areVotersCommitted reports whether the active controller has committed its whole log, and so its
// newest voter set.
func (p *procedure) areVotersCommitted() bool {
	log := p.cluster.Controller().Broker.Raft().Log()
	return log.HighWatermark() == log.LogEndOffset()
}
