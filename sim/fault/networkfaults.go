package fault

import (
	"math"
	"time"

	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// direction is one way of a link.
type direction struct{ from, to string }

func (d direction) String() string { return d.from + ">" + d.to }

// ways are the directions that a network fault is about.
type ways func(c *Chaos, s *Strike) []direction

func toPeer(_ *Chaos, s *Strike) []direction {
	if s.peer == s.target || s.peer == "" {
		return nil
	}
	return []direction{{s.target, s.peer}}
}

func toAndFromPeer(_ *Chaos, s *Strike) []direction { return bothWays(nil, s.target, s.peer) }

func toAndFromAll(c *Chaos, s *Strike) []direction {
	return s.toAndFrom(schedule.HostNames(&c.plan.Options))
}

func toAndFromNodes(c *Chaos, s *Strike) []direction {
	return s.toAndFrom(schedule.NodeNames(&c.plan.Options.Cluster))
}

func acrossSplit(c *Chaos, s *Strike) (ways []direction) {
	if s.Fault.Side == "" {
		return c.between(s.Fault.Size, "")
	}
	named, others := s.Fault.Sides(&c.plan.Options)
	for _, a := range named {
		for _, b := range others {
			ways = bothWays(ways, a, b)
		}
	}
	return ways
}

func acrossBridge(c *Chaos, s *Strike) []direction { return c.between(s.Fault.Size, s.target) }

func (s *Strike) toAndFrom(hosts []string) (ways []direction) {
	for _, name := range hosts {
		ways = bothWays(ways, s.target, name)
	}
	return ways
}

// bothWays adds the link of two hosts, if there is one.
func bothWays(ways []direction, a, b string) []direction {
	if a == b || a == "" || b == "" {
		return ways
	}
	return append(ways, direction{a, b}, direction{b, a})
}

// between is the links of nodes of which one is in the set and the other is not. The bits of the set count the
// nodes without the one that is on both sides. If all would be on one side, the last is on the other.
func (c *Chaos) between(set int64, on string) (ways []direction) {
	var in, out []string
	for _, name := range schedule.NodeNames(&c.plan.Options.Cluster) {
		switch {
		case name == on:
		case set>>(len(in)+len(out))&1 == 1:
			in = append(in, name)
		default:
			out = append(out, name)
		}
	}
	switch {
	case len(in) == 0:
		in, out = out[len(out)-1:], out[:len(out)-1]
	case len(out) == 0:
		in, out = in[:len(in)-1], in[len(in)-1:]
	}
	for _, a := range in {
		for _, b := range out {
			ways = bothWays(ways, a, b)
		}
	}
	return ways
}

func (c *Chaos) reset(s *Strike, _ *cluster.Node) {
	hits := 0
	if s.target != s.peer && s.peer != "" {
		hits = c.cluster.Net.Reset(s.target, s.peer)
	}
	s.did = func() bool { return hits > 0 }
}

// halfOpen has the connections that there are forgotten on the way, as by a firewall or a machine that was replaced.
func (c *Chaos) halfOpen(s *Strike, _ *cluster.Node) {
	target := s.target
	if target == s.peer || s.peer == "" {
		return
	}
	lost := c.cluster.Net.LoseConnections(target, s.peer)
	s.Claims = append(s.Claims, "connections "+target+" "+s.peer)
	s.did = func() bool { return lost.Stalled() > 0 }
	s.undo = lost.Reset
}

// cut loses what goes some ways. Several faults may cut a way: it is whole again when the last has ended.
func cut(which ways) begin {
	return func(c *Chaos, s *Strike, _ *cluster.Node) {
		ways, net := which(c, s), c.cluster.Net
		s.did = c.affects(ways, func(a simnet.Affected) int { return a.Cut })
		for _, w := range ways {
			s.Claims = append(s.Claims, "cut "+w.String())
			if c.cuts[w]++; c.cuts[w] == 1 {
				net.Cut(w.from, w.to)
			}
		}
		s.undo = func() {
			for _, w := range ways {
				if c.cuts[w]--; c.cuts[w] == 0 {
					net.Heal(w.from, w.to)
				}
			}
		}
	}
}

// affects says later whether anything that count counts has happened on some ways since.
func (c *Chaos) affects(ways []direction, count func(a simnet.Affected) int) func() bool {
	sum := func() (n int) {
		for _, w := range ways {
			n += count(c.cluster.Net.Affected(w.from, w.to))
		}
		return n
	}
	before := sum()
	return func() bool { return sum() > before }
}

// slowness is a way to make a link slow.
type slowness struct {
	begin func(net *simnet.Net, w direction, size int64)
	end   func(net *simnet.Net, w direction, normal time.Duration) // normal is a link's longest delay without faults
	hits  func(a simnet.Affected) int
}

var delayed = slowness{
	begin: func(net *simnet.Net, w direction, size int64) {
		net.SetDelay(w.from, w.to, 0, time.Duration(size)*time.Microsecond)
	},
	end: func(net *simnet.Net, w direction, normal time.Duration) {
		net.SetDelay(w.from, w.to, min(50*time.Microsecond, normal), normal)
	},
	hits: func(a simnet.Affected) int { return a.Slowed },
}

var narrow = slowness{
	begin: func(net *simnet.Net, w direction, size int64) { net.SetBandwidth(w.from, w.to, size) },
	end:   func(net *simnet.Net, w direction, _ time.Duration) { net.SetBandwidth(w.from, w.to, 0) },
	hits:  func(a simnet.Affected) int { return a.Slowed },
}

var clogged = slowness{
	begin: func(net *simnet.Net, w direction, _ int64) { net.Clog(w.from, w.to) },
	end:   func(net *simnet.Net, w direction, _ time.Duration) { net.Unclog(w.from, w.to) },
	hits:  func(a simnet.Affected) int { return a.Clogged },
}

var smallFramesOnly = slowness{
	begin: func(net *simnet.Net, w direction, size int64) {
		net.DropLargeFrames(w.from, w.to, int(min(size, math.MaxInt32)))
	},
	end:  func(net *simnet.Net, w direction, _ time.Duration) { net.DropLargeFrames(w.from, w.to, 0) },
	hits: func(a simnet.Affected) int { return a.TooLarge },
}

var lossy = slowness{
	begin: func(net *simnet.Net, w direction, size int64) { net.SetLoss(w.from, w.to, int(size)) },
	end:   func(net *simnet.Net, w direction, _ time.Duration) { net.SetLoss(w.from, w.to, 0) },
	hits:  func(a simnet.Affected) int { return a.Lost },
}

// slowed delays what goes some ways. A way has one such fault at a time.
func slowed(which ways, how slowness) begin {
	return func(c *Chaos, s *Strike, _ *cluster.Node) {
		f, net := s.Fault, c.cluster.Net
		var ways []direction
		for _, w := range which(c, s) {
			if c.claim(s, f.Kind.String()+" "+w.String()) {
				ways = append(ways, w)
			}
		}
		if len(ways) > 0 {
			s.Held = nil // some ways are enough
		}
		s.did = c.affects(ways, how.hits)
		for _, w := range ways {
			how.begin(net, w, f.Size)
		}
		s.undo = func() {
			for _, w := range ways {
				how.end(net, w, c.plan.Options.Cluster.MaxLinkDelay)
			}
		}
	}
}
