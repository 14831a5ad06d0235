package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

const probeBackoff = 50 * time.Millisecond

// quorumProbe asks every controller that the configuration or the log knows of, all at once.
type quorumProbe struct {
	plan    *RecoveryPlan
	node    *Broker // never started: it only holds the connections and their credentials
	pending int
	voting  []network.Addr // of the controllers that responded and may vote
	done    func()
}

// probe adds the running controllers to the survivors, and refuses the plan if they object.
func (p *RecoveryPlan) probe(done func(error)) {
	b := &Broker{env: *p.env, cfg: p.cfg}
	b.peers = wire.NewPeers(&b.env, fmt.Sprintf("recover-%d", p.cfg.NodeID), maxPeerFrame)
	b.secure(func(err error) {
		if err != nil {
			done(err)
			return
		}
		q := &quorumProbe{plan: p, node: b, pending: 1}
		q.done = func() {
			b.halt()
			p.Refusal = q.objection()
			done(nil)
		}
		q.askAll()
		q.onAnswered()
	})
}

func (q *quorumProbe) askAll() {
	p := q.plan
	for _, v := range slices.Concat(p.Voters, q.node.voters(), p.OldVoters) {
		q.ask(v.ID, v.Addr)
	}
	// Static voters that the configuration no longer lists are still registered.
	p.Image.Controllers(func(c *metadata.Controller) bool {
		for _, e := range c.Endpoints {
			if e.Name == p.cfg.ControllerListenerNames[0] && e.Host != "" {
				q.ask(c.ID, network.Addr(config.Listener{Host: e.Host, Port: int(e.Port)}.Addr()))
			}
		}
		return true
	})
	for _, addr := range q.node.bootstrapServers() {
		q.ask(-1, addr)
	}
}

// ask probes an address once, and then the leader that the controller there names. id is the node
// that is expected there, or -1.
func (q *quorumProbe) ask(id int32, addr network.Addr) {
	p := q.plan
	isOwn := func(l config.Listener) bool { return network.Addr(l.Addr()) == addr }
	if addr == "" || id == p.cfg.NodeID || slices.ContainsFunc(p.cfg.ControllerEndpoints, isOwn) ||
		slices.ContainsFunc(p.Survivors, func(s Survivor) bool { return s.Addr == addr }) {
		return
	}
	at := len(p.Survivors)
	p.Survivors = append(p.Survivors,
		Survivor{NodeID: id, Addr: addr, Epoch: -1, End: raft.SnapshotID{EndOffset: -1}, Committed: -1})
	q.pending++
	q.insist(addr, p.env.Loop.Now().Add(p.cfg.QuorumRequest), func(r raft.Standing, err error) {
		defer q.onAnswered()
		s := &p.Survivors[at]
		if s.Err = err; err != nil {
			return
		}
		if s.Epoch, s.Leads = r.Epoch, r.Leads; r.NodeID >= 0 {
			s.NodeID, s.End = r.NodeID, r.End
		}
		if r.Votes || r.NodeID < 0 { // a controller that does not say may well vote
			q.voting = append(q.voting, addr)
		}
		q.ask(-1, r.LeaderAddr)
	})
}

// insist probes an address until it responds or the deadline has passed. One closed connection
// does not show that a controller is down.
func (q *quorumProbe) insist(addr network.Addr, deadline scheduler.Instant,
	done func(raft.Standing, error)) {
	p := q.plan
	timeout := p.cfg.QuorumRequest
	raft.Probe(q.node.peers, p.meta.ClusterID, addr, timeout, func(r raft.Standing, err error) {
		if err == nil || err == kerr.InconsistentClusterID || p.env.Loop.Now() >= deadline {
			done(r, err)
			return
		}
		p.env.Loop.AfterFunc(probeBackoff, func() { q.insist(addr, deadline, done) })
	})
}

func (q *quorumProbe) onAnswered() {
	if q.pending--; q.pending == 0 {
		q.node.env.Loop.Defer(q.done)
	}
}

// objection returns why the running controllers make a recovery wrong, or nil. A majority that
// responds at the voters' addresses is alive even between two leaders.
func (q *quorumProbe) objection() error {
	p := q.plan
	for _, s := range p.Survivors {
		if s.Leads {
			return fmt.Errorf("%w: the controller at %s leads epoch %d. Start this node to join it. If "+
				"that quorum has lost metadata, stop all its controllers first",
				ErrQuorumAlive, s.Addr, s.Epoch)
		}
	}
	voters := p.OldVoters
	if voters == nil {
		voters = q.node.voters()
	}
	up := slices.DeleteFunc(slices.Clone(voters), func(v raft.Voter) bool {
		return !slices.Contains(q.voting, v.Addr)
	})
	if 2*len(up) > len(voters) {
		return fmt.Errorf("%w: %d of %d voters respond, and can elect a leader. Start this node to join "+
			"them", ErrQuorumAlive, len(up), len(voters))
	}
	for _, s := range p.Survivors[len(p.copies):] { // chooseSource has compared the copies
		if own := p.Survivors[p.Source].End; s.End.EndOffset > 0 && s.End.IsAhead(own) {
			return fmt.Errorf("%w: node %d at %s has offset %d in epoch %d, and this one offset %d in "+
				"epoch %d. Stop that node and run recover there", ErrBetterSurvivor, s.NodeID, s.Addr,
				s.End.EndOffset, s.End.Epoch, own.EndOffset, own.Epoch)
		}
	}
	return nil
}
